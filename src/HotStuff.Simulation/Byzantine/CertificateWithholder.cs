namespace HotStuff.Simulation;

/// <summary>Collects votes but forms no QC, which delays the next proposal.</summary>
internal sealed class CertificateWithholder(Notebook notes, Random random) : Misbehaviour(notes, random)
{
    protected override IEnumerable<Effect> InsteadOf(ByzantineContext self, Effect effect)
    {
        if (effect is not Effect.CombineVotes)
            return [effect];
        Act();
        return [];
    }
}
