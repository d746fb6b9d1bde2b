namespace HotStuff.Simulation;

/// <summary>Withholds its proposals and certificate broadcasts.</summary>
internal sealed class SilentLeader(Notebook notes, Random random) : Misbehaviour(notes, random)
{
    protected override IEnumerable<Effect> InsteadOf(ByzantineContext self, Effect effect)
    {
        if (effect is not Effect.Broadcast && MessageOf(effect) is not Proposal)
            return [effect];
        Act();
        return [];
    }
}
