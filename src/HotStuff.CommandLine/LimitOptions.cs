using System.CommandLine;
using HotStuff.Consensus;

namespace HotStuff.CommandLine;

/// <summary>The options that set the limits of a new chain, or change those of a running one.</summary>
/// <param name="defaults">The defaults that the help shows; null for a running chain, which keeps the limits that are not given.</param>
internal sealed class LimitOptions(ProtocolLimits? defaults = null)
{
    private const int Mebibyte = 1024 * 1024;

    // What a block of the default size holds beside the largest command.
    private const int BlockHeadroom = 256 * 1024;

    private readonly Option<int?> _blockBytes = Size(
        "--block-bytes", "The maximum payload size of a block, in bytes", 1024, 16 * Mebibyte, defaults?.MaxBlockBytes);

    private readonly Option<int?> _window = Count(
        "--client-window", "The maximum number of commands in flight per client", 1, 1_000_000, defaults?.ClientWindow);

    private readonly Option<int?> _sessions = Count(
        "--sessions", "The maximum number of client sessions that replicas keep", 1, 1_000_000, defaults?.MaxSessions);

    private readonly Option<int?> _snapshotBytes = Size(
        "--snapshot-bytes",
        "Takes a snapshot after this many bytes of commands, if that comes before --snapshot-blocks",
        64 * 1024,
        1024 * Mebibyte,
        defaults?.SnapshotBytes);

    private readonly Option<long?> _storageQuota = NewOption.BytesOrNone(
        "--storage-quota",
        "The bytes that each member may store in the state, or none; 2GiB for a new chain with several authorities",
        ProtocolLimits.MinStorageQuota,
        ProtocolLimits.MaxStorageQuota).In(OptionGroup.Chain);

    private readonly Option<long?> _responseQuota = NewOption.BytesOrNone(
        "--response-quota",
        "The bytes of responses that a typed service keeps on disk for each member's request identifiers, or none; 64GiB for a new chain",
        ProtocolLimits.MinStorageQuota,
        ProtocolLimits.MaxStorageQuota).In(OptionGroup.Chain);

    private readonly Option<long?> _historyQuota = NewOption.BytesOrNone(
        "--history-quota",
        "The bytes that each member may add to blocks and archives per hour, or none; 8GiB for a new chain with several authorities",
        ProtocolLimits.MinHistoryQuota,
        ProtocolLimits.MaxStorageQuota).In(OptionGroup.Chain);

    private readonly Option<int?> _typedFormat = NewOption.OptionalInteger(
        "--typed-format", "Raises the format of the replicated state, for all state machines", 1, ProtocolLimits.LatestTypedFormat)
        .In(OptionGroup.Chain);

    public Option<bool> Wide { get; } = NewOption.Flag(
        "--wide", "Uses limits for replicas on several continents: 16 MiB and 32,000 commands per block; other options override them")
        .In(OptionGroup.Chain);

    public Option<int?> CommandBytes { get; } = Size(
        "--command-bytes", "The maximum size of a command, in bytes; blocks grow to hold it", 0, 16 * Mebibyte, defaults?.MaxCommandBytes);

    public Option<int?> Batch { get; } =
        Count("--batch", "The maximum number of commands per block", 1, 1_000_000, defaults?.MaxBlockCommands);

    public Option<int?> SnapshotBlocks { get; } =
        Count("--snapshot-blocks", "The number of blocks between snapshots", 16, 1_000_000_000, defaults?.SnapshotBlocks);

    public Option<string?> Checkpoints { get; } = WithDefault(
        NewOption.OptionalChoice(
            "--checkpoints",
            "Full snapshots, or incremental ones if the state machine stores entries",
            "KIND",
            GenesisFile.Whole,
            GenesisFile.Pages),
        defaults is null ? null : CheckpointsOf(defaults));

    public Option<string?> Machine { get; } = NewOption.OptionalText(
        "--machine",
        "Names the chain's state machine for good, so that no other program starts: kv, events, or a program's StateMachineName",
        "NAME").In(OptionGroup.Chain);

    public Option<string?> Authorities { get; } = NewOption.OptionalText(
        "--authorities",
        "Public keys of the authorities that grant rights to clients, separated by commas; without authorities, clients have all rights",
        "KEY,KEY").In(OptionGroup.Chain);

    public IReadOnlyList<Option> All =>
    [
        Batch, _blockBytes, CommandBytes, _window, _sessions, SnapshotBlocks, _snapshotBytes, Checkpoints, Wide, Authorities, Machine,
        _storageQuota, _responseQuota, _historyQuota,
    ];

    /// <summary>Only an epoch chooses a typed format. A new chain has the latest.</summary>
    public IReadOnlyList<Option> OfEpoch => [.. All, _typedFormat];

    /// <summary>The value of <see cref="Checkpoints"/> that these limits have.</summary>
    public static string CheckpointsOf(ProtocolLimits limits) => limits.PagedCheckpoints ? GenesisFile.Pages : GenesisFile.Whole;

    /// <summary>The limits of the next epoch.</summary>
    public ProtocolLimits ReadNext(ParseResult arguments, ProtocolLimits current)
    {
        var format = arguments.GivenValue(_typedFormat) ?? current.TypedFormat;
        return format < current.TypedFormat
            ? throw ProblemException.Usage($"the typed format is {current.TypedFormat} and cannot go back to {format}")
            : WithGiven(arguments, arguments.GivenValue(Wide) ? Widened(current) : current) with { TypedFormat = format };
    }

