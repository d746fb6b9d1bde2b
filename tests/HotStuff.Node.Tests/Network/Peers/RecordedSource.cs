using HotStuff.Cluster;
using HotStuff.Consensus;

namespace HotStuff.Network.Tests;

/// <summary>A connection that records what is reported about it.</summary>
internal sealed class RecordedSource : IFrameSource
{
    public List<TransportRefusal> Refusals { get; } = [];

    public ReplicaId? Peer { get; set; }

    public bool IsAuthenticated => Peer is not null;

    public void Refuse(TransportRefusal reason) => Refusals.Add(reason);

    public void Prove(IdentityProof proof) => Peer ??= proof.Replica;
}
