using System.CommandLine;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>The options of commands that create a new cluster.</summary>
/// <param name="limits">The command's default limits; null for those of <see cref="ChainOptions.Default"/>.</param>
/// <param name="otherStates">The values of <c>--state</c> that the command implements itself.</param>
internal sealed class ClusterOptions(ProtocolLimits? limits = null, params string[] otherStates)
{
    public Option<int> Replicas { get; } = NewOption.Integer("--replicas", "The number of replicas", 4, 1, PortPlan.Stride);

    public NewChainOptions Chain { get; } = new(new ChainOptions { Limits = limits ?? ChainOptions.Default.Limits });

    public Option<string> State { get; } = NewOption.Choice(
        "--state", "Where replicas store their state", "memory", ["memory", "disk", .. otherStates]).In(OptionGroup.Advanced);

    public Option<int?> BasePort { get; } =
        NewOption.OptionalInteger(
            "--base-port", "Uses a range of 500 ports that starts here, instead of the default ports", 1024, PortPlan.MaxBasePort);

    public Option<string> Durability { get; } = NewOption.Choice(
        "--durability",
        "Whether writes survive a power loss (fsync), only a process crash (os), or neither (memory, which defaults to full snapshots)",
        "fsync",
        "fsync",
        "os",
        "memory").In(OptionGroup.Advanced);

    public Option<int?> Timeout { get; } =
        NewOption.OptionalMilliseconds("--timeout", "The base view timeout", 1, 600_000).In(OptionGroup.Advanced);

    public Option<int?> Bandwidth { get; } =
        NewOption.OptionalBytes(
            "--bandwidth", "Limits each replica's total bandwidth to the other replicas, in bytes/s", 1024, int.MaxValue)
        .In(OptionGroup.Advanced);

    public Option<int?> SpreadAbove { get; } = NewOption.OptionalBytes(
        "--spread-above",
        "Disseminates commands separately from blocks when a block's copies for all peers exceed this size; 0 disables dissemination",
        0,
        int.MaxValue).In(OptionGroup.Advanced);

    public IReadOnlyList<Option> All =>
    [
        Replicas, Chain.Protocol, Chain.Leaders, Chain.Signatures, Chain.Limits.Batch, Chain.Limits.SnapshotBlocks,
        Chain.Limits.Checkpoints, State, Durability, Timeout, Bandwidth, SpreadAbove, BasePort,
    ];

    public void AddTo(Command command)
    {
        foreach (var option in All)
            command.Options.Add(option);
    }

    public static Option<string?> Misbehave() =>
        NewOption.OptionalChoice("--misbehave", "Makes the last replica Byzantine", "BEHAVIOUR", [.. Behaviours.OfNodes]);

    public ClusterSpec Read(ParseResult arguments) => Read(arguments, Chain.Read(arguments));

    private ClusterSpec Read(ParseResult arguments, ChainOptions chain) => new()
    {
        Replicas = CommonOptions.ReplicasOf(arguments, Replicas, chain.Protocol),
        Signatures = chain.Signatures,
        Protocol = chain.Protocol,
        Leaders = chain.Election,
        // Without a data directory, the database of the pages would be a second copy of the state in memory.
        Limits = arguments.GetValue(Durability) == "memory" && !arguments.IsGiven(Chain.Limits.Checkpoints)
            ? chain.Limits with { PagedCheckpoints = false }
            : chain.Limits,
        State = arguments.GetRequiredValue(State) is var state and not "memory" && arguments.GetValue(Durability) == "memory"
            ? throw ProblemException.Usage($"--state is '{state}'; it needs --durability fsync or os")
            : arguments.GetRequiredValue(State),
        BasePort = arguments.GetValue(BasePort),
        Durability = arguments.GetRequiredValue(Durability),
        TimeoutMs = arguments.GetValue(Timeout),
        Bandwidth = arguments.GetValue(Bandwidth),
        SpreadAbove = arguments.GetValue(SpreadAbove) is > 0 and < 1024 and var few
            ? throw ProblemException.Usage($"--spread-above is '{few}'; allowed: 0, and 1 KiB or more")
            : arguments.GetValue(SpreadAbove),
    };
}
