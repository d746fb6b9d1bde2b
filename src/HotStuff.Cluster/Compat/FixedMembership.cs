using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>The membership of an actor from a released setup: no epoch ends, and nobody leaves.</summary>
internal sealed class FixedMembership(ProtocolLimits limits) : IMembership, IMembershipSource
{
    public IMembership Now => this;

    public ChainHistory History { get; init; } = new(Epoch.Genesis, _ => null);

    public ObserverNodes Observers => ObserverNodes.None;

    public ProtocolLimits LimitsIn(Epoch epoch) => limits;

    public bool HasRemoved(ReplicaId replica) => false;

    public Height? LastHeightOf(ReplicaId replica) => null;
}
