namespace HotStuff.Typed;

/// <summary>Chooses the behavior of a state's typed format, and moves a state to a later format.</summary>
internal sealed class TypedFormats(MachineState state, IServiceRules rules)
{
    private readonly FormatRules _latest = new(state, new StoredResponses(state, rules));
    private readonly Format5Rules _fifth = new(state, new StoredResponses(state, rules));
    private readonly Format4Rules _fourth = new(state, new StoredResponses(state, rules));
    private readonly Format3Rules _third = new(state, new Format3Responses(state, rules));
    private readonly Format2Rules _second = new(state, new Format2Responses(state, rules));
    private readonly Format1Rules _first = new(state, new Format1Responses(state, rules));

    public FormatRules this[int format] => format switch
    {
        <= 1 => _first,
        2 => _second,
        3 => _third,
        4 => _fourth,
        5 => _fifth,
        _ => _latest,
    };

    /// <summary>Nothing is rewritten, because each format reads all entries of the earlier ones.</summary>
    public static void Raise(ref Clock clock, int format, ResponseRetention retention)
    {
        if (format <= clock.Format)
            return;
        var allExpired = retention.AllExpired;
        if (clock.Format == 1 && LegacyResponses.Exist(clock))
            clock.Format1ResponsesUntil = allExpired;
        if (clock.Format < 3)
            clock.VersionBeforeFormat3 = clock.Version;
        if (clock.Format == 3)
            clock.Format3ResponsesUntil = allExpired;
        clock.Format = format;
    }

    /// <summary>An index reads rows as it did when it was built. Otherwise it might not find its own entries.</summary>
    public static JsonRules JsonRulesOfIndex(MachineState state, int since) =>
        since > state.Clock.VersionBeforeFormat3 ? state.JsonRules : state.FormatRulesOf(2).JsonIn(state.Version);

    /// <summary>False in epochs of format 1.</summary>
    public static bool HasRowsInFeed(in QueryContext context) => context.SeparatesAuthorities;

    /// <summary>In epochs of format 1, the rules do not see the caller of a query that is not ordered, unless it is an observer.</summary>
    public static ClientGrant? CallerOf(in QueryContext context, RequestKind kind) =>
        context.SeparatesAuthorities || kind == RequestKind.Changes || context.Grant is { IsObserver: true } ? context.Grant : null;
}
