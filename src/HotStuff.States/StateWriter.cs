using System.Buffers;

namespace HotStuff.States;

/// <summary>A moment at which a replica writes its state.</summary>
internal enum StatePoint
{
    BeforeBatch,
    AfterBatch,
    AfterLink,
}

/// <summary>
/// Writes overlays to the database on a thread of its own, while commands go on. The blocks are the database's log: a start executes those
/// after the last batch again. Called on the executor's thread.
/// </summary>
internal sealed class StateWriter(StoredState.Setup setup, ChangedKeys changedKeys, Action<Exception> failed) : IDisposable
{
    // Overlays that may wait for the writer. They bound the memory, and the blocks that a start executes.
    private const int MostOverlays = 3;

    // After a start the cache is empty, and so many reads take up to a second. Batches for their sake keep a distance.
    private const int MostReads = 4_000;
    private static readonly TimeSpan ReadingTime = TimeSpan.FromSeconds(1);

    // Each batch has the whole client table, which can have many megabytes. So many bytes of it cost as much as one read.
    private const int ProgressBytesOfRead = 4096;

    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(50);

    private readonly Worker _thread = new(setup.HasThreads ? "state writer" : null, failed);
    private readonly ArrayBufferWriter<byte> _progress = new();
    private long _work;
    private volatile bool _hasFailed;
    private volatile bool _isEnding;
    private double _backlog;
    private long _paused;
    private long _written;
    private volatile int _progressBytes;

    /// <summary>Writes the changes if they are many, or if executing their blocks again would delay a start.</summary>
    public void AfterBlock(Block block, OverlayEntries entries)
    {
        entries.DropWritten();
        // Reading a block from the store takes about as long as 20 commands, and so do 5 KB of it.
        _work += 20 + block.CommandCount + (block.Size / 256);
        var hasRead = entries.Reads >= MostReads + (_progressBytes / ProgressBytesOfRead) && _thread.Count == 0
            && TimeProvider.System.GetElapsedTime(_written) >= ReadingTime;
        if ((entries.ChangedBytes >= setup.BatchBytes || _work >= setup.BatchCommands || hasRead) && setup.State.CanResume)
            _ = Write(entries);
        Pace(entries.Database);
    }

    /// <summary>Hands the changes to the writer. The task ends when they are written, and linked under <paramref name="link"/>.</summary>
    public Task Write(OverlayEntries entries, Action<IEntryDatabase>? link = null)
    {
        _thread.WaitFor(MostOverlays - 1);
        entries.DropWritten();
        var progress = setup.State.BeginProgress();
        var (overlay, height, isPaged) = (entries.Freeze(), setup.State.Height, setup.State.Limits.PagedCheckpoints);
        var written = new TaskCompletionSource();
        (_work, _written) = (0, TimeProvider.System.GetTimestamp());
        _thread.Run(() =>
        {
            try
            {
                // A batch after a lost one would make a state that never existed.
                if (_hasFailed || _isEnding)
                    return;
                _hasFailed = true;
                Write(overlay, progress, entries.Database);
                if (isPaged)
                    changedKeys.Add(height, overlay.Changes);
                else
                    changedKeys.Reset(height);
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

    /// <summary>Blocks until all overlays are written.</summary>
    public void Drain() => _thread.WaitFor(0);

    /// <summary>Drops the overlays that wait. The next start executes their blocks again.</summary>
    public void Dispose()
    {
        _isEnding = true;
        _thread.Dispose();
    }

    private void Write(Overlay overlay, IStateSnapshot progress, IEntryDatabase database)
    {
        _progress.ResetWrittenCount();
        while (progress.WriteNext(_progress, int.MaxValue))
            continue;
        _progressBytes = _progress.WrittenCount;
        while (database.Backlog >= 1 && !_isEnding)
            Thread.Sleep(LongestPause);
        // Commits are not flushed. After a loss of power the blocks would end below the state, which would then be useless.
        setup.Store.Flush();
        setup.Passes(StatePoint.BeforeBatch);
        overlay.WriteTo(database, _progress.WrittenSpan);
        setup.Passes(StatePoint.AfterBatch);
    }

    /// <summary>Slows commands down while the disk is behind. Many short pauses spare them one long wait for a full queue.</summary>
    private void Pace(IEntryDatabase database)
    {
        if (!setup.HasThreads || TimeProvider.System.GetElapsedTime(_paused) < LongestPause / 5)
            return;
        if (_backlog > 0 || _thread.Count > 0)
            _backlog = database.Backlog;
        var behind = Math.Min(1, Math.Max(_backlog, (_thread.Count - 1.0) / MostOverlays));
        if (behind > 0)
            Thread.Sleep(LongestPause * behind * behind);
        _paused = TimeProvider.System.GetTimestamp();
    }
}
