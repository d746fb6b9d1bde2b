using static HotStuff.Storage.RocksApi;

namespace HotStuff.Storage;

/// <summary>A part of a database. It is valid while the database is open.</summary>
internal readonly record struct ColumnFamily(nint Handle);

/// <summary>
/// An open RocksDB, whose failures are <see cref="RocksException"/>s. Any thread may call it, but none while another disposes it.
/// </summary>
internal sealed unsafe class NativeDatabase : IDisposable
{
    private static readonly nint Reading = rocksdb_readoptions_create();
    private static readonly nint Writing = rocksdb_writeoptions_create();

    private readonly string[] _names;
    private readonly nint[] _families;
    private nint _handle;

    private NativeDatabase(nint handle, nint error, string[] names, nint[] families)
    {
        Check(error);
        (_handle, _names, _families) = (handle, names, families);
    }

    // A closed handle would crash the process.
    public nint Handle => _handle != 0 ? _handle : throw new ObjectDisposedException(nameof(NativeDatabase));

    public ulong LatestSequenceNumber => rocksdb_get_latest_sequence_number(Handle);

    public static NativeDatabase Open(string path, RocksOptions options) => new(rocksdb_open(options, path, out var error), error, [], []);

    public static NativeDatabase OpenToRead(string path, RocksOptions options) =>
        new(rocksdb_open_for_read_only(options, path, failsWithLog: 0, out var error), error, [], []);

    public static NativeDatabase Open(string path, RocksOptions options, (string Name, RocksOptions Options)[] families)
    {
        var (names, settings, handles) = (new string[families.Length], new nint[families.Length], new nint[families.Length]);
        for (var i = 0; i < families.Length; i++)
            (names[i], settings[i]) = (families[i].Name, families[i].Options.DangerousGetHandle());
        var handle = rocksdb_open_column_families(options, path, names.Length, names, settings, handles, out var error);
        GC.KeepAlive(families);
        return new NativeDatabase(handle, error, names, handles);
    }

    public ColumnFamily Family(string name) => new(_families[Array.IndexOf(_names, name)]);

    public string? Property(string name) => TakeText(rocksdb_property_value(Handle, name));

    public byte[]? Get(ReadOnlySpan<byte> key, ColumnFamily family)
    {
        byte[] value = [];
        var found = rocksdb_get_pinned_cf(Handle, Reading, family.Handle, key, (nuint)key.Length, out var error);
        return Take(found, error, ref value) < 0 ? null : value;
    }

    /// <summary>Copies a value into the buffer, which grows if necessary. Returns its length, or -1 if there is none.</summary>
    public int Read(ReadOnlySpan<byte> key, ref byte[] buffer) =>
        Take(rocksdb_get_pinned(Handle, Reading, key, (nuint)key.Length, out var error), error, ref buffer);

    /// <summary>Estimates the bytes that a range takes in the table files.</summary>
    public long BytesBetween(ReadOnlySpan<byte> first, ReadOnlySpan<byte> last)
    {
        fixed (byte* firstStart = first, lastStart = last)
        {
            var (startLength, endLength) = ((nuint)first.Length, (nuint)last.Length);
            byte* start = firstStart, end = lastStart;
            rocksdb_approximate_sizes(Handle, 1, &start, &startLength, &end, &endLength, out var bytes, out var error);
            Check(error);
            return (long)bytes;
        }
    }

    /// <summary>Writes to the log, without an fsync.</summary>
    public void Write(WriteBatch batch)
    {
        rocksdb_write(Handle, Writing, batch.Handle, out var error);
        Check(error);
    }

    public void FsyncLog()
    {
        rocksdb_flush_wal(Handle, syncs: 1, out var error);
        Check(error);
    }

    public void DropFilesBelow(ReadOnlySpan<byte> end, ColumnFamily family)
    {
        rocksdb_delete_file_in_range_cf(Handle, family.Handle, [], 0, end, (nuint)end.Length, out var error);
        Check(error);
    }

    /// <summary>Creates a database in a new directory, with hard links to the table files.</summary>
    public void Link(string directory)
    {
        var checkpoint = rocksdb_checkpoint_object_create(Handle, out var error);
        Check(error);
        rocksdb_checkpoint_create(checkpoint, directory, 0, out error);
        rocksdb_checkpoint_object_destroy(checkpoint);
        Check(error);
    }

    /// <summary>Ends the compactions, and waits for them. Does nothing once the database is closed.</summary>
    public void StopCompactions()
    {
        if (_handle != 0)
            rocksdb_cancel_all_background_work(_handle, waits: 1);
    }

    public void Dispose()
    {
        if (_handle == 0)
            return;
        Array.ForEach(_families, rocksdb_column_family_handle_destroy);
        rocksdb_close(_handle);
        _handle = 0;
    }

    private static int Take(nint pinned, nint error, ref byte[] buffer)
    {
        Check(error);
        if (pinned == 0)
            return -1;
        var value = new ReadOnlySpan<byte>(rocksdb_pinnableslice_value(pinned, out var length), (int)length);
        if (buffer.Length < value.Length)
            buffer = new byte[Math.Max(value.Length, 2 * buffer.Length)];
        value.CopyTo(buffer);
        rocksdb_pinnableslice_destroy(pinned);
        return value.Length;
    }
}
