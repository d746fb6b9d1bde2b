namespace HotStuff.Consensus;

/// <summary>
/// Limits what a pending change may cost. Validators that cannot run its epoch withhold their votes, so each view that proposes it may
/// time out (docs/internals/recovery-and-epochs.md, "A change without a quorum").
/// </summary>
internal sealed class ChangeTrial(ProtocolSetup setup, SafetyRules safety, Pacemaker pacemaker, BlockTree tree, Mempool mempool)
{
    private const int FailuresInTurn = 4;
    private const int ViewsForCommands = 16;

    private static readonly TimeSpan MinPatience = TimeSpan.FromSeconds(25);

    // After a longer gap between two events, the process may have been frozen.
    private static readonly TimeSpan MaxStep = TimeSpan.FromSeconds(3);

    // The timeouts before which the change had its turn, and the time that they took.
    private (int Count, TimeSpan Time) _failures;

    // Since the last timeout: when the change first had its turn, and for how long it has had it.
    private (TimeSpan? Start, TimeSpan Length) _turn;

    private (long Timeouts, TimeSpan At, bool HadTurn) _last;

    // It outlasts the change, so that a series of changes cannot keep commands out.
    private View _commandsUntil;

    /// <summary>Whether leaders propose the waiting commands instead of the change.</summary>
    public bool YieldsToCommands =>
        pacemaker.View < _commandsUntil && (!mempool.IsEmpty || tree.AwaitsCommit(safety.HighQc.Block, pacemaker.View));

    private TimeSpan MaxTimeout => setup.Options.Pacemaker.MaxTimeout;

    // The time in which the timeout backs off to about its maximum.
    private TimeSpan Patience => 2.5 * MaxTimeout > MinPatience ? 2.5 * MaxTimeout : MinPatience;

    // A change in the certified branch has found its quorum.
    private bool SeeksVotes => !YieldsToCommands && !tree.IsClosed(tree.Find(safety.HighQc.Block) ?? tree.Root);

    public void Begin() => (_failures, _turn, _last) = (default, default, (pacemaker.Timeouts, default, false));

    /// <summary>Takes note of the last event. Returns whether the change has failed.</summary>
    public bool Update(TimeSpan now, bool isQuorumConnected)
    {
        if (_last.HadTurn)
            _turn = (_turn.Start ?? _last.At, _turn.Length + Min(now - _last.At, MaxStep));
        if (_last.Timeouts != pacemaker.Timeouts)
        {
            if (_turn.Start is { } start && CountFailure(Min(now - start, MaxTimeout)))
                return true;
            _turn = default;
        }

        _last = (pacemaker.Timeouts, now, isQuorumConnected && SeeksVotes);
        // If at most f replicas hold the change, they cannot even end a view.
        return _turn.Length > Patience;
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>Faulty leaders explain up to 2f timeouts in a row, and a slow network explains more until the timeout has grown.</summary>
    private bool CountFailure(TimeSpan time)
    {
        _failures = (_failures.Count + 1, _failures.Time + time);
        var isLast = _failures.Count >= (_failures.Time >= Patience ? 2 : 8) * Math.Max(2, setup.Committee.OneHonest);
        if (isLast || _failures.Count % FailuresInTurn == 0)
            _commandsUntil = pacemaker.View.Plus(ViewsForCommands);
        return isLast;
    }
}
