namespace HotStuff.Storage;

/// <summary>
/// An open RocksDB, callable from any thread. Closing waits for running calls and rejects later ones, because a closed native handle would
/// crash the process. Callers must serialize writes, because the vote log is not thread-safe.
/// </summary>
internal sealed class RocksDatabase(string fullPath, NativeDatabase database) : IDisposable
{
    private readonly ReaderWriterLockSlim _open = new();
    private readonly NativeDatabase _database = database;
    private readonly MergedWrites _merged = new(database);
    private FlushedLog? _flushed;
    private VoteLog? _voteLog;
    private bool _closed;

    public string Path { get; } = fullPath;

    public bool WasStoppedCleanly { get; private set; }

    /// <summary>Format, chain, replica and clean-shutdown marker.</summary>
    public ColumnFamily Meta { get; } = database.Family("meta");

    /// <summary>Safety record, generation, handovers and last commit certificate.</summary>
    public ColumnFamily Record { get; } = database.Family("record");

    /// <summary>Blocks by height and id, so files rarely overlap and need no compaction.</summary>
    public ColumnFamily Blocks { get; } = database.Family("blocks");

    /// <summary>Heights by block id.</summary>
    public ColumnFamily Heights { get; } = database.Family("heights");

    /// <summary>Committed block ids by height.</summary>
    public ColumnFamily Committed { get; } = database.Family("committed");

    public ColumnFamily Evidence { get; } = database.Family("evidence");

    public static RocksDatabase Open(string path, ChainId chain, ReplicaId? replica, bool survivesPowerLoss)
    {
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
        catch (RocksException e)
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
                database._flushed = new FlushedLog(path, database._database.LatestSequenceNumber);
            StoreIdentity.Check(database, chain, replica);
            database.WasStoppedCleanly = CleanStop.Take(database, left);
            if (survivesPowerLoss && VoteLog.Exists(path))
                database._voteLog = VoteLog.Open(path, database.FlushLog);
            return database;
        }
        catch (Exception e)
        {
            database.Dispose();
            if (e is IOException or UnauthorizedAccessException or RocksException)
                throw StoreErrors.Unwritable(path, e);
            throw;
        }
    }

    public StoreException Damaged(string how) => StoreErrors.Damaged($"The store in {Path}", how);

    public byte[]? Get(ReadOnlySpan<byte> key, ColumnFamily family)
    {
        using var call = Enter();
        ApplyMerged();
        try
        {
            return _database.Get(key, family);
        }
        catch (RocksException e)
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
            _voteLog?.Add(last + 1 - (ulong)batch.Count, last, batch.Content);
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
        catch (Exception e) when (e is RocksException or IOException)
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
        catch (RocksException e)
        {
            throw StoreErrors.Unwritable(Path, e);
        }
    }

    /// <summary>Keys in a half-open range; a null end is unbounded.</summary>
    public List<byte[]> Keys(byte[] first, byte[]? end, int max, ColumnFamily family) => Iterate(family, iterator =>
    {
        var keys = new List<byte[]>();
        for (iterator.Seek(first); keys.Count < max && iterator.IsValid; iterator.Step())
        {
            if (end is not null && iterator.Key.SequenceCompareTo(end) >= 0)
                break;
            keys.Add(iterator.Key.ToArray());
        }

        return keys;
    });

    public List<byte[]> Values(ColumnFamily family) => Iterate(family, iterator =>
    {
        var values = new List<byte[]>();
        for (iterator.Seek([]); iterator.IsValid; iterator.Step())
            values.Add(iterator.Value.ToArray());
        return values;
    });

    public byte[]? First(ColumnFamily family) => Keys([], null, 1, family) is [var first] ? first : null;

    public (byte[] Key, byte[] Value)? Last(ColumnFamily family) => Iterate<(byte[], byte[])?>(family, iterator =>
    {
        iterator.SeekLast();
        return iterator.IsValid ? (iterator.Key.ToArray(), iterator.Value.ToArray()) : null;
    });

    /// <summary>Deletes files entirely below <paramref name="end"/>. Fsyncs first, so no index refers to them after power loss.</summary>
    public void DropFilesBelow(ReadOnlySpan<byte> end, ColumnFamily family)
    {
        Flush(Survives.PowerLoss);
        using var call = Enter();
        try
        {
            _database.DropFilesBelow(end, family);
        }
        catch (RocksException e)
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
    private static NativeDatabase OpenWithLog(string path, bool survivesPowerLoss)
    {
        var isLogFlushed = survivesPowerLoss && VoteLog.Read(path) is not { HaveTheEnd: true };
        try
        {
            return StoreOptions.Open(path, isLogFlushed);
        }
        catch (RocksException) when (isLogFlushed && UnfinishedLog.IsIn(path))
        {
            return StoreOptions.Open(path, survivesPowerLoss: false);
        }
    }

    private void Close()
    {
        try
        {
            _merged.Apply();
        }
        catch (RocksException)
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
        catch (RocksException e)
        {
            throw StoreErrors.Unwritable(Path, e);
        }
    }

    private void FlushLog()
    {
        _merged.Apply();
        _database.FsyncLog();
    }

    private T Iterate<T>(ColumnFamily family, Func<RocksIterator, T> read)
    {
        using var call = Enter();
        ApplyMerged();
        try
        {
            using var iterator = new RocksIterator(_database, family);
            return read(iterator);
        }
        catch (RocksException e)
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
