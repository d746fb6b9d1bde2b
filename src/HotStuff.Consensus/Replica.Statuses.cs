using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <content>
/// View change of the one-round protocol. A block may be committed without a known QC, so the new leader extends the last votes
/// (<see cref="StatusCertificate"/>).
/// </content>
public sealed partial class Replica
{
    // Each replica's latest status.
    private readonly Dictionary<ReplicaId, ViewStatus> _statuses = [];

    // Committed blocks without their own QC, loaded at start for forwarding.
    private readonly IReadOnlyList<Block> _ancestors;

    // Last block forwarded by each peer.
    private readonly Dictionary<ReplicaId, BlockId> _forwardedBlocks = [];

    private readonly FailedLeaders _failedLeaders = new();

    private bool NeedsStatuses =>
        _rules.CommitsInOneRound && _safety.HighTc?.View.Next == _pacemaker.View && _rules.ViewOpenedBy(_safety.HighQc) != _pacemaker.View;

    private void SendStatus()
    {
        if (!NeedsStatuses || !IsValidator || _recovery.IsRunning)
            return;
        var before = _safety.Record;
        if (_safety.SignStatus(_pacemaker.View) is not { } status)
            return;
        if (_safety.Record != before)
            _outbox.Persist();
        if (Leader == _self)
        {
            _outbox.Echo(status);
            return;
        }

        // The leader needs the block to extend it.
        if (status.Signed.Last is { } last && _tree.Find(last.Block) is { } block)
            SendUncertified(Leader, block, last);
        _outbox.Add(new Effect.Send(Leader, status));
    }

    /// <summary>Forwards a block and its uncertified ancestors, oldest first.</summary>
    private void SendUncertified(ReplicaId to, Block tip, VotedBlock voted)
    {
        var path = new Stack<Proposal>();
        var (block, signed) = (tip, voted);
        while (block is not null && block.View > _safety.HighQc.View)
        {
            path.Push(new Proposal(block, null, signed.Signature));
            var parent = _tree.ParentOf(block) ?? _ancestors.FirstOrDefault(ancestor => ancestor.Id == block.Parent);
            if (parent is null || SignedIn(block.Justify, parent) is not { } next)
                break;
            (block, signed) = (parent, next);
        }

        foreach (var proposal in path)
            _outbox.Add(new Effect.Send(to, new ForwardedProposal(_self, proposal)));
    }

    /// <summary>The parent's proposal signature; null for an ordinary QC.</summary>
    private static VotedBlock? SignedIn(QuorumCertificate justify, Block parent) =>
        StatusCertificate.TryRead(justify)?.Statuses.Select(status => status.Last)
            .FirstOrDefault(last => last?.Block == parent.Id && last.View == parent.View);

    private void OnStatus(ViewStatus status)
    {
        _recovery.Held.Note(status.Complaint);
        Observe(status.EntryCertificate);
        Collect(status);
    }

    private void Collect(ViewStatus status)
    {
        if (!_statuses.TryGetValue(status.From, out var earlier) || status.View > earlier.View)
            _statuses[status.From] = status;
    }

    /// <summary>The justify after a timeout; null while statuses or their blocks are missing.</summary>
    private QuorumCertificate? ChooseByStatuses(View view)
    {
        if (JustifyByStatuses(tolerances: 1) is { } choice)
            return choice;
        if (JustifyByStatuses(tolerances: 2) is not { } late)
            return null;
        // Perhaps only Byzantine replicas name this future-dated block. Wait for more statuses.
        if (_deltaExpiredView == view)
            return late;
        WaitDelta();
        return null;
    }

    private QuorumCertificate? JustifyByStatuses(int tolerances)
    {
        var view = _pacemaker.View;
        var statuses = ImmutableArray.CreateBuilder<SignedStatus>(_statuses.Count);
        foreach (var status in _statuses.Values.Where(status => status.View == view).OrderBy(status => status.From))
        {
            if (status.Signed.Last is not { } last || IsKnown(last, tolerances))
                statuses.Add(status.Signed);
        }

        if (StatusCertificate.Choose(statuses, _committee, _leaders) is not { } choices)
            return null;
        var chosen = choices.Count == 0 ? View.Genesis : choices[0].View;
        if (_salvage.Covers(view) && (chosen <= _salvage.Decision!.From.View || chosen <= _salvage.HighestCertified?.View))
            return _salvage.FallbackJustify;
        var parent = choices.Count == 0 ? _tree.Find(_safety.Lock.Block) : _tree.Find(choices[0].Block);
        return parent is null ? null : new StatusCertificate(view, statuses.DrainToImmutable()).Justify(parent);
    }

    /// <summary>
    /// Whether a status matches a local block. Byzantine replicas may name unavailable or future-dated ones. Views up to the last commit no
    /// longer matter.
    /// </summary>
    private bool IsKnown(VotedBlock voted, int tolerances)
    {
        if (_leaders.LeaderAfterTimeout(voted.View) != voted.Proposer)
            return false;
        if (_tree.Find(voted.Block) is not { } block)
            return voted.View <= _tree.Root.View;
        return block.View == voted.View
            && (block.View <= _safety.HighQc.View || block.View <= _tree.Root.View || !_clock.IsFromTheFuture(block, tolerances));
    }

    /// <summary>Whether a block provably extends every possibly committed block.</summary>
    private bool IsJustified(Block block) =>
        !_rules.CommitsInOneRound
        || _rules.ViewOpenedBy(block.Justify) == block.View
        || _salvage.BypassesStatuses(block)
        || (StatusCertificate.TryRead(block.Justify) is { } statuses
            && statuses.View == block.View
            && statuses.Allows(block.Justify.Statement, _committee, _leaders));

    /// <summary>Blocks that a proposal may have to extend. One per replica, so a Byzantine one evicts only its own.</summary>
    private IEnumerable<BlockId> ExtendableBlocks =>
        _safety.Record.LastVoted is { } last ? _forwardedBlocks.Values.Append(last.Block) : _forwardedBlocks.Values;
}
