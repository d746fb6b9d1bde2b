using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>A connection that notes what is said of it.</summary>
internal sealed class RecordedSource : IFrameSource
{
    public List<TransportRefusal> Refusals { get; } = [];

    public ReplicaId? Peer { get; set; }

    public bool IsProven => Peer is not null;

    public void Refuse(TransportRefusal reason) => Refusals.Add(reason);

    public void Prove(ReplicaId peer) => Peer ??= peer;
}
