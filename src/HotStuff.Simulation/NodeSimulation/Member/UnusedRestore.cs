using Akka.Actor;
using HotStuff.Client;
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
    private readonly ConsensusMessage[] _certificates = [];

    public UnusedRestore(NodeWorld world, ReplicaId sender, Backup backup, DateTimeOffset now)
    {
        (_world, _sender, _epoch) = (world, sender, backup.Epochs.Latest);
        var salvage = SalvageChoice.Decide(Salvage.ViewAt(now), backup.Certificate, isRestore: true);
        _change = world.Operator.ApprovedWithout(absent: null, NextEpoch.Draft(_epoch, salvage: salvage)).ToChange(_epoch.Limits);
        if (world.Plan.Mishap != Mishap.Drill)
            return;
        var (verifier, scope, last) = (backup.Epochs.History.Latest, _epoch.Committee.Scope, backup.Last);
        var closing = Block.Create(
            scope.Chain, last.Epoch, salvage.View, last.Height.Next, last.Time, sender, backup.Certificate, [_change], []);
        var (skip, end) = (new ComplaintStatement(last.Epoch, salvage.View.Previous), EndStatement.Of(scope.Chain, closing, _change));
        _certificates =
        [
            new NextView(sender, backup.Certificate, verifier.Combine(skip, SharesOf(scope.Complaint(skip))).Certificate!.Value),
            // The message does not prove its sender, so the member also sends it in the names of the others.
            .. _epoch.Committee.Validators.Select(named =>
                new EpochEnd(named, new Handover(verifier.Combine(end, SharesOf(scope.End(end))).Certificate!.Value, _change))),
        ];
    }

    public void Offer(PeersSnapshot peers)
    {
        foreach (var link in peers.Links.Where(link => link.IsUp))
        {
            var forwarded = WireEncoder.Encode(new Forward(link.Own, _sender, [_change]), _epoch.Limits);
            foreach (var frame in forwarded.Concat(_certificates.Select(message => WireEncoder.Encode(message, link.Own))))
                link.Target.Tell(frame, ActorRefs.NoSender);
            _world.Count(_certificates is [] ? "withdrawn restores offered" : "drills offered");
        }
    }

    private List<SignatureShare> SharesOf(byte[] statement) =>
    [
        .. _epoch.Validators.Select(one =>
            new SignatureShare(one.Replica, _world.Nodes[one.Replica.Index].Keys.Find(keys => keys.HasKeysOf(one))!.SignShare(statement))),
    ];
}
