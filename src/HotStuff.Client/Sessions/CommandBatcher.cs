using System.Diagnostics;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>Numbers the commands of the current session, packs them into signed batches, and passes those to the sender.</summary>
/// <remarks>Callers hold <paramref name="gate"/>, the lock of <see cref="CommandPipeline"/>, except to read the identity.</remarks>
internal sealed class CommandBatcher(
    ClientOptions options, Lock gate, LinkPool links, BatchLimits limits, CommandWindow window, SegmentSender sender) : IThreadPoolWorkItem
{
    /// <summary>With more commands in flight, further ones are likely to arrive during the linger.</summary>
    public const int MaxWithoutLinger = 8;

    /// <summary>How long a busy client's batch waits for more commands. Every replica verifies one signature per batch.</summary>
    public static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(1);

    private readonly TimeProvider _time = options.TimeProvider;
    private readonly TraceSender _traces = new(links, options.TimeProvider);
    private volatile ClientIdentity? _identity;
    private SegmentBuilder? _builder;
    private ITimer? _linger;
    private bool _isOpen;
    private bool _isFlushScheduled;

    /// <summary>The identity of the current session; null before the first session.</summary>
    public ClientIdentity? Identity => _identity;

    /// <summary>Switches to a new session. Its first command opens it at the replicas, unless <see cref="OpenSession"/> has.</summary>
    public void SwitchTo(ClientIdentity identity)
    {
        _identity = identity;
        _builder = new SegmentBuilder(identity);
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
            _traces.Send(sequence, parent.Context);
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

    /// <summary>Flushes on the thread pool, or after the linger. Commands that arrive until then share the batch.</summary>
    public void ScheduleFlush()
    {
        if (_isFlushScheduled)
            return;
        _isFlushScheduled = true;
        if (window.Next - window.Oldest <= MaxWithoutLinger)
        {
            options.Runtime.Queue(this);
            return;
        }

        _linger ??= _time.CreateTimer(_ => Execute(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _linger.Change(Linger, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Fails all commands in flight, including those of the current batch, and stops their retries.</summary>
    public void FailAll(ClientFailure failure, Deliveries deliveries)
    {
        if (_builder is { Count: > 0 })
            SealBatch();
        foreach (var segment in sender.TakeAll())
            window.Fail(segment, failure, isFinal: true, deliveries);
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

    private void SealBatch()
    {
        var segment = _builder!.Take(_time.GetTimestamp());
        window.Attach(segment);
        sender.Add(segment);
    }
}
