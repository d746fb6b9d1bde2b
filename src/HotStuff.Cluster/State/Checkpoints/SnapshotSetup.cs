using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateStore;
using HotStuff.Storage;
using HotStuff.Sync;

namespace HotStuff.Cluster;

/// <summary>The dependencies of the <see cref="SnapshotActor"/>.</summary>
internal sealed record SnapshotSetup
{
    /// <summary>The current epoch's validators.</summary>
    public required Committee Committee { get; init; }

    public required IReplicaSigner Signer { get; init; }

    /// <summary>Combines shares.</summary>
    public required MessageVerifier Verifier { get; init; }

    /// <summary>Null for a host that does not follow epochs.</summary>
    public Func<ChainHistory>? History { get; init; }

    public required Func<Epoch, ProtocolLimits> LimitsIn { get; init; }

    public required IReplicaStore Store { get; init; }

    public required IStateBackend Backend { get; init; }

    /// <summary>The checkpoints that peers are fetching, which must not be pruned.</summary>
    public required ServedCheckpoints? Served { get; init; }

    /// <summary>Blocks must not be pruned before it has them.</summary>
    public Archiver? Archive { get; init; }

    /// <summary>Is told when more than f validators have another snapshot.</summary>
    public BlockChecksums? Checksums { get; init; }

    /// <summary>A removed node gets no digests, with which it could test guesses of the later state.</summary>
    public Func<ReplicaId, bool> IsRemoved { get; init; } = _ => false;

    public required IActorRef Peers { get; init; }
}
