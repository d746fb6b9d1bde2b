namespace HotStuff.Typed;

/// <summary>How typed format 5 differs from format 6.</summary>
internal class Format5Rules(MachineState state, StoredResponses responses) : FormatRules(state, responses)
{
    public override bool TracksRows => false;

    public override bool StoresContract => false;
}
