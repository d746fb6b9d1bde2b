namespace HotStuff.Consensus;

/// <summary>Protocol options. All but <see cref="Limits"/> are local.</summary>
internal sealed record ReplicaOptions
{
    /// <summary>Agreed limits.</summary>
    public ProtocolLimits Limits { get; init; } = ProtocolLimits.Oldest;

    /// <summary>Whether the signer has other keys than this epoch lists. The replica then only follows the epoch.</summary>
    public bool LacksKeys { get; init; }

    /// <summary>Pacemaker durations.</summary>
    public PacemakerSettings Pacemaker { get; init; } = new();

    /// <summary>Maximum commands per block that this replica proposes, capped by <see cref="ProtocolLimits.MaxBlockCommands"/>.</summary>
    public int ProposalMaxCommands { get; init; } = int.MaxValue;

    /// <summary>Maximum payload bytes per block that this replica proposes, capped by <see cref="ProtocolLimits.MaxBlockBytes"/>.</summary>
    public int ProposalMaxBytes { get; init; } = int.MaxValue;

    /// <summary>Maximum pending local commands. Peers share a second budget of this size (<see cref="MempoolBounds"/>).</summary>
    public int MempoolCommands { get; init; } = 200_000;

    /// <summary>Maximum pending local bytes. Peers share a second budget of this size (<see cref="MempoolBounds"/>).</summary>
    public long MempoolBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>Maximum honest clock skew. Blocks further ahead get no vote.</summary>
    public TimeSpan ClockTolerance { get; init; } = DefaultClockTolerance;

    internal static TimeSpan DefaultClockTolerance => TimeSpan.FromSeconds(10);

    /// <summary>Uncommitted block count above which abandoned branches are pruned.</summary>
    public int UncommittedBlocks { get; init; } = 1_024;

    /// <summary>
    /// Blocks with commands that are older get no vote. Liveness already requires that a view fits into the longest timeout, so an honest
    /// proposal arrives well within this age.
    /// </summary>
    internal TimeSpan MaxBlockAge => ClockTolerance + (2 * Pacemaker.MaxTimeout);

    internal int OwnBlockCommands => Math.Min(ProposalMaxCommands, Limits.MaxBlockCommands);

    internal int OwnBlockBytes => Math.Min(ProposalMaxBytes, Limits.MaxBlockBytes);
}

/// <summary>Stored state at startup.</summary>
/// <param name="Record">Safety record; initially <see cref="SafetyRecord.Initial"/>.</param>
/// <param name="LastCommitted">Last committed block; initially genesis.</param>
/// <param name="Uncommitted">Blocks above it, by height.</param>
/// <param name="Inquiry">Fresh recovery nonce; null trusts the record.</param>
internal sealed record RecoveredState(SafetyRecord Record, Block LastCommitted, IReadOnlyList<Block> Uncommitted, UInt128? Inquiry = null)
{
    /// <summary>
    /// Whether the store knows <see cref="Record"/> to be up to date. Otherwise <see cref="PacemakerSettings.RecoveryTimeout"/> applies.
    /// </summary>
    public bool StoppedCleanly { get; init; }

    /// <summary>Whether the replica started without its data, and has not recovered since (<see cref="RecoveryRound.IsBlank"/>).</summary>
    public bool IsBlank { get; init; }

    /// <summary>QC stored with <see cref="LastCommitted"/>, if any. The record may be older.</summary>
    public QuorumCertificate? Certificate { get; init; }

    /// <summary>
    /// Committed ancestors without their own QC (<see cref="AncestorsOf"/>). Peers may lack them, and a crash may lose the last QC.
    /// </summary>
    public IReadOnlyList<Block> Ancestors { get; init; } = [];

    /// <summary>Collects the ancestors of a block for as long as each child is justified by statuses.</summary>
    public static IReadOnlyList<Block> AncestorsOf(Block last, Func<BlockId, Block?> find)
    {
        var ancestors = new List<Block>();
        var block = last;
        while (block is { Justify.Statement.Phase: Phase.Status } && find(block.Parent) is { } parent)
            ancestors.Add(block = parent);

        return ancestors;
    }

