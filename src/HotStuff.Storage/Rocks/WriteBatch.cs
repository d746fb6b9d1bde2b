using static HotStuff.Storage.RocksApi;

namespace HotStuff.Storage;

/// <summary>Changes that RocksDB writes atomically. Not thread-safe.</summary>
internal sealed unsafe class WriteBatch : IDisposable
{
    private nint _handle;

    public WriteBatch() => _handle = rocksdb_writebatch_create();

    /// <summary>Copies the <see cref="Content"/> of another batch.</summary>
    public WriteBatch(ReadOnlySpan<byte> content) => _handle = rocksdb_writebatch_create_from(content, (nuint)content.Length);

    public nint Handle => _handle != 0 ? _handle : throw new ObjectDisposedException(nameof(WriteBatch));

    public int Count => rocksdb_writebatch_count(Handle);

    /// <summary>The encoding in RocksDB's log. It is valid until the next change.</summary>
    public ReadOnlySpan<byte> Content => new(rocksdb_writebatch_data(Handle, out var length), (int)length);

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ColumnFamily family) =>
        rocksdb_writebatch_put_cf(Handle, family.Handle, key, (nuint)key.Length, value, (nuint)value.Length);

    public void Delete(ReadOnlySpan<byte> key, ColumnFamily family) =>
        rocksdb_writebatch_delete_cf(Handle, family.Handle, key, (nuint)key.Length);

    public void Dispose()
    {
        if (_handle != 0)
            rocksdb_writebatch_destroy(_handle);
        _handle = 0;
    }
}
