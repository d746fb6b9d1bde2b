using System.CommandLine;
using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.CommandLine;

/// <summary>Options that change a chain's limits. Names and bounds match <c>hotstuff keygen</c>.</summary>
internal sealed class ChangedLimits
{
    private readonly Option<int?> _batch = NewOption.OptionalInteger("--batch", "The maximum number of commands per block", 1, 1_000_000);
    private readonly Option<int?> _blockBytes = NewOption.OptionalBytes(
        "--block-bytes", "The maximum payload size of a block, in bytes", 1024, 16 * 1024 * 1024);

    private readonly Option<int?> _commandBytes = NewOption.OptionalBytes(
        "--command-bytes", "The maximum size of a command, in bytes", 0, 16 * 1024 * 1024);

    private readonly Option<int?> _window = NewOption.OptionalInteger(
        "--client-window", "The maximum number of commands in flight per client", 1, 1_000_000);

    private readonly Option<int?> _sessions = NewOption.OptionalInteger(
        "--sessions", "The maximum number of client sessions that replicas keep", 1, 1_000_000);

    private readonly Option<int?> _snapshotBlocks = NewOption.OptionalInteger(
        "--snapshot-blocks", "The number of blocks between snapshots", 16, 1_000_000_000);

    private readonly Option<int?> _snapshotBytes = NewOption.OptionalBytes(
        "--snapshot-bytes",
        "Takes a snapshot after this many bytes of commands, if that comes before --snapshot-blocks",
        64 * 1024,
        1024 * 1024 * 1024);

    private readonly Option<string?> _checkpoints = CheckpointsOption();
    private readonly Option<int?> _typedFormat = TypedFormatOption();
    private readonly Option<bool> _wide = WideOption();

    private readonly Option<string?> _authorities = NewOption.OptionalText(
        "--authorities", "Public keys of the authorities that grant rights to clients, separated by commas", "KEY,KEY");

    public IReadOnlyList<Option> All =>
    [
        _batch, _blockBytes, _commandBytes, _window, _sessions, _snapshotBlocks, _snapshotBytes, _checkpoints, _typedFormat, _wide,
        _authorities,
    ];

    public static Option<int?> TypedFormatOption() => NewOption.OptionalInteger(
        "--typed-format",
        "The format in which a typed service stores responses and changes; new chains get the latest, and it can only be raised",
        1,
        ProtocolLimits.LatestTypedFormat);

    public static Option<bool> WideOption() => NewOption.Flag(
        "--wide", "Uses limits for replicas on several continents: 16 MiB and 32,000 commands per block; other options override them");

    /// <summary>
    /// Limits with large blocks, for a long round trip at 1 Gbit/s. Results and snapshots get limits that do not grow with the block size.
    /// </summary>
    public static ProtocolLimits Wide(ProtocolLimits limits) => limits with
    {
        MaxBlockCommands = 32_000,
        MaxBlockBytes = 16 * 1024 * 1024,
        SnapshotBytes = 1024 * 1024 * 1024,
        MaxResultBytes = 64 * 1024 * 1024,
    };

    public static Option<string?> CheckpointsOption(string ofNewChains = GenesisFile.Pages) => NewOption.OptionalChoice(
        "--checkpoints",
        $"Full snapshots, or incremental ones if the state machine stores entries; the default for new chains is {ofNewChains}",
        "KIND",
        GenesisFile.Whole,
        GenesisFile.Pages);

    /// <summary>The value of a <see cref="CheckpointsOption"/>; null if it is not given.</summary>
    public static bool? ArePaged(ParseResult arguments, Option<string?> checkpoints) =>
        arguments.GetValue(checkpoints) is { } kind ? kind == GenesisFile.Pages : null;

    /// <summary>Lists the limits that differ from the genesis file.</summary>
    public static string Describe(ProtocolLimits current, ProtocolLimits first)
    {
        var before = GenesisFile.Encode(first);
        return string.Join(", ", GenesisFile.Encode(current)
            .Where(limit => !JsonNode.DeepEquals(limit.Value, before[limit.Key]))
            .Select(limit => $"{limit.Key} {limit.Value} ({before[limit.Key] ?? "none"} in the genesis file)"));
    }

    public ProtocolLimits Read(ParseResult arguments, ProtocolLimits current) =>
        WithGiven(arguments, arguments.GetValue(_wide) ? Wide(current) : current);

    /// <summary>The limits of a new chain.</summary>
    public ProtocolLimits ReadNew(ParseResult arguments) => Read(arguments, new ProtocolLimits { PagedCheckpoints = true }) with
    {
        SignedCommands = true,
        BatchDigests = true,
        TypedFormat = arguments.GetValue(_typedFormat) ?? ProtocolLimits.LatestTypedFormat,
    };

    private int TypedFormatOf(ParseResult arguments, ProtocolLimits current) => arguments.GetValue(_typedFormat) switch
    {
        { } lower when lower < current.TypedFormat =>
            throw ProblemException.Usage($"the typed format is {current.TypedFormat} and cannot go back to {lower}"),
        var given => given ?? current.TypedFormat,
    };

    private ProtocolLimits WithGiven(ParseResult arguments, ProtocolLimits current) => current with
    {
        MaxBlockCommands = arguments.GetValue(_batch) ?? current.MaxBlockCommands,
        MaxBlockBytes = arguments.GetValue(_blockBytes) ?? current.MaxBlockBytes,
        MaxCommandBytes = arguments.GetValue(_commandBytes) ?? current.MaxCommandBytes,
        ClientWindow = arguments.GetValue(_window) ?? current.ClientWindow,
        MaxSessions = arguments.GetValue(_sessions) ?? current.MaxSessions,
        SnapshotBlocks = arguments.GetValue(_snapshotBlocks) ?? current.SnapshotBlocks,
        SnapshotBytes = arguments.GetValue(_snapshotBytes) ?? current.SnapshotBytes,
        PagedCheckpoints = ArePaged(arguments, _checkpoints) ?? current.PagedCheckpoints,
        TypedFormat = TypedFormatOf(arguments, current),
        Authorities = PublicKeys.ReadAuthorities(_authorities.Name, arguments.GetValue(_authorities)) ?? current.Authorities,
    };
}
