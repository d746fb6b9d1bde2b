namespace HotStuff.StateStore;

/// <summary>
/// Prefetches the keys of a block's commands before the block is executed, so the executor finds them in the cache. Thread-safe.
/// </summary>
internal sealed class ReadAhead(IStoredMachine machine, IReplicaStore store, HostRuntime runtime) : IDisposable
{
    // A disk serves several reads at once.
    private const int Threads = 4;
    private const int CommandsPerThread = 64;

    // Blocks queued per thread. Further blocks are skipped, because the executor is then ahead of these threads.
    private const int MaxBlocks = 4;

    // The number of prefetched blocks whose heights are remembered.
    private const int Remembered = 4096;

    // Failures are ignored: they cost only time, and the executor runs into them again.
    private readonly IWorker[] _workers = [.. Enumerable.Range(0, Threads).Select(_ => runtime.CreateWorker("state reader", _ => { }))];
    private readonly ReaderWriterLockSlim _reading = new();
    private readonly long[] _read = new long[Remembered];
    private volatile IEntryDatabase? _database;

    /// <summary>Set it while commands look up absent keys. Filters answer for those, so prefetching would double their cost.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Switches to another database, and waits until no thread reads the old one.</summary>
    public void Use(IEntryDatabase? database)
    {
        _database = database;
        _reading.EnterWriteLock();
        _reading.ExitWriteLock();
    }

    /// <summary>Prefetches for a block that is being voted on. Its commands are divided among the threads.</summary>
    public void Add(Block block)
    {
        if (IsPaused || _database is null || Array.Exists(_workers, worker => worker.Count >= MaxBlocks))
            return;
        _read[block.Height.Number % Remembered] = block.Height.Number;
        var threads = Math.Min(Threads, (block.CommandCount + CommandsPerThread - 1) / CommandsPerThread);
        foreach (var share in Enumerable.Range(0, threads))
            _workers[(block.Height.Number + share) % Threads].Run(() => Read(block, share, threads));
    }

    /// <summary>Prefetches for the committed blocks that the executor has not reached yet. Each thread takes whole blocks.</summary>
    public void Follow(Height executed)
    {
        // Skips the next block, whose keys the executor is about to read itself.
        var last = Math.Min(store.CommittedHeight.Number, executed.Number + (Threads * MaxBlocks));
        for (var number = executed.Number + 2; number <= last && !IsPaused && _database is not null; number++)
        {
            var (height, worker) = (new Height(number), _workers[number % Threads]);
            if (_read[number % Remembered] == number || worker.Count >= MaxBlocks)
                continue;
            _read[number % Remembered] = number;
            worker.Run(() =>
            {
                if (store.FindCommitted(height) is { } block)
                    Read(block, share: 0, shares: 1);
            });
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
        foreach (var batch in block.Batches)
        {
            foreach (var command in batch)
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
