using Akka.Actor;
using HotStuff.Cluster;
using HotStuff.Offline;

namespace HotStuff.NodeSimulation;

/// <summary>What the owners' real keys have signed for a restore that the chain did not take.</summary>
internal sealed class UnusedRestore
{
    private readonly NodeWorld _world;
    private readonly ReplicaId _sender;
    private readonly EpochConfiguration _epoch;
    private readonly CommandBatch _change;
    private readonly Handover _end;

    public UnusedRestore(NodeWorld world, ReplicaId sender, Backup backup, RestoreId id)
    {
        (_world, _sender, _epoch) = (world, sender, backup.Epochs.Latest);
        var salvage = world.Operator.Salvage(backup, [id], absent: []);
        (_change, _end) = (salvage.Next.ToChange(_epoch.Limits), salvage.ToHandover());
    }

    public void Offer(PeersSnapshot peers)
    {
        foreach (var link in peers.Links.Where(link => link.IsUp))
        {
            // The end does not prove its sender, so the member also sends it in the names of the others.
            var ends = _epoch.Committee.Validators.Select(named => WireEncoder.Encode(new EpochEnd(named, _end), link.Own));
            foreach (var frame in WireEncoder.Encode(new Forward(link.Own, _sender, [_change]), _epoch.Limits).Concat(ends))
                link.Target.Tell(frame, ActorRefs.NoSender);
            _world.Count("unused restores offered");
        }
    }
}
