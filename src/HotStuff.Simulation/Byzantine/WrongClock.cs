using HotStuff.Consensus;

namespace HotStuff.Simulation;

/// <summary>Proposes wrong block times: a day ahead, near the clock tolerance, or before the parent.</summary>
public sealed class WrongClock(Notebook notes, Random random) : Misbehaviour(notes, random)
{
    internal const string Name = "wrong-clock";

    /// <inheritdoc/>
    protected override IEnumerable<Effect> InsteadOf(ByzantineContext self, Effect effect)
    {
        if (effect is not Effect.Broadcast { Message: Proposal { Block: { Time: { } time } block } proposal } || Random.Next(2) == 0)
            return [effect];
        Act();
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
            block.Segments,
            block.Suspensions);
        return [new Effect.Broadcast(self.Propose(wrong, proposal.EntryCertificate)), .. self.Votes(wrong).SelectMany(self.ToOthers)];
    }
}
