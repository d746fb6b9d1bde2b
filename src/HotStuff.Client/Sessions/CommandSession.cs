using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>Numbers, batches, sends and resends a client's commands, and decides their outcomes.</summary>
/// <remarks>One lock guards all state. It is taken once per batch, and never held while application code runs.</remarks>
internal sealed partial class CommandSession : IThreadPoolWorkItem, IDisposable
{
    private readonly Lock _lock = new();
    private readonly Lock _delivering = new();
    private readonly ClientOptions _options;
    private readonly ChainHeights _heights;
    private readonly LinkPool _links;
    private readonly QuerySender _queries;
    private readonly TimeProvider _time;
    private readonly CommandWindow _window;
    private readonly Queue<Submission> _waiting = new();
    private readonly SegmentSender _segments;
    private volatile int _maxCommandBytes;
    private int _maxBatchCommands;
    private int _maxBatchBytes;
    private volatile ClientIdentity? _identity;
    private SegmentBuilder? _builder;
    private bool _isFlushScheduled;
    private HotStuffClientException? _ended;
    private long _repliesCounted;
    private long _repliesNotNeeded;
    private long _badSignatures;
    private long _rejections;

    /// <summary>Submissions require <see cref="Begin"/> first.</summary>
    public CommandSession(ClientOptions options, LinkPool links, ChainHeights heights, QuerySender queries)
    {
        _options = options;
        _heights = heights;
        _links = links;
        _queries = queries;
        _time = options.TimeProvider;
        _segments = new SegmentSender(options, links);
        _window = new CommandWindow(options.MaxOutstanding, Committee.OneHonest)
        {
            MaxSpan = links.Current.Configuration.Limits.ClientWindow,
            Replicas = Committee.Size,
            Decided = _segments.Answered,
        };
        _maxCommandBytes = links.Current.Configuration.Limits.MaxCommandBytes;
        _maxBatchCommands = options.MaxBatchCommands;
        _maxBatchBytes = options.MaxBatchBytes;
    }

    private bool MayAppend => !_isBeginning && _waiting.Count == 0;

    private Committee Committee => _links.Current.Committee;

    private ChainFormat Format => _options.Genesis.Limits.Format;

    public ClientId Client => _identity?.Client ?? default;

    /// <summary>The reported height of the latest completed command.</summary>
    public Height Executed
    {
        get
        {
            lock (_lock)
                return _window.Executed;
        }
    }

    public ClientStatistics Statistics()
    {
        lock (_lock)
        {
            return new ClientStatistics(
                _links.Up, _segments.Sent, _segments.Resends, _repliesCounted, _repliesNotNeeded, _badSignatures,
                _window.Disagreements, _rejections, _links.Malformed);
        }
    }

