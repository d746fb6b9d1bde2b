using static HotStuff.Storage.RocksApi;

namespace HotStuff.Storage;

/// <summary>Writes a table file, in the order of its keys, which a database then takes over. Not thread-safe.</summary>
internal sealed class TableWriter(string path, RocksOptions options) : IDisposable
{
    private static readonly nint SteadyWrites = rocksdb_envoptions_create();
    private static readonly nint Moving = rocksdb_ingestexternalfileoptions_create();

    private nint _handle = rocksdb_sstfilewriter_create(SteadyWrites, options);

    static TableWriter()
    {
        // One large fsync at the end of a file would delay the fsyncs of votes.
        rocksdb_envoptions_set_bytes_per_sync(SteadyWrites, 1024 * 1024);
        rocksdb_ingestexternalfileoptions_set_move_files(Moving, 1);
    }

    private nint Handle => _handle != 0 ? _handle : throw new ObjectDisposedException(path);

    public void Open()
    {
        rocksdb_sstfilewriter_open(Handle, path, out var error);
        Check(error);
    }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        rocksdb_sstfilewriter_put(Handle, key, (nuint)key.Length, value, (nuint)value.Length, out var error);
        Check(error);
    }

    public void Delete(ReadOnlySpan<byte> key)
    {
        rocksdb_sstfilewriter_delete(Handle, key, (nuint)key.Length, out var error);
        Check(error);
    }

    /// <summary>Deletes a half-open range, except for the entries of this file.</summary>
    public void Delete(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        rocksdb_sstfilewriter_delete_range(Handle, start, (nuint)start.Length, end, (nuint)end.Length, out var error);
        Check(error);
    }

    /// <summary>Finishes the file, and links it into the database atomically.</summary>
    public void MoveInto(NativeDatabase database)
    {
        rocksdb_sstfilewriter_finish(Handle, out var error);
        Check(error);
        rocksdb_ingest_external_file(database.Handle, [path], 1, Moving, out error);
        Check(error);
    }

    public void Dispose()
    {
        if (_handle != 0)
            rocksdb_sstfilewriter_destroy(_handle);
        _handle = 0;
    }
}
