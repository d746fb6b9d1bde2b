namespace HotStuff.Consensus;

/// <summary>Per-epoch limits. All replicas must agree on them, because they determine block validity and execution.</summary>
/// <remarks>The defaults are those of a new chain.</remarks>
public sealed record ProtocolLimits
{
    internal const long MinStorageQuota = 64 * 1024;
    internal const long MaxStorageQuota = 1L << 50;
    internal const long MinHistoryQuota = 1024 * 1024;

    private const int BlockCommandsCeiling = 1_000_000;
    private const int BlockBytesCeiling = 16 * 1024 * 1024;
    private const int WidestClientWindow = 1_000_000;

    /// <summary>The highest <see cref="TypedFormat"/> that this build supports. New chains have it.</summary>
    public static int LatestTypedFormat => 6;

    /// <summary>Commands per block, 1 to 1,000,000.</summary>
    public int MaxBlockCommands { get; init; } = 4_000;

    /// <summary>Payload bytes per block, 1 KiB to 16 MiB. Determines the frame size.</summary>
    public int MaxBlockBytes { get; init; } = 512 * 1024;

    /// <summary>Bytes per command, 0 or more. Must fit a block.</summary>
    public int MaxCommandBytes { get; init; } = 256 * 1024;

    /// <summary>Outstanding commands per client, 1 to 1,000,000.</summary>
    public int ClientWindow { get; init; } = 16_384;

    /// <summary>Retained client sessions, 1 to 1,000,000.</summary>
    public int MaxSessions { get; init; } = 10_000;

    /// <summary>Blocks between snapshots, 16 to 1,000,000,000.</summary>
    public int SnapshotBlocks { get; init; } = 10_000;

    /// <summary>
    /// Payload bytes that trigger an earlier snapshot, 64 KiB to 1 GiB. In typed format 2, a typed command counts 128 bytes more.
    /// </summary>
    public int SnapshotBytes { get; init; } = 128 * 1024 * 1024;

    /// <summary>Bytes of results kept for retried commands, 1 MiB to 1 GiB; null for the size of 64 full blocks.</summary>
    public int? MaxResultBytes { get; init; }

    /// <summary>
    /// The bytes that each member may store in a typed state machine, the key-value store or the event store, 64 KiB to 1 PiB; null for no
    /// limit. Without <see cref="Authorities"/>, all clients share one quota. Requires <see cref="TypedFormat"/> 3.
    /// </summary>
    public long? StorageQuota { get; init; }

    /// <summary>
    /// The bytes of responses that a typed state machine stores for each member's request ids, 64 KiB to 1 PiB; null for a share of the
    /// state machine's own limit. With a quota, replicas keep a typed state on disk by default. Without <see cref="Authorities"/>, all
    /// clients share one quota. Requires <see cref="TypedFormat"/> 3.
    /// </summary>
    public long? ResponseQuota { get; init; }

    /// <summary>
    /// The bytes that each member may add to the blocks per hour, including refused commands, 1 MiB to 1 PiB; null for no limit. Requires
    /// <see cref="Authorities"/> and <see cref="TypedFormat"/> 4.
    /// </summary>
    public long? HistoryQuota { get; init; }

    /// <summary>
    /// Whether snapshots are incremental: they hold digests of pages instead of all entries, so their cost is proportional to the changes.
    /// Only for state machines with an <c>IStateStore</c>; others ignore it.
    /// </summary>
    public bool PagedCheckpoints { get; init; } = true;

    /// <summary>Authorities for signing clients; null allows everything. Epochs may change the keys, but not to or from null.</summary>
    public ClientAuthorities? Authorities { get; init; }

    /// <summary>Whether blocks carry timestamps; false on chains whose clients do not sign commands.</summary>
    public bool TimedBlocks => Format.HasBlockTime;

    /// <summary>
    /// The format in which a typed state machine stores responses and changes (<c>typedFormat</c> in the genesis file). An epoch may raise
    /// it. Only the test tools create chains with an older one than <see cref="LatestTypedFormat"/>.
    /// </summary>
    public int TypedFormat { get; init; } = LatestTypedFormat;

    /// <summary>Overhead bytes per client batch.</summary>
    internal int BatchOverhead => CommandBatch.HeaderSize + (Format.HasSignedCommands ? BatchProof.Size : 0);

    /// <summary>Snapshot chunk size: the block payload limit, at most 256 KiB.</summary>
    public int SnapshotChunkBytes => Math.Min(MaxBlockBytes, 256 * 1024);

    /// <summary>The option of <c>epoch draft</c> that messages recommend to a chain with an old typed format.</summary>
    internal static string LatestFormatOption => $"--typed-format {LatestTypedFormat}";

    /// <summary>The first chains: unsigned commands, full snapshots and typed format 1. Simulations add the formats they test.</summary>
    internal static ProtocolLimits Oldest { get; } =
        new() { MaxCommandBytes = 64 * 1024, PagedCheckpoints = false, SignedCommands = false, BatchDigests = false, TypedFormat = 1 };

    /// <summary>Whether clients sign commands (<c>clients</c> in the genesis file). Otherwise replicas can impersonate them.</summary>
    internal bool SignedCommands { get; init; } = true;

    /// <summary>
    /// Whether leaders write blocks of version 3 (<c>blocks</c> in the genesis file). Their payload digest reuses the digests that clients
    /// sign. Requires <see cref="SignedCommands"/>.
    /// </summary>
    internal bool BatchDigests { get; init; } = true;

