namespace HotStuff.Simulation;

/// <summary>Proposes wrong block times: a day ahead, near the clock tolerance, or before the parent.</summary>
internal sealed class WrongClock(Notebook notes, Random random) : Misbehaviour(notes, random)
{
    internal const string Name = "wrong-clock";

    // Whether this replica withholds its votes and statuses. A block that only some replicas accept then stays uncertified, and the next
    // leader must extend it.
    private bool _abstains;

    protected override IEnumerable<Effect> InsteadOf(ByzantineContext self, Effect effect)
    {
        if (_abstains && MessageOf(effect) is Vote or ViewStatus or ForwardedProposal)
            return [];
        if (effect is not Effect.Broadcast { Message: Proposal { Block: { Time: { } time } block } proposal } || Random.Next(2) == 0)
            return [effect];
        Act();
        _abstains = Random.Next(2) == 0;
        var wrong = Block.Create(
            self.Committee.Chain,
            block.Epoch,
            block.View,
            block.Height,
            Random.Next(3) switch
            {
                0 => time.AddDays(1),
                1 => time.AddSeconds(Random.Next(5, 20)),
                _ => DateTimeOffset.UnixEpoch,
            },
            block.Proposer,
            block.Justify,
            block.Batches,
            block.Exclusions);
        var broadcast = new Effect.Broadcast(self.Propose(wrong, proposal.EntryCertificate));
        return _abstains ? [broadcast] : [broadcast, .. self.Votes(wrong).SelectMany(self.ToOthers)];
    }
}
