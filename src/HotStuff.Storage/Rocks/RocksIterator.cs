using System.Runtime.InteropServices;
using static HotStuff.Storage.RocksApi;

namespace HotStuff.Storage;

/// <summary>Reads a database as it was when this iterator was created. Dispose it before the database. Not thread-safe.</summary>
internal sealed unsafe class RocksIterator : IDisposable
{
    // The iterator points to its options, and the options point to the bound.
    private readonly nint _options;
    private readonly byte* _bound;
    private nint _handle;
    private byte* _key;
    private byte* _value;
    private nuint _keyLength;
    private nuint _valueLength;

    public RocksIterator(NativeDatabase database, ColumnFamily family)
    {
        var opened = database.Handle;
        _options = rocksdb_readoptions_create();
        _handle = rocksdb_create_iterator_cf(opened, _options, family.Handle);
    }

    /// <param name="database">A database without further column families.</param>
    /// <param name="bound">The lowest key if <paramref name="isDescending"/>, and otherwise the end; empty for none.</param>
    /// <param name="isDescending">The direction in which it will move.</param>
    /// <param name="fillsCache">Whether the blocks that it reads stay in the cache.</param>
    public RocksIterator(NativeDatabase database, ReadOnlySpan<byte> bound, bool isDescending, bool fillsCache)
    {
        var opened = database.Handle;
        _options = rocksdb_readoptions_create();
        rocksdb_readoptions_set_fill_cache(_options, fillsCache ? (byte)1 : (byte)0);
        if (!bound.IsEmpty)
        {
            _bound = (byte*)NativeMemory.Alloc((nuint)bound.Length);
            bound.CopyTo(new Span<byte>(_bound, bound.Length));
            if (isDescending)
                rocksdb_readoptions_set_iterate_lower_bound(_options, _bound, (nuint)bound.Length);
            else
                rocksdb_readoptions_set_iterate_upper_bound(_options, _bound, (nuint)bound.Length);
        }

        _handle = rocksdb_create_iterator(opened, _options);
    }

    public bool IsValid { get; private set; }

    /// <summary>Valid until the iterator moves. Empty unless <see cref="IsValid"/>.</summary>
    public ReadOnlySpan<byte> Key => new(_key, (int)_keyLength);

    /// <inheritdoc cref="Key"/>
    public ReadOnlySpan<byte> Value => new(_value, (int)_valueLength);

    private nint Handle => _handle != 0 ? _handle : throw new ObjectDisposedException(nameof(RocksIterator));

    public void Seek(ReadOnlySpan<byte> key)
    {
        rocksdb_iter_seek(Handle, key, (nuint)key.Length);
        Load();
    }

    /// <summary>Moves to this key, or else to the one before it.</summary>
    public void SeekDown(ReadOnlySpan<byte> key)
    {
        rocksdb_iter_seek_for_prev(Handle, key, (nuint)key.Length);
        Load();
    }

    public void SeekLast()
    {
        rocksdb_iter_seek_to_last(Handle);
        Load();
    }

    /// <summary>Only while it <see cref="IsValid"/>.</summary>
    public void Step(bool isDescending = false)
    {
        if (isDescending)
            rocksdb_iter_prev(Handle);
        else
            rocksdb_iter_next(Handle);
        Load();
    }

    public void Dispose()
    {
        if (_handle == 0)
            return;
        rocksdb_iter_destroy(_handle);
        rocksdb_readoptions_destroy(_options);
        NativeMemory.Free(_bound);
        (_handle, IsValid, _keyLength, _valueLength) = (0, false, 0, 0);
    }

    private void Load()
    {
        IsValid = rocksdb_iter_valid(_handle) != 0;
        if (IsValid)
        {
            _key = rocksdb_iter_key(_handle, out _keyLength);
            _value = rocksdb_iter_value(_handle, out _valueLength);
            return;
        }

        (_keyLength, _valueLength) = (0, 0);
        // An iterator ends silently at a corrupt file.
        rocksdb_iter_get_error(_handle, out var error);
        Check(error);
    }
}