    /// <summary>
    /// Counts the salvages that have ended all sessions (<c>history</c> in an epoch file). Only sessions of the current history run
    /// commands, so that no replica can bring back a signed batch that a salvage has lost.
    /// </summary>
    internal int History { get; init; }

    /// <summary>
    /// Names the history that began with the last salvage (<c>historyId</c> in an epoch file); zero before the first one that named it.
    /// Unlike <see cref="History"/> and the epoch's number, it differs from that of every lost history.
    /// </summary>
    internal Digest HistoryId { get; init; }

    /// <summary>The value by which the ids of this history's sessions differ from those of all others.</summary>
    internal ulong SessionMark =>
        HistoryId == default ? (uint)History : System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(HistoryId.ToArray());

    /// <summary>The keys that are revoked when this epoch opens (<c>revoked</c> in a salvage). The next epoch does not list them.</summary>
    internal RevocationList Revoked { get; init; } = RevocationList.Empty;

    /// <summary>Whose the authorities and replicas are (<c>owners</c> in a genesis or epoch file).</summary>
    internal OwnerList Owners { get; init; } = OwnerList.Empty;

    /// <summary>The name of the state machine (<c>stateMachine</c> in the genesis file); null if the chain names none.</summary>
    internal string? StateMachine { get; init; }

    /// <summary><see cref="MaxResultBytes"/>, or its default.</summary>
    internal long KeptResultBytes => MaxResultBytes ?? (64L * MaxBlockBytes);

    internal ChainFormat Format => new(SignedCommands, BatchDigests, TypedFormat);

    /// <summary>
    /// Whether voters enforce <see cref="ReplicaOptions.MaxBlockAge"/>. The bound needs all honest replicas, and no binary without the rule
    /// can run this format.
    /// </summary>
    internal bool BoundsBlockAge => TypedFormat >= 2;

    /// <summary>Widest limits of any epoch, for data already verified or of an unknown epoch.</summary>
    internal ProtocolLimits Largest => this with
    {
        MaxBlockCommands = BlockCommandsCeiling,
        MaxBlockBytes = BlockBytesCeiling,
        MaxCommandBytes = BlockBytesCeiling,
        ClientWindow = WidestClientWindow,
    };

    internal static IReadOnlyDictionary<string, (int Min, int Max)> Ranges { get; } =
        new Dictionary<string, (int Min, int Max)>(StringComparer.Ordinal)
        {
            ["maxBlockCommands"] = (1, BlockCommandsCeiling),
            ["maxBlockBytes"] = (1024, BlockBytesCeiling),
            ["maxCommandBytes"] = (0, BlockBytesCeiling),
            ["clientWindow"] = (1, WidestClientWindow),
            ["maxSessions"] = (1, 1_000_000),
            ["snapshotBlocks"] = (16, 1_000_000_000),
            ["snapshotBytes"] = (64 * 1024, 1024 * 1024 * 1024),
            ["maxResultBytes"] = (1024 * 1024, 1024 * 1024 * 1024),
        };

    /// <summary>Lists owners of a new chain, and adds their keys to the <see cref="Authorities"/>.</summary>
    internal ProtocolLimits WithOwners(IReadOnlyCollection<ListedOwner> owners) => owners.Count == 0 ? this : this with
    {
        Authorities = new ClientAuthorities([.. Authorities?.Keys ?? [], .. owners.Select(owner => owner.Authority).OfType<string>()]),
        Owners = new OwnerList(Owners.All.Union(owners)),
    };

    /// <summary>Describes the first invalid limit; null if none.</summary>
    public string? Problem()
    {
        (string Name, int Value)[] all =
        [
            ("maxBlockCommands", MaxBlockCommands), ("maxBlockBytes", MaxBlockBytes), ("maxCommandBytes", MaxCommandBytes),
            ("clientWindow", ClientWindow), ("maxSessions", MaxSessions),
            ("snapshotBlocks", SnapshotBlocks), ("snapshotBytes", SnapshotBytes), ("maxResultBytes", MaxResultBytes ?? BlockBytesCeiling),
        ];
        foreach (var (name, value) in all)
        {
            var (min, max) = Ranges[name];
            if (value < min || value > max)
                return $"{name} is {value}; allowed: {min} to {max}";
        }

        if (StorageQuota is < MinStorageQuota or > MaxStorageQuota)
            return $"storageQuota is {StorageQuota}; allowed: {MinStorageQuota} to {MaxStorageQuota}";
        if (ResponseQuota is < MinStorageQuota or > MaxStorageQuota)
            return $"responseQuota is {ResponseQuota}; allowed: {MinStorageQuota} to {MaxStorageQuota}";
        if (HistoryQuota is < MinHistoryQuota or > MaxStorageQuota)
            return $"historyQuota is {HistoryQuota}; allowed: {MinHistoryQuota} to {MaxStorageQuota}";
        if (TypedFormat < 1 || TypedFormat > LatestTypedFormat)
            return $"typedFormat is {TypedFormat}; allowed: 1 to {LatestTypedFormat}";
        if (StateMachine is not null && !Format.MayNameStateMachine)
            return $"typedFormat is {TypedFormat}, but a chain that names its state machine needs 3 or later: add {LatestFormatOption}";
        if (BatchDigests && !SignedCommands)
            return "block version 3 requires signed commands";
        return MaxCommandBytes + BatchOverhead + Varint.MaxSize > MaxBlockBytes
            ? $"maxCommandBytes is {MaxCommandBytes}; one command must fit a block of {MaxBlockBytes} bytes"
            : null;
    }
}
