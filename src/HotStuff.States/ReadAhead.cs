namespace HotStuff.States;

/// <summary>Reads the keys of a block's commands before it is executed, so the executor finds them in the cache. Thread-safe.</summary>
internal sealed class ReadAhead(IStoredMachine machine) : IDisposable
{
    // A disk serves several reads at once.
    private const int Threads = 4;
    private const int CommandsPerThread = 64;

    // Later blocks are skipped, because the executor reads faster than these threads.
    private const int MostBlocks = 4;

    // Failures cost only time: the executor meets them again.
    private readonly Worker[] _workers = [.. Enumerable.Range(0, Threads).Select(_ => new Worker("state reader", _ => { }))];
    private readonly ReaderWriterLockSlim _reading = new();
    private volatile IEntryDatabase? _database;

    /// <summary>Changes the database, and waits until no thread reads the old one.</summary>
    public void Use(IEntryDatabase? database)
    {
        _database = database;
        _reading.EnterWriteLock();
        _reading.ExitWriteLock();
    }

    public void Add(Block block)
    {
        var threads = Math.Min(Threads, (block.CommandCount + CommandsPerThread - 1) / CommandsPerThread);
        for (var i = 0; i < threads && _database is not null; i++)
        {
            var share = i;
            if (_workers[i].Count < MostBlocks)
                _workers[i].Run(() => Read(block, share, threads));
        }
    }

    public void Dispose()
    {
        _database = null;
        foreach (var worker in _workers)
            worker.Dispose();
        _reading.Dispose();
    }

    private void Read(Block block, int share, int shares)
    {
        var keys = new List<byte[]>();
        var position = 0;
        foreach (var segment in block.Segments)
        {
            foreach (var command in segment)
            {
                if (position++ % shares == share)
                    machine.AddKeysToRead(command.Span, keys);
            }
        }

        byte[] value = [];
        _reading.EnterReadLock();
        try
        {
            foreach (var key in keys.Where(key => EntryStore.IsKey(key)))
                _database?.Read(key, ref value);
        }
        finally
        {
            _reading.ExitReadLock();
        }
    }
}
