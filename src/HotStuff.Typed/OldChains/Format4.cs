namespace HotStuff.Typed;

/// <summary>How typed format 4 differs from format 5.</summary>
internal class Format4Rules(MachineState state, StoredResponses responses) : Format5Rules(state, responses)
{
    public override JsonText Text => JsonText.Utf8WithPinnedDoubles;

    public override long DefaultBudget => OperationBudget.Unlimited;

    public override bool HasInvariantCulture => false;

    public override bool HasIdsInTimeOrder => false;

    public override bool AllowsSecondWithin => true;

    public override bool BoundsBlocks => false;

    public override bool KeepsLargeChanges => false;

    public override int MaxChangeRowBytes => 1024 * 1024;

    public override long MaxPageBytes => long.MaxValue;

    // The store rejects a row above 16 MiB, so the response is Failed.
    public override int MaxRowBytes => int.MaxValue;

    protected override long UsualBlockBytes => 16 * 1024 * 1024;

    public override JsonRules JsonIn(int version) => new(version, FillsLists: true, MaxDepth: TypedJson.MaxRowDepth);

    public override string? WhyScopeIsDenied(ClientGrant grant) => null;

    public override string? WhyIncomplete(ReadOnlySpan<byte> json, Handler handler) => null;
}
