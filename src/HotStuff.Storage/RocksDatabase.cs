using RocksDbSharp;

namespace HotStuff.Storage;

/// <summary>
/// An open RocksDB, callable from any thread. Closing waits for running calls and rejects later ones, because a closed native handle would
/// crash the process. Callers must serialize writes, because the vote log is not thread-safe.
/// </summary>
internal sealed class RocksDatabase(string fullPath, RocksDb database) : IDisposable
{
    private readonly ReaderWriterLockSlim _open = new();
    private readonly RocksDb _database = database;
    private readonly MergedWrites _merged = new(database);
    private FlushedLog? _flushed;
    private VoteLog? _voteLog;
    private bool _closed;

    public string Path { get; } = fullPath;

    public bool WasStoppedCleanly { get; private set; }

    /// <summary>Format, chain, replica and clean-shutdown marker.</summary>
    public ColumnFamilyHandle Meta { get; } = database.GetColumnFamily("meta");

    /// <summary>Safety record, generation, handovers and last commit certificate.</summary>
    public ColumnFamilyHandle Record { get; } = database.GetColumnFamily("record");

    /// <summary>Blocks by height and id, so files rarely overlap and need no compaction.</summary>
    public ColumnFamilyHandle Blocks { get; } = database.GetColumnFamily("blocks");

    /// <summary>Heights by block id.</summary>
    public ColumnFamilyHandle Heights { get; } = database.GetColumnFamily("heights");

    /// <summary>Committed block ids by height.</summary>
    public ColumnFamilyHandle Committed { get; } = database.GetColumnFamily("committed");

    public ColumnFamilyHandle Evidence { get; } = database.GetColumnFamily("evidence");

