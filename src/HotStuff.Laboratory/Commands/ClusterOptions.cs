using System.CommandLine;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>The options of commands that create a new cluster.</summary>
/// <param name="snapshotBlocks">Overrides the default snapshot interval.</param>
/// <param name="restarts">Whether replicas are restarted, so that their state can move between memory and disk.</param>
internal sealed class ClusterOptions(int? snapshotBlocks = null, bool restarts = false)
{
    private static readonly ProtocolLimits DefaultLimits = new();

    public Option<int> Replicas { get; } = NewOption.Integer("--replicas", "How many replicas", 4, 1, PortPlan.Stride);

    public Option<string> Signatures { get; } =
        NewOption.Choice("--signatures", "How quorums sign", "ed25519", [.. SignatureSuites.Names]);

    public Option<string> Protocol { get; } =
        NewOption.Choice("--protocol", "Protocol variant", "chained", [.. ProtocolRules.Names]);

    public Option<string> Leaders { get; } =
        NewOption.Choice("--leaders", "How leaders are chosen", LeaderElections.Default, [.. LeaderElections.Names]);

    public Option<int> Batch { get; } =
        NewOption.Integer("--batch", "The most commands in a block", DefaultLimits.MaxBlockCommands, 1, 1_000_000);

    public Option<int> SnapshotBlocks { get; } = NewOption.Integer(
        "--snapshot-blocks",
        "After how many blocks a snapshot is taken",
        snapshotBlocks ?? DefaultLimits.SnapshotBlocks,
        16,
        1_000_000_000);

    public Option<string?> Checkpoints { get; } = ChangedLimits.CheckpointsOption();

    public Option<string> State { get; } = NewOption.Choice(
        "--state",
        "Where replicas keep their entries",
        "memory",
        ["memory", "disk", .. restarts ? [ClusterSpec.Alternating] : (string[])[]]);

    public Option<int?> BasePort { get; } =
        NewOption.OptionalInteger("--base-port", "Moves all ports: the first of 500", 1024, PortPlan.MaxBasePort);

    public Option<string> Durability { get; } = NewOption.Choice(
        "--durability",
        "What writes survive: fsync a loss of power, os only the death of a process, memory nothing",
        "fsync",
        "fsync",
        "os",
        "memory");

    public Option<int?> Timeout { get; } =
        NewOption.OptionalMilliseconds("--timeout", "How long a view may last, in milliseconds", 1, 600_000);

    public Option<int?> Bandwidth { get; } =
        NewOption.OptionalBytes("--bandwidth", "The bytes a second that each replica can send to the others", 1024, int.MaxValue);

    public Option<int?> SpreadAbove { get; } = NewOption.OptionalBytes(
        "--spread-above", "Commands go to all replicas when the copies of a block have more bytes; 0 is never", 0, int.MaxValue);

    public IReadOnlyList<Option> All =>
    [
        Replicas, Signatures, Protocol, Leaders, Batch, SnapshotBlocks, Checkpoints, State, Durability, Timeout, Bandwidth, SpreadAbove,
        BasePort,
    ];

    public void AddTo(Command command)
    {
        foreach (var option in All)
            command.Options.Add(option);
    }

    public static Option<string?> Misbehave() =>
        NewOption.OptionalChoice("--misbehave", "Makes the last replica Byzantine", "BEHAVIOUR", [.. Behaviours.WithoutDelays]);

    public ClusterSpec Read(ParseResult arguments) => new()
    {
        Replicas = CommonOptions.ReplicasOf(arguments, Replicas, arguments.GetRequiredValue(Protocol)),
        Signatures = arguments.GetRequiredValue(Signatures),
        Protocol = arguments.GetRequiredValue(Protocol),
        Leaders = CommonOptions.ElectionOf(arguments, Leaders, arguments.GetRequiredValue(Protocol)),
        Limits = DefaultLimits with
        {
            MaxBlockCommands = arguments.GetValue(Batch),
            SnapshotBlocks = arguments.GetValue(SnapshotBlocks),
            PagedCheckpoints = ChangedLimits.ArePaged(arguments, Checkpoints) ?? false,
        },
        State = arguments.GetRequiredValue(State) is var state and not "memory" && arguments.GetValue(Durability) == "memory"
            ? throw ProblemException.Usage($"--state is '{state}'; it needs --durability fsync or os")
            : arguments.GetRequiredValue(State),
        BasePort = arguments.GetValue(BasePort),
        Durability = arguments.GetRequiredValue(Durability),
        TimeoutMs = arguments.GetValue(Timeout),
        Bandwidth = arguments.GetValue(Bandwidth),
        SpreadAbove = arguments.GetValue(SpreadAbove) is > 0 and < 1024 and var few
            ? throw ProblemException.Usage($"--spread-above is '{few}'; allowed are 0, and 1 KiB or more")
            : arguments.GetValue(SpreadAbove),
    };
}
