using System.Runtime.InteropServices;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>
/// Passes submitted commands to the batcher in order. Commands wait here while a window is full or a session starts. Not thread-safe.
/// </summary>
internal sealed class AdmissionQueue(ClientOptions options, CommandWindow window, CommandBatcher batcher, TickTimer ticks)
{
    private readonly TimeProvider _time = options.TimeProvider;
    private readonly Queue<Submission> _waiting = new();

    /// <summary>Set while a session starts. All commands wait meanwhile.</summary>
    public bool IsPaused { get; set; }

    /// <summary>The failure of every further submission; null while submissions are accepted.</summary>
    public HotStuffClientException? ClosedBy { get; set; }

    private bool MayAppend => !IsPaused && _waiting.Count == 0;

    public void Add(ReadOnlyMemory<byte> command, TaskCompletionSource<CommandResult> completion)
    {
        if (MayAppend && batcher.HasCapacity)
            batcher.Append(command, completion, tag: 0, index: 0);
        else
            Enqueue(new(completion, new[] { command }, tag: 0, _time.GetTimestamp()) { Deadline = CommandDeadline.Of(command.Span) });
    }

    /// <summary>Returns the submission if some of its commands have to wait; otherwise null.</summary>
    public Submission? AddMany(ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag)
    {
        var admitted = 0;
        for (; MayAppend && admitted < commands.Length && batcher.HasCapacity; admitted++)
            batcher.Append(commands.Span[admitted], sink, tag, admitted);
        if (admitted == commands.Length)
            return null;

        var submission = new Submission(sink, commands, tag, _time.GetTimestamp()) { Admitted = admitted };
        Enqueue(submission);
        return submission;
    }

    /// <summary>Sends waiting commands until the window is full. They have waited already, so their batch does not linger.</summary>
    public void Admit()
    {
        var first = window.Next;
        while (!IsPaused && _waiting.TryPeek(out var submission))
        {
            var isCanceled = submission.Owner is TaskCompletionSource<CommandResult> { Task.IsCompleted: true };
            var isUnwanted = isCanceled || submission.IsAbandoned;
            while (!isUnwanted && submission.Admitted < submission.Commands.Length && batcher.HasCapacity)
            {
                batcher.Append(submission.Commands.Span[submission.Admitted], submission.Owner, submission.Tag, submission.Admitted);
                submission.Admitted++;
            }

            if (!isUnwanted && submission.Admitted < submission.Commands.Length)
                break;
            _waiting.Dequeue();
            submission.Done.TrySetResult();
        }

        if (window.Next != first)
            batcher.Flush();
    }

    /// <summary>
    /// Fails the commands of SubmitAsync that exceeded the overall timeout, or would miss their deadline at this latency. SubmitManyAsync
    /// waits until canceled.
    /// </summary>
    public void AbandonTimedOut(TimeSpan latency, Deliveries deliveries)
    {
        if (_waiting.Count > 0)
            ticks.TickSoon();
        foreach (var submission in _waiting)
        {
            var isOld = _time.GetElapsedTime(submission.CreatedAt) >= options.OverallTimeout
                || submission.Deadline?.IsTooCloseFor(latency) == true;
            if (isOld && submission.Owner is TaskCompletionSource<CommandResult>)
                submission.Abandon(ClientFailure.TimedOut, deliveries);
        }
    }

    /// <summary>Fails commands above a new epoch's limit. Once sent, they would end the session with unknown outcomes.</summary>
    public void AbandonOversized(int maxCommandBytes, Deliveries deliveries)
    {
        foreach (var submission in _waiting)
        {
            if (MemoryMarshal.ToEnumerable(submission.Commands[submission.Admitted..]).Any(command => command.Length > maxCommandBytes))
                submission.Abandon(ClientFailure.CommandTooLarge, deliveries);
        }
    }

    public void AbandonAll(ClientFailure failure, Deliveries deliveries)
    {
        foreach (var submission in _waiting)
            submission.Abandon(failure, deliveries);
        _waiting.Clear();
    }

    private void Enqueue(Submission submission)
    {
        _waiting.Enqueue(submission);
        ticks.TickSoon();
    }
}

/// <summary>The commands of one call, some of which wait in the <see cref="AdmissionQueue"/>.</summary>
internal sealed class Submission(object owner, ReadOnlyMemory<ReadOnlyMemory<byte>> commands, long tag, long createdAt)
{
    /// <summary>Recipient of the outcomes.</summary>
    public object Owner { get; } = owner;

    public ReadOnlyMemory<ReadOnlyMemory<byte>> Commands { get; } = commands;

    public long Tag { get; } = tag;

    public long CreatedAt { get; } = createdAt;

    public CommandDeadline? Deadline { get; init; }

    /// <summary>How many of the commands are in flight or completed.</summary>
    public int Admitted { get; set; }

    public bool IsAbandoned { get; private set; }

    /// <summary>Completes when all commands are in flight; fails if abandoned.</summary>
    public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Fails the commands that still wait.</summary>
    public void Abandon(ClientFailure failure, Deliveries deliveries)
    {
        if (IsAbandoned)
            return;

        IsAbandoned = true;
        for (var i = Admitted; i < Commands.Length; i++)
            deliveries.Add(Owner, new CommandOutcome(0, Tag, i, default, default, failure));
        var unsent = Failures.OfWaiting(failure);
        Done.TrySetException(Admitted == 0 ? unsent : Failures.AfterEarlierSend(unsent));
        // Marks the exception as observed: SubmitAsync does not await Done.
        _ = Done.Task.Exception;
    }
}
