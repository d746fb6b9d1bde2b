namespace HotStuff.Operator;

/// <summary>The palettes of a node.</summary>
public static class OperatorPalettes
{
    /// <summary>All palettes.</summary>
    public static IReadOnlyList<ICommandPalette> All { get; } =
        [new ActorPalette(), new ClusterPalette(), new EpochPalette(), new HotStuffPalette(), new LogPalette()];

    /// <summary>The full catalog.</summary>
    public static CommandCatalog Catalog { get; } = new(All);

    /// <summary>The catalog of a process without a replica.</summary>
    public static CommandCatalog WithoutReplica { get; } = new([new ActorPalette(), new ClusterPalette(), new LogPalette()]);

    /// <summary>Wraps a synchronous handler.</summary>
    internal static CommandHandler At(Func<OperatorContext, CommandArguments, CommandAnswer> handler) =>
        (context, arguments, _) => Task.FromResult(handler(context, arguments));
}
