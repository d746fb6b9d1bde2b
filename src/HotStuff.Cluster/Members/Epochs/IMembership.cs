using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>Where an actor finds the membership.</summary>
internal interface IMembershipSource
{
    /// <summary>Read it once for each decision, because another thread may replace it.</summary>
    IMembership Now { get; }
}

/// <summary>What actors need of a <see cref="Membership"/>. Those from released setups have no genesis file to derive one from.</summary>
internal interface IMembership
{
    ChainHistory History { get; }

    /// <summary>The past, current and proposed observers. One whose promotion is proposed counts as an invited validator.</summary>
    ObserverNodes Observers { get; }

    /// <summary>An epoch's limits; for an unknown epoch, the largest that the chain allows.</summary>
    ProtocolLimits LimitsIn(Epoch epoch);

    /// <summary>
    /// Whether a node has left. It stays linked for a while, but must not learn what the others do next. The latest epoch counts, because
    /// a replica that is catching up gets today's commands while it is in an earlier one.
    /// </summary>
    bool HasRemoved(ReplicaId replica);

    /// <summary>The last block that a removed node may read, which closed its last epoch; null for any other node.</summary>
    Height? LastHeightOf(ReplicaId replica);
}
