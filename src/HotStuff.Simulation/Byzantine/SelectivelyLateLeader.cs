namespace HotStuff.Simulation;

/// <summary>
/// Sends one victim its proposal, and its vote for it, only after the view timeout, so that the victim looks slow. The victim is the next
/// leader, or always the same peer. Uses <see cref="DelayedEffect"/>.
/// </summary>
internal sealed class SelectivelyLateLeader(Notebook notes, Random random, bool toNext) : Misbehaviour(notes, random)
{
    public const string ToNext = "late-to-next";
    public const string ToOne = "late-to-one";

    private const double Timeouts = 1.6;

    private (BlockId Block, ReplicaId Victim)? _last;

    protected override IEnumerable<Effect> InsteadOf(ByzantineContext self, Effect effect)
    {
        switch (effect)
        {
            case Effect.Broadcast { Message: Proposal { Block: var block } proposal }:
                Act();
                _last = (block.Id, toNext ? self.Leaders.LeaderAfter(block) : self.Others().FirstOrDefault());
                return [.. self.Others().Select(peer => DelayedForVictim(new Effect.Send(peer, proposal), block.Id))];
            case Effect.Send { Message: Vote vote } send:
                return [DelayedForVictim(send, vote.Statement.Block)];
            default:
                return [effect];
        }

        Effect DelayedForVictim(Effect.Send message, BlockId about) =>
            _last == (about, message.To) ? new DelayedEffect(self.Options.Pacemaker.BaseTimeout * Timeouts, message) : message;
    }
}
