using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>
/// View change of the one-round protocol (<c>fast</c>). A block may be committed without a known QC, so each replica reports its last vote
/// in a status, and the new leader extends the block that these statuses choose (<see cref="StatusCertificate"/>).
/// </summary>
/// <remarks>Under other protocols it needs no statuses, rejects no block and shortens no timeout.</remarks>
internal sealed class OneRoundViewChange(
    Committee committee,
    ReplicaId self,
    IProtocolRules rules,
    ILeaderElection leaders,
    SafetyRules safety,
    Pacemaker pacemaker,
    BlockTree tree,
    BlockClock clock,
    Outbox outbox,
    IReadOnlyList<Block> ancestors)
{
    // Committed blocks without their own QC, loaded at start for forwarding.
    private readonly IReadOnlyList<Block> _committedAncestors = ancestors;

    // Each replica's latest status.
    private readonly Dictionary<ReplicaId, ViewStatus> _statuses = [];

    // Last block forwarded by each peer.
    private readonly Dictionary<ReplicaId, BlockId> _forwardedBlocks = [];

    private readonly FailedLeaders _failedLeaders = new() { MostFaulty = committee.MaxFaulty };

    public bool NeedsStatuses =>
        rules.CommitsInOneRound && safety.HighTc?.View.Next == pacemaker.View && rules.ViewOpenedBy(safety.HighQc) != pacemaker.View;

    /// <summary>Blocks that a proposal may have to extend. One per replica, so a Byzantine replica evicts only its own.</summary>
    public IEnumerable<BlockId> ExtendableBlocks =>
        safety.Record.LastVoted is { } last ? _forwardedBlocks.Values.Append(last.Block) : _forwardedBlocks.Values;

    public void NoteForwarded(ReplicaId sender, Block block) => _forwardedBlocks[sender] = block.Id;

    public void NoteEntered(View view, EntryReason reason)
    {
        if (reason == EntryReason.TimeoutCertificate)
            _failedLeaders.Add(leaders.LeaderAfterTimeout(view.Previous));
        else if (reason == EntryReason.QuorumCertificate)
            _failedLeaders.Remove(leaders.LeaderAfterTimeout(view.Previous));
    }

    public TimeSpan TimeoutOf(ReplicaId leader) =>
        rules.CommitsInOneRound
            ? _failedLeaders.TimeoutOf(leader, pacemaker.View.Number / committee.Size, pacemaker.Timeout)
            : pacemaker.Timeout;

    public void SendStatus(ReplicaId leader)
    {
        var before = safety.Record;
        if (safety.SignStatus(pacemaker.View) is not { } status)
            return;
        if (safety.Record != before)
            outbox.Persist();
        if (leader == self)
        {
            outbox.Echo(status);
            return;
        }

        // The leader needs the block to extend it.
        if (status.Signed.Last is { } last && tree.Find(last.Block) is { } block)
            SendUncertified(leader, block, last);
        outbox.Add(new Effect.Send(leader, status));
    }

    public void Collect(ViewStatus status)
    {
        if (!_statuses.TryGetValue(status.From, out var earlier) || status.View > earlier.View)
            _statuses[status.From] = status;
    }

    public QuorumCertificate? JustifyByStatuses(int tolerances)
    {
        var view = pacemaker.View;
        var statuses = ImmutableArray.CreateBuilder<SignedStatus>(_statuses.Count);
        foreach (var status in _statuses.Values.Where(status => status.View == view).OrderBy(status => status.From))
        {
            if (status.Signed.Last is not { } last || IsKnown(last, tolerances))
                statuses.Add(status.Signed);
        }

        if (StatusCertificate.Choose(statuses, committee, leaders) is not { } choices)
            return null;
        var parent = choices.Count == 0 ? tree.Find(safety.Lock.Block) : tree.Find(choices[0].Block);
        return parent is null ? null : new StatusCertificate(view, statuses.DrainToImmutable()).Justify(parent);
    }

    /// <summary>Whether a block provably extends every possibly committed block.</summary>
    public bool IsJustified(Block block) =>
        !rules.CommitsInOneRound
        || rules.ViewOpenedBy(block.Justify) == block.View
        || (StatusCertificate.TryRead(block.Justify) is { } statuses
            && statuses.View == block.View
            && statuses.Allows(block.Justify.Statement, committee, leaders));

    /// <summary>Forwards a parent chosen by statuses to all peers.</summary>
    public void ForwardParent(QuorumCertificate justify, Block parent)
    {
        if (SignedIn(justify, parent) is not { } uncertified)
            return;
        foreach (var peer in committee.Validators.Where(peer => peer != self))
            SendUncertified(peer, parent, uncertified);
    }

    /// <summary>Forwards a block and its uncertified ancestors, oldest first.</summary>
    private void SendUncertified(ReplicaId to, Block tip, VotedBlock voted)
    {
        var path = new Stack<Proposal>();
        var (block, signed) = (tip, voted);
        while (block is not null && block.View > safety.HighQc.View)
        {
            path.Push(new Proposal(block, null, signed.Signature));
            var parent = tree.ParentOf(block) ?? _committedAncestors.FirstOrDefault(ancestor => ancestor.Id == block.Parent);
            if (parent is null || SignedIn(block.Justify, parent) is not { } next)
                break;
            (block, signed) = (parent, next);
        }

        foreach (var proposal in path)
            outbox.Add(new Effect.Send(to, new ForwardedProposal(self, proposal)));
    }

    /// <summary>
    /// The entry of the justify's statuses that names the parent, with its proposer's signature; null if the justify is an ordinary QC.
    /// </summary>
    private static VotedBlock? SignedIn(QuorumCertificate justify, Block parent) =>
        StatusCertificate.TryRead(justify)?.Statuses.Select(status => status.Last)
            .FirstOrDefault(last => last?.Block == parent.Id && last.View == parent.View);

    /// <summary>
    /// Whether this replica has the block that a status names. A Byzantine replica may name a block that nobody has, or one dated in the
    /// future. A missing block counts as known if its view is not above the last committed block's, since it no longer matters.
    /// </summary>
    private bool IsKnown(VotedBlock voted, int tolerances)
    {
        if (leaders.LeaderAfterTimeout(voted.View) != voted.Proposer)
            return false;
        if (tree.Find(voted.Block) is not { } block)
            return voted.View <= tree.Root.View;
        return block.View == voted.View
            && (block.View <= safety.HighQc.View || block.View <= tree.Root.View || HasUsableTime(block, tolerances));
    }

    // An old block may have been committed before an outage, so only the leader's first attempt may leave it out.
    private bool HasUsableTime(Block block, int tolerances) =>
        !clock.IsFromTheFuture(block, tolerances) && (tolerances > 1 || !clock.IsFromThePast(block));
}
