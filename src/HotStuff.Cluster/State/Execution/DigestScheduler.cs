using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Computes state digests on the executor's thread. Any client can request this pass over the whole state, so passes get at most a quarter
/// of the time. One pass answers all waiting requests. A large state on disk has no digest.
/// </summary>
internal sealed class DigestScheduler(ExecutorSetup setup, Action<TimeSpan> callLater)
{
    // The pause after a pass, as a multiple of its duration.
    private const int PauseFactor = 3;

    private readonly List<(StatusInquiry Inquiry, IActorRef Asker)> _waiting = [];
    private TimeSpan _cost;
    private long _ended;
    private IReadOnlyList<StateMachine.ResponseShare>? _shares;
    private Height _sharesAt;

    /// <summary>Answers now, or schedules <see cref="Answer"/> for the end of the pause.</summary>
    public void Ask(StatusInquiry inquiry, IActorRef asker)
    {
        _waiting.Add((inquiry, asker));
        if (_waiting.Count > 1)
            return;
        var left = (_cost * PauseFactor) - setup.Time.GetElapsedTime(_ended);
        if (_cost == TimeSpan.Zero || left <= TimeSpan.Zero)
            Answer();
        else
            callLater(left);
    }

    public void Answer()
    {
        var started = setup.Time.GetTimestamp();
        var digest = setup.Backend.Digest();
        _ended = setup.Time.GetTimestamp();
        _cost = setup.Time.GetElapsedTime(started, _ended);
        foreach (var (inquiry, asker) in _waiting)
            asker.Tell(Complete(inquiry, digest));
        _waiting.Clear();
    }

    /// <summary>Adds the executor's counters to an inquiry.</summary>
    public StatusInquiry Complete(StatusInquiry inquiry, Digest? digest) => inquiry with
    {
        Executed = setup.State.Height,
        CommandsExecuted = setup.State.CommandsExecuted,
        DuplicatesSuppressed = setup.State.DuplicatesSuppressed,
        Digest = digest,
        Storage = setup.State.Inspector.Usage(),
        Responses = ResponseShares(),
    };

    // Any client can ask for the status, and the shares may have to be read from disk.
    private IReadOnlyList<StateMachine.ResponseShare> ResponseShares()
    {
        if (_shares is null || _sharesAt != setup.State.Height)
            (_shares, _sharesAt) = (setup.State.Inspector.Machine.ResponseShares(setup.State.Limits), setup.State.Height);
        return _shares;
    }
}
