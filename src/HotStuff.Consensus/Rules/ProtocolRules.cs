namespace HotStuff.Consensus;

/// <summary>Registry of protocol variants.</summary>
internal static class ProtocolRules
{
    private static readonly Dictionary<string, Func<IProtocolRules>> ByName = new(StringComparer.Ordinal)
    {
        ["chained"] = () => new ChainedRules(),
        ["hotstuff2"] = () => new HotStuff2Rules(),
        ["basic"] = () => new BasicRules(),
        ["fast"] = () => new FastRules(),
    };

    /// <summary>The names that <see cref="Create"/> knows.</summary>
    public static IReadOnlyCollection<string> Names => ByName.Keys;

    /// <summary>The named variant's fault tolerance.</summary>
    public static Resilience ResilienceOf(string name) =>
        Create(name) is { CommitsInOneRound: true } ? Resilience.OneFifth : Resilience.OneThird;

    /// <summary>Creates the named rules; null if unknown.</summary>
    public static IProtocolRules? Create(string name) => ByName.TryGetValue(name, out var create) ? create() : null;
}
