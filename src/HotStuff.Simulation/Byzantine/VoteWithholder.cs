namespace HotStuff.Simulation;

/// <summary>Withholds its votes, even from its complaints.</summary>
internal sealed class VoteWithholder(Notebook notes, Random random) : Misbehaviour(notes, random)
{
    protected override IEnumerable<Effect> InsteadOf(ByzantineContext self, Effect effect)
    {
        switch (MessageOf(effect))
        {
            case Vote:
                Act();
                return [];
            case Complaint { LastVote: not null } complaint:
                Act();
                return [With(effect, complaint with { LastVote = null })];
            default:
                return [effect];
        }
    }
}
