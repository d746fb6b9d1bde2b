using System.Collections.Concurrent;
using System.Collections.ObjectModel;
using Akka.Actor;
using HotStuff.Client;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Cluster;

/// <summary>
/// The only interface through which operator commands, the live page and dashboards access a running node. No operation but a false
/// <see cref="Found"/> can make the replica break its signing rules. Thread-safe.
/// </summary>
internal interface IOperatedNode : IManagedNode
{
    /// <summary>This replica's id.</summary>
    ReplicaId Self { get; }

    /// <summary>The chain and its validators.</summary>
    Genesis Genesis { get; }

    /// <summary>The current epoch's configuration.</summary>
    EpochConfiguration Configuration { get; }

    /// <summary>The owners' names in the current epoch.</summary>
    OwnerNames Owners { get; }

    /// <summary>This replica's validator entry. A follower's entry comes from the next epoch, or the last one that included it.</summary>
    Validator Description { get; }

    /// <summary>The node's counters.</summary>
    NodeCounters Counters { get; }

    /// <summary>Counters of rejected handshakes.</summary>
    LinkCounters Links { get; }

    /// <summary>The consensus system, for inspecting its actors, <see cref="TransportCounters"/> and <see cref="MailboxDrops"/>.</summary>
    ActorSystem ConsensusSystem { get; }

    IReadOnlyList<ActorSystem> IManagedNode.Systems => Ops is { } ops ? [ConsensusSystem, ops.System] : [ConsensusSystem];

    /// <summary>Whether the replica is paused (<see cref="Pause"/>).</summary>
    bool IsPaused { get; }

    /// <summary>Why the replica waits for its signer process, in one line; null if it is not waiting or has no signer process.</summary>
    string? SignerProblem { get; }

    /// <summary>Whether the next start would move the state to disk, because the chain has got a response quota since this one.</summary>
    bool WouldMoveToDisk { get; }

    /// <inheritdoc cref="LastVoteFile.Problem"/>
    string? LastVoteProblem { get; }

    OwnClients OwnClients { get; }

    /// <summary>Null for an in-memory store.</summary>
    string? DataDirectory { get; }

    /// <summary>Null if the node keeps no archive.</summary>
    ArchiveStatus? Archive { get; }

    /// <summary>The Unix time at which the node's owner last completed a backup; 0 if never.</summary>
    long LastBackupSeconds { get; }

    /// <summary>The replica's state and blocks; null if they cannot be inspected.</summary>
    InspectedReplica? Inspected { get; }

    /// <summary>Expiry times of the certificates and grants in use.</summary>
    ConcurrentDictionary<Expiring, Func<DateTimeOffset>> Expiries { get; }

    /// <summary>Reports the replica's status. The optional digest costs a pass over the state.</summary>
    /// <exception cref="OperationCanceledException">The replica did not respond in time.</exception>
    Task<NodeReport> ReportAsync(bool withDigest, CancellationToken cancellation);

    /// <summary>The links to the peers. A peer counts as authenticated only while it is connected.</summary>
    Task<PeersSnapshot> PeersAsync(CancellationToken cancellation);

    /// <summary>The newest blocks, highest first, including uncommitted ones and abandoned forks.</summary>
    /// <param name="most">The limit, 1 to <see cref="MaxBlocks"/>.</param>
    IReadOnlyList<BlockDescription> Blocks(int most);

    /// <summary>Evidence of equivocation.</summary>
    IReadOnlyList<Evidence> Evidence { get; }

    /// <summary>The live feed of all replicas; only of this one outside a management cluster.</summary>
    ClusterFeed Feed { get; }

    /// <summary>Withdraws the replica from consensus until <see cref="Resume"/>, as if partitioned. It still serves stored data.</summary>
    void Pause();

    /// <summary>Ends a pause.</summary>
    void Resume();

    /// <summary>Times out the current view: the replica complains to the next leaders. A view change still needs a quorum.</summary>
    void GiveUpView();

    /// <summary>Declares that a replica without data has never run. Ignored unless <see cref="ProtocolStatus.MayFound"/>.</summary>
    void Found(Epoch epoch);

    /// <summary>The number of client connections that have ended for this reason.</summary>
    long ClientDisconnects(ClientDisconnect reason);

    /// <summary>The maximum number of blocks that <see cref="Blocks"/> returns.</summary>
    const int MaxBlocks = 1000;
}

/// <summary>A replica's status for operators.</summary>
/// <param name="Status">The part that clients can see too.</param>
/// <param name="Holdings">Sizes of its buffers of peer messages; null during start-up.</param>
internal sealed record NodeReport(NodeStatus Status, Holdings? Holdings)
{
    /// <summary>The protocol's status; null during start-up.</summary>
    public ProtocolStatus? Protocol { get; init; }

    /// <summary>Null if the executor has answered in time.</summary>
    internal BusyExecutor? Busy { get; init; }

    /// <summary>Null unless a storage quota is in force.</summary>
    internal StateMachine.StorageUsage? Storage { get; init; }

    /// <summary>Null unless a command quota is in force.</summary>
    internal StateMachine.StorageUsage? CommandUsage { get; init; }

    internal IReadOnlyList<StateMachine.ResponseShare>? Responses { get; init; }

    /// <summary>How long commands have waited without a commit; null while view changes could explain the wait.</summary>
    internal TimeSpan? Stalled { get; init; }

    /// <summary>The peers that are connected, authenticated, and in this node's history.</summary>
    internal IReadOnlySet<ReplicaId> Connected { get; init; } = ReadOnlySet<ReplicaId>.Empty;

    /// <summary>Those of the <see cref="Connected"/> peers that send protocol messages.</summary>
    internal IReadOnlySet<ReplicaId> Heard { get; init; } = ReadOnlySet<ReplicaId>.Empty;

    /// <summary>Whether the node heard nobody moments ago, so that its other links may still be coming up.</summary>
    internal bool HasJustJoined { get; init; }

    /// <summary>The peers that are present, but in another history.</summary>
    internal IReadOnlySet<ReplicaId> Foreign { get; init; } = ReadOnlySet<ReplicaId>.Empty;

    /// <summary>The time since each peer's last protocol message, if it has sent one.</summary>
    internal IReadOnlyDictionary<ReplicaId, TimeSpan> Silences { get; init; } = ReadOnlyDictionary<ReplicaId, TimeSpan>.Empty;
}

/// <summary>A block's state at one replica.</summary>
internal enum BlockState
{
    /// <summary>The block is stored.</summary>
    Proposed,

    /// <summary>The block has a quorum certificate.</summary>
    Certified,

    /// <summary>The replica is locked on the block.</summary>
    Locked,

    /// <summary>The block is committed.</summary>
    Committed,
}

/// <summary>A block summary for operators.</summary>
/// <param name="Id">Its hash.</param>
/// <param name="Parent">Its parent's hash.</param>
/// <param name="Height">Its height.</param>
/// <param name="View">The view in which it was proposed.</param>
/// <param name="Proposer">Its proposer.</param>
/// <param name="Commands">Its command count.</param>
/// <param name="Bytes">The size of its encoding.</param>
/// <param name="State">Its state at this replica.</param>
internal sealed record BlockDescription(
    BlockId Id, BlockId Parent, Height Height, View View, ReplicaId Proposer, int Commands, int Bytes, BlockState State);