    /// <summary>The limits of a new chain. A later round of a key ceremony may repeat --wide without resetting the agreed limits.</summary>
    public ProtocolLimits ReadNew(ParseResult arguments, ProtocolLimits basis)
    {
        var limits = WithGiven(arguments, arguments.GivenValue(Wide) && basis.MaxResultBytes is null ? Widened(basis) : basis);
        return arguments.IsGiven(CommandBytes) ? limits : WithCommandsThatFit(limits);
    }

    /// <summary>Lowers the default size of commands if the blocks are too small for it.</summary>
    public static ProtocolLimits WithCommandsThatFit(ProtocolLimits limits) =>
        HoldsCommand(limits) ? limits : limits with { MaxCommandBytes = limits.MaxBlockBytes / 2 };

    /// <summary>Gives a new chain the default of each quota that no option sets. The limits must already have their authorities.</summary>
    public ProtocolLimits WithQuotas(ParseResult arguments, ProtocolLimits limits) =>
        WithGivenQuotas(arguments, limits.WithDefaultQuotas());

    /// <summary>The options of <c>epoch draft</c> that give a chain the latest typed format and the quotas that it lacks.</summary>
    public IEnumerable<string> ToUpdate(ProtocolLimits current)
    {
        var next = (current with { TypedFormat = ProtocolLimits.LatestTypedFormat }).WithDefaultQuotas();
        (Option Option, long? Before, long? After)[] quotas =
        [
            (_responseQuota, current.ResponseQuota, next.ResponseQuota),
            (_storageQuota, current.StorageQuota, next.StorageQuota),
            (_historyQuota, current.HistoryQuota, next.HistoryQuota),
        ];
        return quotas.Where(quota => quota.Before != quota.After)
            .SelectMany(quota => (string[])[quota.Option.Name, $"{quota.After >> 30}GiB"])
            .Prepend($"{next.TypedFormat}")
            .Prepend(_typedFormat.Name);
    }

    /// <summary>
    /// Limits with large blocks, for a long round trip at 1 Gbit/s. Results and snapshots get limits that do not grow with the block size.
    /// </summary>
    private static ProtocolLimits Widened(ProtocolLimits limits) => limits with
    {
        MaxBlockCommands = 32_000,
        MaxBlockBytes = 16 * Mebibyte,
        SnapshotBytes = 1024 * Mebibyte,
        MaxResultBytes = 64 * Mebibyte,
    };

    private static bool HoldsCommand(ProtocolLimits limits) =>
        limits.MaxCommandBytes + limits.BatchOverhead + Varint.MaxSize <= limits.MaxBlockBytes;

    private static Option<int?> Count(string name, string description, int min, int max, int? value) =>
        WithDefault(NewOption.OptionalInteger(name, description, min, max), value);

    private static Option<int?> Size(string name, string description, int min, int max, int? value) =>
        WithDefault(NewOption.OptionalBytes(name, description, min, max), value);

    private static Option<T> WithDefault<T>(Option<T> option, T value)
    {
        if (value is not null)
            option.DefaultValueFactory = _ => value;
        return option.In(OptionGroup.Chain);
    }

    private ProtocolLimits WithGiven(ParseResult arguments, ProtocolLimits basis)
    {
        var limits = WithGivenQuotas(arguments, basis) with
        {
            MaxBlockCommands = arguments.GivenValue(Batch) ?? basis.MaxBlockCommands,
            MaxBlockBytes = arguments.GivenValue(_blockBytes) ?? basis.MaxBlockBytes,
            MaxCommandBytes = arguments.GivenValue(CommandBytes) ?? basis.MaxCommandBytes,
            ClientWindow = arguments.GivenValue(_window) ?? basis.ClientWindow,
            MaxSessions = arguments.GivenValue(_sessions) ?? basis.MaxSessions,
            SnapshotBlocks = arguments.GivenValue(SnapshotBlocks) ?? basis.SnapshotBlocks,
            SnapshotBytes = arguments.GivenValue(_snapshotBytes) ?? basis.SnapshotBytes,
            PagedCheckpoints = arguments.GivenValue(Checkpoints) is { } kind ? kind == GenesisFile.Pages : basis.PagedCheckpoints,
            StateMachine = arguments.GivenValue(Machine) ?? basis.StateMachine,
            Authorities = PublicKeys.ReadAuthorities(Authorities.Name, arguments.GivenValue(Authorities)) ?? basis.Authorities,
        };
        return HoldsCommand(limits) || arguments.IsGiven(_blockBytes)
            ? limits
            : limits with { MaxBlockBytes = Math.Min(limits.MaxCommandBytes + BlockHeadroom, 16 * Mebibyte) };
    }

    // The value none is parsed as 0.
    private ProtocolLimits WithGivenQuotas(ParseResult arguments, ProtocolLimits basis) => basis with
    {
        StorageQuota = arguments.GivenValue(_storageQuota) switch { null => basis.StorageQuota, 0 => null, var bytes => bytes },
        ResponseQuota = arguments.GivenValue(_responseQuota) switch { null => basis.ResponseQuota, 0 => null, var bytes => bytes },
        HistoryQuota = arguments.GivenValue(_historyQuota) switch { null => basis.HistoryQuota, 0 => null, var bytes => bytes },
    };
}