    public static RocksDatabase Open(string path, ChainId chain, ReplicaId? replica, bool survivesPowerLoss)
    {
        RocksLibrary.Load();
        path = System.IO.Path.GetFullPath(path);
        try
        {
            // Client data is not encrypted.
            PrivateFiles.CreateDirectory(path);
            PrivateFiles.RestrictDirectory(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw StoreErrors.Unusable(path, e);
        }

        var left = CleanStop.MarkOf(path);
        RocksDatabase database;
        try
        {
            database = new RocksDatabase(path, OpenWithLog(path, survivesPowerLoss));
        }
        catch (RocksDbSharpException e)
        {
            throw StoreErrors.Unopened(path, e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw StoreErrors.Unusable(path, e);
        }

        try
        {
            // Read the vote log again, now that the database's lock keeps other processes from writing it.
            VoteLog.Read(path)?.WriteTo(database._database, path);
            // Detect lost writes only if each record is fsynced. Otherwise they are expected after a power loss.
            if (survivesPowerLoss)
                database._flushed = new FlushedLog(path, database._database.GetLatestSequenceNumber());
            StoreIdentity.Check(database, chain, replica);
            database.WasStoppedCleanly = CleanStop.Take(database, left);
            if (survivesPowerLoss && VoteLog.Exists(path))
                database._voteLog = VoteLog.Open(path, database.FlushLog);
            return database;
        }
        catch (Exception e)
        {
            database.Dispose();
            if (e is IOException or UnauthorizedAccessException or RocksDbSharpException)
                throw StoreErrors.Unwritable(path, e);
            throw;
        }
    }

    public StoreException Damaged(string how) => StoreErrors.Damaged($"The store in {Path}", how);

    public byte[]? Get(ReadOnlySpan<byte> key, ColumnFamilyHandle family)
    {
        using var call = Enter();
        ApplyMerged();
        try
        {
            return _database.Get(key, family);
        }
        catch (RocksDbSharpException e)
        {
            throw StoreErrors.Unreadable(Path, e);
        }
    }

    // Even filling a write batch needs an open database: it reads the native column family.
    public WriteBatch NewBatch()
    {
        using var call = Enter();
        return new WriteBatch();
    }

    /// <summary>Writes atomically. Reads see the write at once.</summary>
    public void Write(WriteBatch batch, Survives survives)
    {
        using var call = Enter();
        try
        {
            var last = _merged.Add(batch);
            _voteLog?.Add(last + 1 - (ulong)batch.Count(), last, MergedWrites.ContentOf(batch));
            if (survives == Survives.Crash)
                _merged.Apply();
            if (survives != Survives.PowerLoss)
                return;
            if (_voteLog is null)
                FlushLog();
            else
                _voteLog.Flush();
            _flushed?.Note(last);
        }
        catch (Exception e) when (e is RocksDbSharpException or IOException)
        {
            throw StoreErrors.Unwritable(Path, e);
        }
    }

    /// <summary>Makes all earlier writes survive a crash or a power loss. Other writes may run meanwhile.</summary>
    public void Flush(Survives survives)
    {
        using var call = Enter();
        try
        {
            if (survives == Survives.PowerLoss)
                FlushLog();
            else
                _merged.Apply();
        }
        catch (RocksDbSharpException e)
        {
            throw StoreErrors.Unwritable(Path, e);
        }
    }

    /// <summary>Keys in a half-open range; a null end is unbounded.</summary>
    public List<byte[]> Keys(byte[] first, byte[]? end, int max, ColumnFamilyHandle family) => Iterate(family, iterator =>
    {
        var keys = new List<byte[]>();
        for (iterator.Seek(first); keys.Count < max && iterator.Valid(); iterator.Next())
        {
            var key = iterator.Key();
            if (end is not null && key.AsSpan().SequenceCompareTo(end) >= 0)
                break;
            keys.Add(key);
        }

        return keys;
    });

    public List<byte[]> Values(ColumnFamilyHandle family) => Iterate(family, iterator =>
    {
        var values = new List<byte[]>();
        for (iterator.SeekToFirst(); iterator.Valid(); iterator.Next())
            values.Add(iterator.Value());
        return values;
    });

    public byte[]? First(ColumnFamilyHandle family) => Keys([], null, 1, family) is [var first] ? first : null;

    public (byte[] Key, byte[] Value)? Last(ColumnFamilyHandle family) => Iterate<(byte[], byte[])?>(family, iterator =>
    {
        iterator.SeekToLast();
        return iterator.Valid() ? (iterator.Key(), iterator.Value()) : null;
    });

    /// <summary>Deletes files entirely below <paramref name="end"/>. Fsyncs first, so no index refers to them after power loss.</summary>
    public void DropFilesBelow(ReadOnlySpan<byte> end, ColumnFamilyHandle family)
    {
        Flush(Survives.PowerLoss);
        using var call = Enter();
        try
        {
            var limit = end.ToArray();
            Native.Instance.rocksdb_delete_file_in_range_cf(_database.Handle, family.Handle, [], 0, limit, (nuint)limit.Length);
        }
        catch (RocksDbSharpException e)
        {
            throw StoreErrors.Unwritable(Path, e);
        }
    }

    public void Dispose()
    {
        _open.EnterWriteLock();
        try
        {
            if (!_closed)
                Close();
            _flushed?.Dispose();
            _voteLog?.Dispose();
            _closed = true;
        }
        finally
        {
            _open.ExitWriteLock();
        }
    }

    // In an fsynced log, corruption before the tail could hide a vote and must stop the node.
    private static RocksDb OpenWithLog(string path, bool survivesPowerLoss)
    {
        var isLogFlushed = survivesPowerLoss && VoteLog.Read(path) is not { HaveTheEnd: true };
        try
        {
            return RocksDb.Open(RocksOptions.Database(isLogFlushed), path, RocksOptions.Families());
        }
        catch (RocksDbSharpException) when (isLogFlushed && UnfinishedLog.IsIn(path))
        {
            return RocksDb.Open(RocksOptions.Database(survivesPowerLoss: false), path, RocksOptions.Families());
        }
    }

    private void Close()
    {
        try
        {
            _merged.Apply();
        }
        catch (RocksDbSharpException)
        {
            // The next start takes the votes from the vote log, as after a crash.
        }

        _database.Dispose();
    }

    private void ApplyMerged()
    {
        try
        {
            _merged.Apply();
        }
        catch (RocksDbSharpException e)
        {
            throw StoreErrors.Unwritable(Path, e);
        }
    }

    private void FlushLog()
    {
        _merged.Apply();
        Native.Instance.rocksdb_flush_wal(_database.Handle, 1);
    }

    private T Iterate<T>(ColumnFamilyHandle family, Func<Iterator, T> read)
    {
        using var call = Enter();
        ApplyMerged();
        try
        {
            using var iterator = _database.NewIterator(family);
            var result = read(iterator);
            // Throw if the iterator has failed, since an iterator ends silently at a corrupt file.
            Native.Instance.rocksdb_iter_get_error(iterator.Handle);
            return result;
        }
        catch (RocksDbSharpException e)
        {
            throw StoreErrors.Unreadable(Path, e);
        }
    }

    private Call Enter()
    {
        _open.EnterReadLock();
        if (!_closed)
            return new Call(_open);
        _open.ExitReadLock();
        throw new ObjectDisposedException(Path, $"The store in {Path} is closed.");
    }

    /// <summary>Keeps the database open during one call.</summary>
    private readonly struct Call(ReaderWriterLockSlim open) : IDisposable
    {
        public void Dispose() => open.ExitReadLock();
    }
}
