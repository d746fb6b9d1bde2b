namespace HotStuff.Simulation;

/// <summary>
/// Orphans the block before its own view (tail forking: Giridharan et al., "BeeGees: stayin' alive in chained BFT", arXiv 2205.11652). It
/// forms a TC instead of the QC, then proposes a rival block to one replica to replace its last vote.
/// </summary>
internal sealed class TailForker(Notebook notes, Random random) : Misbehaviour(notes, random)
{
    protected override IEnumerable<Effect> InsteadOf(ByzantineContext self, Effect effect)
    {
        switch (effect)
        {
            case Effect.CombineVotes or Effect.Send { Message: Vote }:
                Act();
                return [];
            case Effect.Send { Message: Complaint { LastVote: not null } complaint }:
                Act();
                return [With(effect, complaint with { LastVote = null })];
            case Effect.Broadcast { Message: Proposal proposal }:
                Act();
                return [new Effect.Send(Victim(self, proposal.Block), proposal)];
            default:
                return [effect];
        }
    }

    /// <summary>Picks the replica that gets the rival block. It is never the next leader, which collects the votes anyway.</summary>
    private ReplicaId Victim(ByzantineContext self, Block block)
    {
        var next = self.Leaders.LeaderAfterTimeout(block.View.Next);
        var others = self.Others().Where(other => other != next).ToList();
        return others[Random.Next(others.Count)];
    }
}
