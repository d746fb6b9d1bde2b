namespace HotStuff.Typed;

/// <summary>How typed format 5 differs from format 6.</summary>
internal class Format5Rules(MachineState state, StoredResponses responses) : FormatRules(state, responses)
{
    public override bool TracksRows => false;

    public override bool StoresContract => false;

    public override bool EncryptsCursors => false;

    public override bool RetriesTimers => false;

    public override bool NeedsScopeRule => false;

    public override string? WhyScopeIsDenied(ClientGrant grant) => grant.Scope.Length == 0
        ? null
        : $"{grant.Name} has the scope \"{grant.Scope}\", and the rules check no scopes: use a grant without one, or override WhyDenied";
}