    /// <summary>The state of a replica that never ran.</summary>
    public static RecoveredState Fresh(ChainId chain) =>
        new(SafetyRecord.Initial(Block.GenesisCertificate(chain)), Block.Genesis(chain), []);
}

/// <summary>Sizes of a replica's retained input, all bounded.</summary>
/// <param name="Blocks">Uncommitted blocks, up to <see cref="ReplicaOptions.UncommittedBlocks"/>.</param>
/// <param name="Commands">Pending commands, within <see cref="MempoolBounds"/>.</param>
/// <param name="Bytes">Their bytes, within <see cref="MempoolBounds"/>.</param>
/// <param name="Shares">Signature shares, up to <see cref="MaxShares"/>.</param>
/// <param name="Orphans">Proposals lacking parents, up to four per proposer.</param>
internal readonly record struct Holdings(int Blocks, int Commands, long Bytes, int Shares, int Orphans)
{
    /// <summary>Pending local commands, up to <see cref="ReplicaOptions.MempoolCommands"/>.</summary>
    public int OwnCommands { get; init; }

    /// <summary>Pending local bytes, up to <see cref="ReplicaOptions.MempoolBytes"/>.</summary>
    public long OwnBytes { get; init; }

    /// <summary>Steps retained per signer: more than a replica resends at once.</summary>
    public static int StepsPerSigner(Committee committee) => 8 + committee.MaxFaulty;

    /// <summary>Maximum orphan count.</summary>
    public static int MaxOrphans(Committee committee) => Consensus.Orphans.MaxPerProposer * committee.Size;

    /// <summary>Maximum number of vote, complaint and end shares.</summary>
    public static int MaxShares(Committee committee) => committee.Size * ((2 * StepsPerSigner(committee)) + 1);
}

/// <summary>Replica status for monitoring.</summary>
internal sealed record ProtocolStatus(
    View View,
    ReplicaId Leader,
    Height Committed,
    View LockedView,
    View HighQcView,
    int UncommittedBlocks,
    int PendingCommands,
    long Timeouts,
    long Proposed)
{
    /// <summary>Current epoch.</summary>
    public Epoch Epoch { get; init; }

    /// <summary>The view of the last committed block.</summary>
    public View CommittedView { get; init; }

    /// <summary>Whether recovery is running, which excludes voting.</summary>
    public bool IsRemembering { get; init; }

    /// <inheritdoc cref="RecoveryRound.IsBlank"/>
    public bool IsBlank { get; init; }

    /// <summary>Whether the replica is blank, and knows of no vote in its epoch, so that it accepts the operator's founding.</summary>
    public bool MayFound { get; init; }

    /// <summary>Peers' clock offset, positive if ahead; null within tolerance. Beyond it, blocks are rejected.</summary>
    public TimeSpan? ClockDifference { get; init; }

    /// <summary>View that a QC must exceed before voting resumes; otherwise null.</summary>
    public View? Floor { get; init; }

    /// <summary>
    /// Whether a block with commands has lost its view, and the replica no longer waits for it. A Byzantine leader may hold its QC, and
    /// could have it committed with its old time until a later block is committed. Always false in typed format 1.
    /// </summary>
    public bool HasAbandonedCommands { get; init; }

    /// <summary>The oldest pending batch; null if there is none.</summary>
    internal BatchKey? OldestPending { get; init; }

    /// <summary>The approved epoch change that waits for its commit, or for the epoch's end certificate; null if there is none.</summary>
    internal BatchKey? UnfinishedChange { get; init; }

    /// <inheritdoc cref="PendingChange.LastDropped"/>
    internal Digest? DroppedDraft { get; init; }

    /// <summary>Whether the replica waits for nothing, so that its view cannot time out.</summary>
    internal bool IsIdle { get; init; }
}
