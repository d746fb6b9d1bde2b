namespace HotStuff.Consensus;

/// <summary>Reassembles other leaders' compact proposals from the lanes, and requests batches that are lost or late.</summary>
internal sealed class ProposalAssembler(LaneContext context, Lanes lanes, ProtocolLimits limits)
{
    private const int MaxUnfinishedOfPeer = 2;
    private const int KeptTimeouts = 2;

    // A compact proposal is small, but makes this replica copy and hash a whole block, so their rate is limited. Each proposer has 4
    // credits and spends one per proposal. It regains one when a block of its own commits, and one per view timeout.
    private const int Credits = 4;

    private static readonly TimeSpan MinTimer = TimeSpan.FromMilliseconds(1);

    private readonly List<UnfinishedProposal> _unfinished = [];
    private readonly Dictionary<ReplicaId, (int Spent, TimeSpan At)> _spent = [];
    private readonly LaneWaits _waits = new(context);
    private TimeSpan _timerEnds = TimeSpan.MaxValue;

    /// <summary>Whether the batches of a wanted block are probably in flight, so that fetching the block would double the load.</summary>
    public bool IsReceiving(Func<BlockId, bool> isWanted) => _unfinished.Exists(proposal => isWanted(proposal.Id)
        && (proposal.WaitsUntil(_waits) is not null || context.Now < proposal.AskedAt + context.LinkTime(2 * proposal.MissingBytes)));

    public void Receive(ReplicaId from, CompactProposal proposal)
    {
        var (spent, at) = _spent.GetValueOrDefault(from);
        var regained = (int)Math.Min(spent, (context.Now - at) / context.Timeout);
        if (spent - regained >= Credits
            || UnfinishedProposal.TryCreate(context.Committee, limits, from, proposal, context.Now) is not { } unfinished)
        {
            return;
        }

        _spent[from] = (spent - regained + 1, regained > 0 || spent == 0 ? context.Now : at);
        if (_unfinished.Count(one => one.From == from) == MaxUnfinishedOfPeer)
            _unfinished.Remove(_unfinished.First(one => one.From == from));
        _unfinished.Add(unfinished);
    }

    public void Receive(ReplicaId from, Parts parts) => _unfinished.Find(one => one.From == from && one.Id == parts.Block)?.Take(parts);

    public void Refund(ReplicaId proposer)
    {
        if (_spent.TryGetValue(proposer, out var credit) && credit.Spent > 0)
            _spent[proposer] = (credit.Spent - 1, credit.At);
    }

    public void OnTimer()
    {
        _timerEnds = TimeSpan.MaxValue;
        Continue();
    }

    public void Continue()
    {
        foreach (var proposal in _unfinished.ToArray())
        {
            if (proposal.Collect(lanes, _waits, context.Now) is { IsEmpty: false } wanted)
                context.Send(proposal.From, new PartsRequest(proposal.Id, wanted));
            if (proposal.IsWhole)
            {
                proposal.Credit(_waits);
                context.Add(new Effect.Verify(proposal.Finish()));
            }

            if (proposal.IsWhole || proposal.MissingBytes < 0 || context.Now - proposal.Since > KeptTimeouts * context.Timeout)
                _unfinished.Remove(proposal);
        }

        if (_unfinished.Min(proposal => proposal.WaitsUntil(_waits)) is not { } deadline || deadline >= _timerEnds)
            return;
        _timerEnds = deadline;
        var timer = new TimerKey(TimerKind.Lanes, context.Committee.Epoch, View.Genesis);
        context.Add(new Effect.StartTimer(timer, deadline - context.Now > MinTimer ? deadline - context.Now : MinTimer));
    }
}
