using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>Decides whether a leader proposes now, or waits: for work, for more commands, or for a higher QC.</summary>
internal sealed class LeaderWait(
    ProtocolSetup setup, Pacemaker pacemaker, BlockTree tree, Leadership leadership, CommandPool pool, VoteExchange votes, Outbox outbox)
{
    // Last view in which this replica went idle as leader and announced its QC.
    private View _idleAnnouncedView;

    // Views in which the Delta timer last started and expired.
    private View _deltaStartedView;
    private View _deltaExpiredView;

    public BlockBatching Batching { get; } = new(setup.Options, tree, outbox);

    private bool HasWaitedDelta => _deltaExpiredView == pacemaker.View;

    /// <summary>
    /// Commands are never held after a timeout, at the end of an epoch, or while others wait for their lanes. The one-round protocol never
    /// holds them, because the wait could exceed the shortened timeout of a leader that has failed before.
    /// </summary>
    public bool HoldsBack(ImmutableArray<CommandBatch> ready, QuorumCertificate justify, Block parent) =>
        setup.Rules.ViewOpenedBy(justify) == pacemaker.View && !leadership.IsTakeover && !pool.Change.IsPending && !pool.AwaitsLanes
        && !setup.Rules.CommitsInOneRound && Batching.Holds(pacemaker.View, parent, ready);

    /// <summary>
    /// Whether the leader stays idle, because the last block or its QC shows that all commands are committed. If only the QC shows it, the
    /// leader announces the QC, which saves the view that an empty block would take.
    /// </summary>
    public bool StayIdleOrAnnounce(QuorumCertificate justify, Block parent)
    {
        if (pool.AwaitsLanes)
            return tree.IsSettled(parent) && PausesForLanes();
        if (tree.IsSettled(parent))
            return true;
        var view = pacemaker.View;
        if (setup.Rules.ViewOpenedBy(justify) != view
            || !tree.IsSettled(parent, setup.Rules.CommitAfter(justify, tree)?.Height ?? Height.Genesis))
        {
            return false;
        }

        // In the one-round protocol the peers form the QC themselves unless votes were lost, so announce it only after a delay.
        if (_idleAnnouncedView != view && setup.Rules.CommitsInOneRound)
            outbox.StartTimer(TimerKind.Certificate, pacemaker.CertificateTimeout);
        else if (_idleAnnouncedView != view)
            outbox.Add(new Effect.Broadcast(new NextView(setup.Self, justify, null)));
        _idleAnnouncedView = view;
        return true;
    }

    /// <summary>After a timeout, waits for a QC on which a single honest replica may be locked (HotStuff-2), or that may form.</summary>
    public bool WaitsForHigherQc(QuorumCertificate justify) =>
        setup.Rules.ViewOpenedBy(justify) != pacemaker.View && (setup.Rules.WaitsAfterTimeout || MayBeCertified(pacemaker.View.Previous))
        && WaitsDelta();

    /// <summary>Waits Delta once in a view; false when that wait is over.</summary>
    public bool WaitsDelta()
    {
        if (HasWaitedDelta)
            return false;
        StartDelta();
        return true;
    }

    public void StartDelta()
    {
        if (_deltaStartedView == pacemaker.View)
            return;
        _deltaStartedView = pacemaker.View;
        outbox.StartTimer(TimerKind.Delta, setup.Options.Pacemaker.Delta);
    }

    public void NoteDeltaExpired() => _deltaExpiredView = pacemaker.View;

    /// <summary>
    /// Whether the view has at least n-2f votes for one block, so the missing ones may still arrive in complaints. Byzantine replicas can
    /// omit their votes from their complaints, so a TC can form before the QC. Waiting for the remaining complaints saves the block, and
    /// keeps its proposer from being excluded.
    /// </summary>
    private bool MayBeCertified(View view) =>
        setup.Leaders.AllowsTakeover && votes.LargestIn(view) >= setup.Committee.Quorum - setup.Committee.MaxFaulty;

    /// <summary>
    /// The votes for an empty block bring new watermarks. After many empty blocks in a row, each further one waits for Delta, to save CPU
    /// time.
    /// </summary>
    private bool PausesForLanes() => pool.Lanes is { IsSpinning: true } && WaitsDelta();
}
