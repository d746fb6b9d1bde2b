using Akka.Actor;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>
/// Polls the <see cref="HangWatch"/>, and passes status inquiries to the executor. While the executor is late, this actor answers in its
/// place, so inquiries neither wait nor pile up.
/// </summary>
internal sealed class ExecutorWatchActor(IActorRef executor, ExecutorSetup setup, HangWatch hangs) : UntypedActor
{
    private static readonly TimeSpan MaxWait = 2 * HangDetector.Interval;

    // The executor answers in order: first the inquiries that are late, then these.
    private readonly Queue<(StatusInquiry Inquiry, IActorRef Asker, TimeSpan Since)> _waiting = new();
    private int _late;
    private TimeSpan _lateSince;
    private TimeSpan _now;

    // Null until the executor has restored its state.
    private StatusInquiry? _lastAnswer;
    private ITimer? _polls;

    protected override void PreStart()
    {
        var (self, poll) = (Self, new Poll());
        _polls = setup.Time.CreateTimer(_ => self.Tell(poll, ActorRefs.NoSender), null, HangDetector.Interval, Timeout.InfiniteTimeSpan);
        Ask(new StatusInquiry(this, 0, WithDigest: false), ActorRefs.Nobody);
    }

    protected override void PostStop() => _polls?.Dispose();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Poll:
                OnPoll();
                break;
            case StatusInquiry answer when executor.Equals(Sender):
                OnAnswer(answer);
                break;
            case StatusInquiry inquiry when inquiry.AwaitsStart || (inquiry.WithDigest && hangs.Hung is null):
                executor.Forward(inquiry);
                break;
            case StatusInquiry inquiry when _late > 0 || hangs.Hung is not null:
                Sender.Tell(Complete(inquiry));
                break;
            case StatusInquiry inquiry:
                Ask(inquiry, Sender);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Ask(StatusInquiry inquiry, IActorRef asker)
    {
        _waiting.Enqueue((inquiry, asker, _now));
        executor.Tell(inquiry, Self);
    }

    private void OnAnswer(StatusInquiry answer)
    {
        _lastAnswer = answer with { Asker = this };
        if (_late > 0)
            _late--;
        else
            _waiting.Dequeue().Asker.Tell(answer);
    }

    private void OnPoll()
    {
        _now += HangDetector.Interval;
        hangs.Poll();
        // A starting node has no height to report, which is worth a longer wait.
        var maxWait = _lastAnswer is null ? HangDetector.Threshold - MaxWait : MaxWait;
        if (_waiting.TryPeek(out var oldest) && _now - oldest.Since >= maxWait)
        {
            (_late, _lateSince) = (_waiting.Count, oldest.Since);
            while (_waiting.TryDequeue(out var next))
                next.Asker.Tell(Complete(next.Inquiry));
        }

        // Periodic polls could queue up, and then count one moment several times.
        _polls!.Change(HangDetector.Interval, Timeout.InfiniteTimeSpan);
    }

    private StatusInquiry Complete(StatusInquiry inquiry) => inquiry with
    {
        Executed = setup.Height.Value,
        CommandsExecuted = setup.State.CommandsExecuted,
        DuplicatesSuppressed = setup.State.DuplicatesSuppressed,
        Storage = _lastAnswer?.Storage,
        Responses = _lastAnswer?.Responses,
        Busy = new BusyExecutor(hangs.Hung is null ? _now - _lateSince : hangs.Duration, hangs.Hung, IsStarting: _lastAnswer is null),
    };

    private sealed record Poll;
}
