using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>Replicas on this machine that do not outlive this process.</summary>
internal interface IReplicaCluster : IAsyncDisposable
{
    ClusterDirectory Directory { get; }

    Genesis Genesis { get; }

    /// <summary>Starts some of the replicas, a quorum at least, and waits until each of them answers clients.</summary>
    Task StartAsync(IReadOnlyList<ReplicaId> members, TimeSpan bound, CancellationToken cancellationToken);

    bool IsRunning(ReplicaId id);

    /// <summary>The exit reason of a replica that stopped by itself, otherwise null.</summary>
    string? Problem(ReplicaId id);
}
