using System.CommandLine;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>The options of commands that create a new cluster.</summary>
/// <param name="snapshotBlocks">Overrides the default snapshot interval.</param>
/// <param name="restarts">Whether replicas are restarted, so that their state can move between memory and disk.</param>
/// <param name="isPaged">Whether snapshots are incremental by default.</param>
internal sealed class ClusterOptions(int? snapshotBlocks = null, bool restarts = false, bool isPaged = true)
{
    private static readonly ProtocolLimits DefaultLimits = new();

    public Option<int> Replicas { get; } = NewOption.Integer("--replicas", "The number of replicas", 4, 1, PortPlan.Stride);

    public Option<string> Signatures { get; } =
        NewOption.Choice("--signatures", "The signature scheme", "ed25519", [.. SignatureSuites.Names]);

    public Option<string> Protocol { get; } = CommonOptions.Protocol();

    public Option<string> Leaders { get; } =
        NewOption.Choice("--leaders", "The leader election policy", LeaderElections.Default, [.. LeaderElections.Names]);

    public Option<int> Batch { get; } =
        NewOption.Integer("--batch", "The maximum number of commands per block", DefaultLimits.MaxBlockCommands, 1, 1_000_000);

    public Option<int> SnapshotBlocks { get; } = NewOption.Integer(
        "--snapshot-blocks",
        "The number of blocks between snapshots",
        snapshotBlocks ?? DefaultLimits.SnapshotBlocks,
        16,
        1_000_000_000);

    public Option<string?> Checkpoints { get; } =
        ChangedLimits.CheckpointsOption(isPaged ? "pages, or whole with --durability memory" : GenesisFile.Whole);

    public Option<string> State { get; } = NewOption.Choice(
        "--state",
        "Where replicas store their state",
        "memory",
        ["memory", "disk", .. restarts ? [ClusterSpec.Alternating] : (string[])[]]);

    public Option<int?> BasePort { get; } =
        NewOption.OptionalInteger(
            "--base-port", "Uses a range of 500 ports that starts here, instead of the default ports", 1024, PortPlan.MaxBasePort);

    public Option<string> Durability { get; } = NewOption.Choice(
        "--durability",
        "Whether writes survive a power loss (fsync), only a process crash (os), or neither (memory)",
        "fsync",
        "fsync",
        "os",
        "memory");

    public Option<int?> Timeout { get; } =
        NewOption.OptionalMilliseconds("--timeout", "The base view timeout, in milliseconds", 1, 600_000);

    public Option<int?> Bandwidth { get; } =
        NewOption.OptionalBytes(
            "--bandwidth", "Limits each replica's total bandwidth to the other replicas, in bytes/s", 1024, int.MaxValue);

    public Option<int?> SpreadAbove { get; } = NewOption.OptionalBytes(
        "--spread-above",
        "Disseminates commands separately from blocks when a block's copies for all peers exceed this size; 0 disables dissemination",
        0,
        int.MaxValue);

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
            // Without a data directory, the database of the pages would be a second copy of the state in memory.
            PagedCheckpoints = ChangedLimits.ArePaged(arguments, Checkpoints) ?? (isPaged && arguments.GetValue(Durability) != "memory"),
        },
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
