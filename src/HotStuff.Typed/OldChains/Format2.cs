namespace HotStuff.Typed;

/// <summary>How typed format 2 differs from format 3.</summary>
internal class Format2Rules(MachineState state, StoredResponses responses) : Format3Rules(state, responses)
{
    public override JsonRules JsonIn(int version) => base.JsonIn(version) with { FillsLists = false };

    // In a block the response to a null bound is Failed, which is part of the state.
    public override bool BlamesCallerFor(ArgumentException exception) =>
        State.IsOrdered ? exception is CallerMistakeException : base.BlamesCallerFor(exception);
}

/// <summary>Format 2 has no slots and no pool for unnamed commands. It stores the other responses much as format 1 does.</summary>
internal sealed class Format2Responses(MachineState state, IServiceRules rules) : StoredResponses(state, rules)
{
    public override IReadOnlyList<ResponsePool> Pools => [ResponsePool.Writing, ResponsePool.Other];

    public override byte[]? Find(in IdentifiedCommand command) =>
        (command.IsNamed ? null : Unnamed.FindWithoutSlot(command)) ?? Legacy.Find(command);

    public override void ForgetOld()
    {
        Legacy.ForgetOld();
        Unnamed.ForgetOld(ref State.Clock);
    }

    protected override ResponsePool WritingPoolOf(in IdentifiedCommand command) => ResponsePool.Writing;

    protected override void Add(in IdentifiedCommand command, ResponsePool pool, byte[] answer)
    {
        if (command.IsNamed)
            Legacy.AddFormat2(command, pool, answer);
        else
            Unnamed.AddWithoutSlot(command, pool, answer, ref State.Clock);
    }
}
