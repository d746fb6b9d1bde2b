using System.Buffers;

namespace HotStuff.StateStore;

/// <summary>A point in writing the state at which a test can crash the replica.</summary>
internal enum StatePoint
{
    BeforeBatch,
    AfterBatch,
    AfterLink,
}

/// <summary>
/// Writes changes to the database on its own thread, while commands continue. The blocks serve as the database's log: startup re-executes
/// the blocks after the last write batch. Called on the executor's thread.
/// </summary>
internal sealed class StateWriter(StoredState.Setup setup, ChangedKeys changedKeys, Action<Exception> failed) : IDisposable
{
    // Maximum batches queued for the writer. This bounds the memory use and the number of blocks that startup re-executes.
    private const int MaxQueued = 3;

    // Write after at least 4,000 reads, to keep restarts short: with a cold cache, that many reads take up to a second. Each batch overlaps
    // the earlier ones, so one batch per second would write half as much again to the disk.
    private const int MaxReads = 4_000;
    private const int MinSecondsOfReading = 5;

    // Each write batch includes the whole client table, which can take many megabytes. This many bytes of it add a second, so that the load
    // on the disk does not rise as the table fills.
    private const int ProgressBytesPerSecond = 2 * 1024 * 1024;

    // A command may cost anything, so only time bounds the replay after a crash.
    private static readonly TimeSpan MaxUnwritten = TimeSpan.FromSeconds(45);

    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(50);

    // Commands run for this long between two pauses.
    private static readonly TimeSpan MinRun = TimeSpan.FromMilliseconds(10);

    // Startup re-executes at most about this many commands. A state in memory does that faster, and its unwritten changes take little room.
    private readonly long _batchCommands = setup.BatchCommands ?? (setup.IsOnDisk ? 250_000 : 1_000_000);
    private readonly TimeProvider _time = setup.Runtime.Time;
    private readonly IWorker _thread = setup.Runtime.CreateWorker("state writer", failed);
    private readonly ArrayBufferWriter<byte> _part = new();
    private long _work;
    private volatile bool _hasFailed;
    private volatile bool _isEnding;
    private double _backlog;
    private long _paced;
    private TimeSpan _pause;
    private long _written;
    private long? _unwrittenSince;
    private volatile int _progressBytes;

    /// <summary>Writes the changes if they are large, or if re-executing their blocks would delay a restart.</summary>
    public void AfterBlock(Block block, IStoredEntries entries)
    {
        entries.DropWritten();
        // Loading a block from the store takes about as long as 20 commands, plus the same again for each 5 KB.
        _work += 20 + block.CommandCount + (block.Size / 256);
        // A small batch adds as much to the backlog as a full one. If they were frequent, pauses could not keep it from its limit.
        var hasRead = entries.Reads >= MaxReads && _thread.Count == 0
            && _time.GetElapsedTime(_written) >= TimeSpan.FromSeconds(MinSecondsOfReading + (_progressBytes / ProgressBytesPerSecond))
            && entries.Database.Backlog == 0;
        var isOld = _time.GetElapsedTime(_unwrittenSince ??= _time.GetTimestamp()) >= MaxUnwritten;
        if ((entries.ChangedBytes >= setup.BatchBytes || _work >= _batchCommands || hasRead || isOld) && setup.State.CanResume)
            _ = Write(entries);
    }

    /// <summary>Hands the changes to the writer. The task completes when they are written and <paramref name="link"/> has run.</summary>
    public Task Write(IStoredEntries entries, Action<IEntryDatabase>? link = null)
    {
        _thread.WaitFor(MaxQueued - 1);
        entries.DropWritten();
        var progress = setup.State.BeginProgress();
        var (changes, last, isPaged) = (entries.Freeze(), setup.State.Last, setup.State.Limits.PagedCheckpoints);
        var written = new TaskCompletionSource();
        (_work, _written, _unwrittenSince) = (0, _time.GetTimestamp(), null);
        _thread.Run(() =>
        {
            try
            {
                // A write batch after a lost one would produce a state that never existed.
                if (_hasFailed || _isEnding)
                    return;
                _hasFailed = true;
                Prepare(entries.Database);
                Write(progress, changes, entries.Database, last, isPaged);
                link?.Invoke(entries.Database);
                _hasFailed = false;
                written.SetResult();
            }
            finally
            {
                progress.Dispose();
                written.TrySetCanceled();
            }
        });
        return written.Task;
    }

    /// <summary>
    /// Applies backpressure to commands while the disk is behind. Many short pauses avoid one long stall when the queue is full. An
    /// executor that observes the pauses never blocks in <see cref="Write(IStoredEntries, Action{IEntryDatabase})"/>.
    /// </summary>
    public TimeSpan TakePause(IEntryDatabase database)
    {
        var queued = _thread.Count;
        if (queued >= MaxQueued)
            return MinRun;
        if (_time.GetElapsedTime(_paced) < _pause + MinRun)
            return TimeSpan.Zero;
        if (_backlog > 0 || queued > 0)
            _backlog = database.Backlog;
        var behind = Math.Min(1, Math.Max(_backlog, (queued - 1.0) / MaxQueued));
        _paced = _time.GetTimestamp();
        // Timers have a resolution of a millisecond.
        return _pause = TimeSpan.FromMilliseconds((long)(MaxPause * behind * behind).TotalMilliseconds);
    }

    /// <summary>Blocks until a task from <see cref="Write(IStoredEntries, Action{IEntryDatabase})"/> has ended. Thread-safe.</summary>
    public void WaitFor(Task written) => _thread.WaitFor(written);

    /// <summary>Blocks until all changes are written.</summary>
    public void Drain() => _thread.WaitFor(0);

    /// <summary>Drops the queued changes. The next startup re-executes their blocks.</summary>
    public void Dispose()
    {
        _isEnding = true;
        _thread.Dispose();
    }

    // A buffer for the whole client table would cause full garbage collections as it grows, on all replicas at the same checkpoint.
    private IEnumerable<ReadOnlyMemory<byte>> PartsOf(IStateSnapshot progress)
    {
        const int PartBytes = 32 * 1024;
        var bytes = 0;
        for (var hasMore = true; hasMore; bytes += _part.WrittenCount)
        {
            _part.ResetWrittenCount();
            hasMore = progress.WriteNext(_part, PartBytes);
            yield return _part.WrittenMemory;
        }

        _progressBytes = bytes;
    }

    private void Prepare(IEntryDatabase database)
    {
        while (database.Backlog >= 1 && !_isEnding)
            _thread.Sleep(MaxPause);
        // Commits are not fsynced. After a power loss the stored blocks could end below the state's height, which would make the state
        // useless.
        setup.Store.Flush();
    }

    private void Write(IStateSnapshot progress, IFrozenChanges changes, IEntryDatabase database, Block? last, bool isPaged)
    {
        var height = last?.Height ?? Height.Genesis;
        setup.Passes(StatePoint.BeforeBatch);
        if (!isPaged)
            changedKeys.Reset(height);
        using (var batch = database.Begin(PartsOf(progress)))
            changes.WriteTo(isPaged ? changedKeys.Record(height, batch, database) : batch);
        setup.Passes(StatePoint.AfterBatch);
        changedKeys.Save(database.Notes, last?.Id ?? default);
    }
}
