using HotStuff.Cluster;
using HotStuff.Crypto;

namespace HotStuff.TestKit;

/// <summary>Options for an <see cref="ActorCluster"/>.</summary>
public sealed record ActorClusterOptions
{
    /// <summary>The number of replicas, 1 to 64; 4 by default.</summary>
    public int Replicas { get; init; } = 4;

    /// <summary>The chain, by default that of <c>hotstuff keygen</c>.</summary>
    public ChainOptions Chain { get; init; } = ChainOptions.Default;

    /// <summary>
    /// The names of the chain's <see cref="TestAuthorities"/>, for <see cref="ActorCluster.As"/>. By default there are none, and clients
    /// need no grant.
    /// </summary>
    public IReadOnlyList<string> Authorities { get; init; } = [];

    /// <summary>Decides the keys and the order of concurrent work. A scenario does exactly the same in every run with one seed.</summary>
    public int Seed { get; init; } = 1;

    internal Func<NodeSettings, NodeSettings> Settings { get; init; } = settings => settings;
}
