namespace HotStuff.Simulation;

/// <summary>Replays an old proposal, vote, complaint and commands to all peers. Acts once per view to avoid feedback.</summary>
internal sealed class Replayer(Notebook notes, Random random) : Misbehaviour(notes, random)
{
    protected override IEnumerable<Effect> InsteadOf(ByzantineContext self, Effect effect)
    {
        if (effect is not Effect.EnteredView)
            return [effect];
        var effects = new List<Effect> { effect };
        if (Some(Notes.Proposals) is { } proposal)
            effects.AddRange(self.ToOthers(proposal));
        if (Some(Notes.Votes) is { } vote)
            effects.AddRange(self.ToOthers(vote));
        if (Some(Notes.Complaints) is { } complaint)
            effects.AddRange(self.ToOthers(complaint));
        if (Some(Notes.Proposals) is { Block: { IsEmpty: false } block })
            effects.AddRange(self.Others().Select(other => new Effect.Forward(other, [.. block.Batches])));
        if (effects.Count > 1)
            Act();
        return effects;
    }

    private T? Some<T>(IReadOnlyList<T> heard)
        where T : class =>
        heard.Count == 0 ? null : heard[Random.Next(heard.Count)];
}