    public ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation) =>
        SubmitAsync(command, new TaskCompletionSource<CommandResult>(TaskCreationOptions.RunContinuationsAsynchronously), cancellation);

    public ValueTask<CommandResult> SubmitAsync(
        ReadOnlyMemory<byte> command, TaskCompletionSource<CommandResult> completion, CancellationToken cancellation)
    {
        if (command.Length > _maxCommandBytes)
            return ValueTask.FromException<CommandResult>(Failures.TooLarge(command.Length, _maxCommandBytes));
        if (cancellation.IsCancellationRequested)
            return ValueTask.FromCanceled<CommandResult>(cancellation);

        lock (_lock)
        {
            if (_ended is not null)
                return ValueTask.FromException<CommandResult>(_ended);
            RenewAfterIdle();
            if (MayAppend && _window.Room > 0)
                Append(command, completion, tag: 0, index: 0);
            else
                _waiting.Enqueue(new Submission(completion, new[] { command }, tag: 0, _time.GetTimestamp()));
            // A single command is sent at once; concurrent commands are batched.
            if (_window.IsAlone)
                Flush();
            else
                ScheduleFlush();
        }

        return cancellation.CanBeCanceled ? new(WaitAsync(completion, cancellation)) : new(completion.Task);
    }

    public ValueTask SubmitManyAsync(
        ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(sink);
        foreach (var command in commands.Span)
        {
            if (command.Length > _maxCommandBytes)
                return ValueTask.FromException(Failures.TooLarge(command.Length, _maxCommandBytes));
        }

        if (cancellation.IsCancellationRequested)
            return ValueTask.FromCanceled(cancellation);

        Submission? waiting = null;
        lock (_lock)
        {
            if (_ended is not null)
                return ValueTask.FromException(_ended);
            RenewAfterIdle();
            var admitted = MayAppend ? Math.Min(_window.Room, commands.Length) : 0;
            for (var i = 0; i < admitted; i++)
                Append(commands.Span[i], sink, tag, i);
            if (admitted < commands.Length)
                _waiting.Enqueue(waiting = new Submission(sink, commands, tag, _time.GetTimestamp()) { Admitted = admitted });
            Flush();
        }

        return waiting is null ? ValueTask.CompletedTask : new(WaitAsync(waiting, cancellation));
    }

    public void LinkDown(ReplicaLink link)
    {
        lock (_lock)
            _segments.Reroute(link);
    }

    /// <summary>Handles timeouts and resends.</summary>
    public void Tick()
    {
        var deliveries = new Deliveries();
        lock (_lock)
        {
            foreach (var segment in _segments.TakeTimedOut())
            {
                var failure = segment.WasOverloaded ? ClientFailure.Overloaded : ClientFailure.TimedOut;
                _window.Fail(segment, failure, isFinal: false, deliveries);
            }

            // Only SubmitAsync times out here. SubmitManyAsync waits until canceled.
            foreach (var submission in _waiting)
            {
                var isOld = _time.GetElapsedTime(submission.CreatedAt) >= _options.OverallTimeout;
                if (isOld && submission.Owner is TaskCompletionSource<CommandResult>)
                    Abandon(submission, ClientFailure.TimedOut, deliveries);
            }

            Admit();
            Flush();
            _segments.SendDue();
        }

        deliveries.Flush(_delivering);
    }

    /// <summary>Fails all current and future commands.</summary>
    public void End()
    {
        var deliveries = new Deliveries();
        lock (_lock)
        {
            _ended = new HotStuffClientException(ClientFailure.Closed, "the client was disposed");
            Flush();
            foreach (var segment in _segments.TakeAll())
                _window.Fail(segment, ClientFailure.Closed, isFinal: true, deliveries);
            foreach (var submission in _waiting)
                Abandon(submission, ClientFailure.Closed, deliveries);
            _waiting.Clear();
        }

        deliveries.Flush(_delivering);
    }

    /// <summary>Wipes the session key. The session and its links must have ended.</summary>
    public void Dispose() => _identity?.Dispose();

    void IThreadPoolWorkItem.Execute()
    {
        lock (_lock)
        {
            _isFlushScheduled = false;
            Flush();
        }
    }

    private static async Task<CommandResult> WaitAsync(TaskCompletionSource<CommandResult> completion, CancellationToken cancellation)
    {
        await using var registration = cancellation.UnsafeRegister(
            static (state, token) => ((TaskCompletionSource<CommandResult>)state!).TrySetCanceled(token), completion);
        return await completion.Task;
    }

    private async Task WaitAsync(Submission submission, CancellationToken cancellation)
    {
        await using var registration = cancellation.UnsafeRegister(_ => Cancel(submission, cancellation), null);
        await submission.Done.Task;
    }

    private void Cancel(Submission submission, CancellationToken cancellation)
    {
        var deliveries = new Deliveries();
        lock (_lock)
        {
            if (submission.Done.TrySetCanceled(cancellation))
                Abandon(submission, ClientFailure.Canceled, deliveries);
        }

        deliveries.Flush(_delivering);
    }

    // Everything below runs under the lock.
    private static void Abandon(Submission submission, ClientFailure failure, Deliveries deliveries)
    {
        if (submission.IsAbandoned)
            return;

        submission.IsAbandoned = true;
        for (var i = submission.Admitted; i < submission.Commands.Length; i++)
            deliveries.Add(submission.Owner, new CommandOutcome(0, submission.Tag, i, default, default, failure));
        var unsent = Failures.OfWaiting(failure);
        submission.Done.TrySetException(submission.Admitted == 0 ? unsent : Failures.AfterEarlierSend(unsent));
        _ = submission.Done.Task.Exception;
    }

    private void Append(ReadOnlyMemory<byte> command, object owner, long tag, int index)
    {
        if (!_isOpen)
            Open();

        // A command with a receipt is sent alone, so that the receipt reveals no other command.
        var receipt = owner as ReceiptRequest;
        if (_builder is { Count: > 0 }
            && (receipt is not null || _builder.Count >= _maxBatchCommands || _builder.SizeWith(command) > _maxBatchBytes))
        {
            SealBatch();
        }

        _builder!.Add(_window.Add(owner, tag, index), command);
        if (receipt is not null)
            SealBatch(receipt);
    }

    private void SealBatch(ReceiptRequest? receipt = null)
    {
        var segment = _builder!.Take(_time.GetTimestamp());
        segment.Receipt = receipt;
        _window.Attach(segment);
        _segments.Add(segment);
    }

    private void Admit()
    {
        while (!_isBeginning && _waiting.TryPeek(out var submission))
        {
            var isCanceled = submission.Owner is TaskCompletionSource<CommandResult> { Task.IsCompleted: true };
            var isUnwanted = isCanceled || submission.IsAbandoned;
            while (!isUnwanted && submission.Admitted < submission.Commands.Length && _window.Room > 0)
            {
                Append(submission.Commands.Span[submission.Admitted], submission.Owner, submission.Tag, submission.Admitted);
                submission.Admitted++;
            }

            if (!isUnwanted && submission.Admitted < submission.Commands.Length)
                return;
            _waiting.Dequeue();
            submission.Done.TrySetResult();
        }
    }

    private void ScheduleFlush()
    {
        if (_isFlushScheduled)
            return;
        _isFlushScheduled = true;
        _options.Runtime.Queue(this);
    }

    private void Flush()
    {
        if (_builder is { Count: > 0 })
            SealBatch();
        _segments.SendNew();
    }
}

/// <summary>Commands that wait for capacity in the window.</summary>
internal sealed class Submission(object owner, ReadOnlyMemory<ReadOnlyMemory<byte>> commands, long tag, long createdAt)
{
    /// <summary>Recipient of the outcomes.</summary>
    public object Owner { get; } = owner;

    public ReadOnlyMemory<ReadOnlyMemory<byte>> Commands { get; } = commands;

    public long Tag { get; } = tag;

    public long CreatedAt { get; } = createdAt;

    public int Admitted { get; set; }

    public bool IsAbandoned { get; set; }

    /// <summary>Completes when all commands are in flight; fails if abandoned.</summary>
    public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
