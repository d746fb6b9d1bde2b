namespace HotStuff.Simulation;

/// <summary>Proposes two blocks per view to overlapping sets of peers, and votes for both.</summary>
internal sealed class EquivocatingLeader(Notebook notes, Random random) : Misbehaviour(notes, random)
{
    private readonly ByzantineClient _client = new(0xE0);

    protected override IEnumerable<Effect> InsteadOf(ByzantineContext self, Effect effect)
    {
        if (effect is not Effect.Broadcast { Message: Proposal proposal })
            return [effect];
        Act();
        var other = self.Propose(Other(self, proposal.Block), proposal.EntryCertificate);
        var effects = new List<Effect>();
        foreach (var replica in self.Others())
        {
            var choice = Random.Next(5);
            if (choice is 0 or 1 or 4)
                effects.Add(new Effect.Send(replica, proposal));
            if (choice is 2 or 3 or 4)
                effects.Add(new Effect.Send(replica, other));
        }

        return [.. effects, .. self.Votes(other.Block).SelectMany(self.ToOthers)];
    }

    private Block Other(ByzantineContext self, Block block)
    {
        IReadOnlyList<CommandBatch> batches = block.IsEmpty ? [_client.Next(self, "twice"u8.ToArray())] : [];
        return Block.Create(
            self.Committee.Chain, block.Epoch, block.View, block.Height, block.Time, block.Proposer, block.Justify, batches,
            block.Exclusions);
    }
}
