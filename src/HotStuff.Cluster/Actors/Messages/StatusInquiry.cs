using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>
/// A status request that travels from the gateway through consensus and executor and back. Each actor fills in its part. It gives operators
/// and the management cluster their read-only view of the replica.
/// </summary>
/// <param name="Asker">The requester; opaque outside the gateway.</param>
/// <param name="Id">The request id.</param>
/// <param name="WithDigest">Whether to include the state digest, which costs a pass over the state.</param>
/// <param name="WithEvidence">Whether to include the evidence itself, not only its count.</param>
internal sealed record StatusInquiry(object Asker, long Id, bool WithDigest, bool WithEvidence = false) : IClientTraffic
{
    /// <summary>The protocol's status.</summary>
    public ProtocolStatus? Replica { get; init; }

    /// <summary>The certificate of the highest certified block that the replica has.</summary>
    public QuorumCertificate? HighestCertified { get; init; }

    /// <summary>Sizes of the protocol's buffers of peer messages.</summary>
    public Holdings? Holdings { get; init; }

    /// <summary>The links to the other replicas.</summary>
    public PeersSnapshot Peers { get; init; } = PeersSnapshot.Empty;

    /// <summary>The height of the last executed block.</summary>
    public Height Executed { get; init; }

    /// <summary>Commands executed since the process started.</summary>
    public long CommandsExecuted { get; init; }

    /// <summary>Duplicate commands skipped since the process started.</summary>
    public long DuplicatesSuppressed { get; init; }

    /// <summary>The state digest, if requested.</summary>
    public Digest? Digest { get; init; }

    internal StorageUsage? Storage { get; init; }

    internal IReadOnlyList<ResponseShare>? Responses { get; init; }

    /// <summary>Whether only the executor may answer, which shows that it has restored its state.</summary>
    internal bool AwaitsStart { get; init; }

    /// <summary>Null if the executor has answered.</summary>
    internal BusyExecutor? Busy { get; init; }

    internal ImmutableArray<ReplicaId> SlowValidators { get; init; } = [];

    internal StatusInquiry About(Replica replica, PeersSnapshot peers) => this with
    {
        Replica = replica.Status,
        HighestCertified = replica.HighestCertified,
        Holdings = replica.Holdings,
        SlowValidators = replica.SlowValidators,
        Peers = peers,
    };
}

/// <summary>Why the executor has not answered an inquiry itself.</summary>
/// <param name="For">For how long it is known to be busy.</param>
/// <param name="Hung">The request, if a single one is the cause.</param>
/// <param name="IsStarting">Whether it is still restoring its state.</param>
internal sealed record BusyExecutor(TimeSpan For, NamedRequest? Hung, bool IsStarting);
