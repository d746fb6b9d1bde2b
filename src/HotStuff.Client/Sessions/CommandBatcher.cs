using System.Diagnostics;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>Numbers the commands of the current session, packs them into signed batches, and passes those to the sender.</summary>
/// <remarks>Callers hold <paramref name="gate"/>, the lock of <see cref="CommandPipeline"/>, except to read the identity.</remarks>
internal sealed class CommandBatcher(
    ClientOptions options, Lock gate, LinkPool links, BatchLimits limits, CommandWindow window, BatchSender sender) : IThreadPoolWorkItem
{
    private readonly TimeProvider _time = options.TimeProvider;
    private readonly TraceSender _traces = new(links, options.TimeProvider);
    private readonly LingerPolicy _policy = new(options.TimeProvider);
    private volatile ClientIdentity? _identity;
    private BatchBuilder? _builder;
    private ITimer? _linger;
    private bool _isOpen;
    private bool _isFlushScheduled;
    private bool _isLingering;

    /// <summary>The identity of the current session; null before the first session.</summary>
    public ClientIdentity? Identity => _identity;

    /// <summary>Whether the limits on the commands and on the bytes in flight allow another command, of any size.</summary>
    public bool HasCapacity => window.Room > 0 && sender.FreeBytes > (_builder?.Size ?? 0);

    /// <summary>Switches to a new session. Its first command opens it at the replicas, unless <see cref="OpenSession"/> has.</summary>
    public void SwitchTo(ClientIdentity identity)
    {
        _identity = identity;
        _builder = new BatchBuilder(identity);
        _isOpen = false;
        sender.Identity = identity;
    }

    public void OpenSession()
    {
        _isOpen = true;
        foreach (var link in links.Kept)
            link.Open(_identity!);
    }

    /// <summary>Adds a command to the current batch. <paramref name="owner"/> receives its outcome.</summary>
    /// <remarks>The state of an owner's task is the command's <see cref="Tracing.Parent"/>.</remarks>
    public void Append(ReadOnlyMemory<byte> command, object owner, long tag, int index)
    {
        if (!_isOpen)
            OpenSession();

        // Without a tree, a receipt would reveal the other commands of its batch.
        var isAlone = owner is ReceiptRequest && !links.Current.Configuration.Limits.Format.HasReceiptTrees;
        if (_builder is { Count: > 0 }
            && (isAlone || _builder.Count >= limits.MaxBatchCommands || _builder.SizeWith(command) > limits.MaxBatchBytes))
        {
            SealBatch();
        }

        var sequence = window.Add(owner, tag, index);
        _builder!.Add(sequence, command, wantsReceipt: owner is ReceiptRequest);
        if (owner is TaskCompletionSource<CommandResult> { Task.AsyncState: Activity parent })
            _traces.Add(sequence, parent.Context);
        if (isAlone)
            SealBatch();
    }

    /// <summary>Ends the current batch, and sends all new batches.</summary>
    public void Flush()
    {
        if (_builder is { Count: > 0 })
            SealBatch();
        sender.SendNew();
    }

    /// <summary>Sends the current batch when the <see cref="LingerPolicy"/> says so. Further commands do not restart its wait.</summary>
    public void FlushWhenDue()
    {
        sender.SendNew();
        if (_builder is not { Count: > 0 })
            return;
        var linger = HasCapacity ? _policy.LingerOf(_builder.Count, window.InFlight, sender.InFlight) : TimeSpan.Zero;
        if (linger > TimeSpan.Zero)
            Linger(linger);
        else if (window.IsAlone)
            Flush();
        else
            ScheduleFlush();
    }

    /// <summary>Flushes on the thread pool. Commands that arrive until then share the batch.</summary>
    public void ScheduleFlush()
    {
        if (_isFlushScheduled)
            return;
        _isFlushScheduled = true;
        options.Runtime.Queue(this);
    }

    /// <summary>Notes that some of <paramref name="inFlight"/> commands got their results.</summary>
    public void NoteAnswered(int inFlight) => _policy.NoteAnswered(inFlight, sender.MinLatency);

    /// <summary>Fails all commands in flight, including those of the current batch, and stops their retries.</summary>
    public void FailAll(ClientFailure failure, Deliveries deliveries)
    {
        if (_builder is { Count: > 0 })
            SealBatch();
        foreach (var batch in sender.TakeAll())
            window.Fail(batch, failure, isFinal: true, deliveries);
    }

    /// <summary>Runs the scheduled flush.</summary>
    public void Execute()
    {
        lock (gate)
        {
            _isFlushScheduled = false;
            Flush();
        }
    }

    private void Linger(TimeSpan linger)
    {
        if (_isLingering)
            return;
        _isLingering = true;
        _linger ??= _time.CreateTimer(_ => Execute(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _linger.Change(linger, Timeout.InfiniteTimeSpan);
    }

    private void SealBatch()
    {
        _traces.Flush();
        var batch = _builder!.Take(window.Oldest, _time.GetTimestamp());
        window.Attach(batch);
        sender.Add(batch);
        _policy.NoteSent();
        if (_isLingering)
            _linger!.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _isLingering = false;
    }
}
