using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>
/// Withholds this replica's vote from a slow leader. If enough replicas do, the view fails, and the next block excludes its leader
/// (docs/internals/protocol.md, "Slow leaders").
/// </summary>
internal sealed class Abstention(
    ProtocolSetup setup, Pacemaker pacemaker, BlockTree tree, Leadership leadership, LeaderDebts debts, VoteExchange votes, Outbox outbox)
{
    // How long the collector has to call for the vote before this replica complains, in mean waits between blocks.
    private const int WaitsForCall = 10;

    // The validators that were found slow, and have not led normally since.
    private readonly HashSet<ReplicaId> _slow = [];

    // The block that has not got its vote, and the view of the last abstention.
    private Block? _block;
    private View _view;

    private BlockId? _parentOfOwn;

    // The validators whose last proposal came before their failures were cleared.
    private readonly HashSet<ReplicaId> _retried = [];

    // The validators that have not voted since they were disconnected, and so may still be catching up.
    private readonly HashSet<ReplicaId> _lagging = [];

    public bool IsAbstaining => _block?.View == pacemaker.View;

    /// <summary>
    /// The connected validators that this replica finds slow. That verdict lasts while the validator is excluded.
    /// </summary>
    public ImmutableArray<ReplicaId> SlowValidators =>
    [
        .. setup.Committee.Validators.Where(validator => setup.Leaders.AllowsTakeover && !leadership.IsDisconnected(validator)
            && (debts.Exceeds(validator, LeaderDebts.Limit, _ => false) || IsExcludedAsSlow(validator))),
    ];

    /// <summary>Judges the leader of a new block in the tree.</summary>
    public void OnBlock(Block block, bool isPostdated)
    {
        if (!setup.Leaders.AllowsTakeover)
            return;
        debts.OnBlock(block, setup.Leaders.LeaderAfter(block), isPostdated);
        // A replica measures its own delays poorly, but it sees when the others pass over its block and exclude it.
        if (block.Parent == _parentOfOwn && Lists(block, setup.Self))
            _slow.Add(setup.Self);
        if (block.Proposer == setup.Self)
            _parentOfOwn = block.Parent;
        // Exclusions do not apply to deputies.
        if (leadership.LeaderAfter(block.Justify) != block.Proposer || setup.Rules.ViewOpenedBy(block.Justify) != block.View)
            return;

        // One certified block would reset the length of a validator's exclusions, so a slow validator first has to pay off half of the
        // limit. Absent validators count, because a new exclusion could end theirs.
        var limit = _slow.Contains(block.Proposer) ? LeaderDebts.Limit / 2 : LeaderDebts.Limit;
        if (!debts.Exceeds(block.Proposer, limit, validator => IsAbsent(validator, block)))
        {
            // A block lists its own proposer only in the first turn after an exclusion, which the other replicas may still refuse.
            if (!Lists(block, block.Proposer))
                _slow.Remove(block.Proposer);
            return;
        }

        _slow.Add(block.Proposer);
        // Not again until the commits have reached the last abstention, so that wrong verdicts cannot stop the chain.
        if (block.View != pacemaker.View || block.Proposer == setup.Self || tree.Root.View < _view || debts.Pace is not { } pace)
            return;
        (_block, _view) = (block, block.View);
        outbox.StartTimer(TimerKind.Abstention, WaitsForCall * pace);
    }

    /// <summary>
    /// Notes a validator that is so slow that its views time out. It has too few turns to build up a debt, but unlike a validator that was
    /// down, it proposes in the first turn after its exclusion, and fails again.
    /// </summary>
    public void OnProposal(Block block)
    {
        if (Lists(block, block.Proposer))
            _retried.Add(block.Proposer);
        else
            _retried.Remove(block.Proposer);
    }

    public void OnDisconnected(ReplicaId validator) => _lagging.Add(validator);

    public void OnVote(Vote vote)
    {
        if (!leadership.IsDisconnected(vote.From) && vote.Statement.View >= tree.Root.View)
            _lagging.Remove(vote.From);
    }

    public bool Withholds(Block block) => _block?.Id == block.Id;

    /// <summary>
    /// Ends the abstention if too few replicas share it, and returns the block to vote for. Otherwise faulty replicas could complete the QC
    /// after a timeout, which would exclude the collector.
    /// </summary>
    public Block? TakeOutvoted()
    {
        if (_block is not { } block || !IsAbstaining)
            return null;
        var collector = setup.Leaders.LeaderAfter(block);
        if (!(collector == setup.Self ? votes.IsSupported(block) : votes.HasVoteOf(collector, block)))
            return null;
        _block = null;
        return tree.Find(block.Id);
    }

    private static bool Lists(Block block, ReplicaId validator) => block.Exclusions.Any(one => one.Replica == validator);

    // An excluded validator has no debts only because it does not lead. While it catches up, it slows down the others' links.
    private bool IsAbsent(ReplicaId validator, Block block) =>
        leadership.IsDisconnected(validator) || (_lagging.Contains(validator) && Lists(block, validator));

    private bool IsExcludedAsSlow(ReplicaId validator) => tree.Root.Exclusions.Any(one =>
        one.Replica == validator && one.Until > tree.Root.View
        && (_slow.Contains(validator) || (one.Failures > 1 && _retried.Contains(validator))));
}
