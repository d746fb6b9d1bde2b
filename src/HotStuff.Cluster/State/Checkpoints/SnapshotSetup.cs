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

    public required KnownEpochs Membership { get; init; }

    public required IReplicaStore Store { get; init; }

    public required IStateBackend Backend { get; init; }

    /// <summary>The checkpoints that peers are fetching, which must not be pruned.</summary>
    public required ServedCheckpoints Served { get; init; }

    /// <summary>Blocks must not be pruned before it has them.</summary>
    public Archiver? Archive { get; init; }

    /// <summary>Is told when more than f validators have another snapshot.</summary>
    public required BlockChecksums Checksums { get; init; }

    public required IActorRef Peers { get; init; }
}
