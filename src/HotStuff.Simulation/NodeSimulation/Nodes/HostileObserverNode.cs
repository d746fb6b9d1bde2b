using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Network;

namespace HotStuff.NodeSimulation;

/// <summary>
/// Sends hostile messages over the links of an observer's real node: it votes, complains, claims a later epoch, floods the validators with
/// requests, and announces a validator's address as its own.
/// </summary>
internal sealed class HostileObserverNode(NodeWorld world, SimulatedNode node, Dice dice)
{
    // More than a validator admits in a second.
    private const int Flood = ObserverNodeGate.SharedPerSecond + (2 * ObserverNodeGate.OwnPerSecond);

    private int _floodsLeft = 2;

    private ChainId Chain => world.Genesis.ChainId;

    public static void Start(NodeWorld world, SimulatedNode node, Dice dice)
    {
        world.Note($"the observer {node.Id} is hostile");
        node.IsByzantine = true;
        var process = world.NewProcess($"attacker on {node.Id}");
        world.Launch(process, () => new HostileObserverNode(world, node, dice).RunAsync(process));
    }

    private async Task RunAsync(SimulatedProcess process)
    {
        var victim = Operator.AddressOf(dice.Below(world.Plan.Replicas));
        var notice = AddressNotice.Create(node.Keys[0], Chain, victim, process.Time.GetUtcNow());
        await HotStuffClient.ExchangeAddressesAsync(world.OptionsOf(process), [notice], TimeSpan.FromSeconds(2));
        while (!world.IsServed)
        {
            await process.Delay(dice.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(700)));
            if (await node.StatusAsync(process) is { HighestCertified: { } certificate } status)
                node.WithPeers(peers => Attack(peers, status, certificate));
        }
    }

    private void Attack(PeersSnapshot peers, NodeStatus status, QuorumCertificate certificate)
    {
        foreach (var link in peers.Links.Where(link => link.Proven))
        {
            var frame = FrameFor(link.Own, status, certificate);
            for (var copies = _floodsLeft > 0 && dice.Chance(200) && _floodsLeft-- > 0 ? Flood : 3; copies > 0; copies--)
                link.Target.Tell(frame, Akka.Actor.ActorRefs.NoSender);
        }
    }

    private OutboundFrame FrameFor(UInt128 token, NodeStatus status, QuorumCertificate certificate)
    {
        var vote = certificate.Statement with { View = status.View };
        var complaint = new ComplaintStatement(status.Epoch, status.View);
        var snapshot = node.Drive.Snapshots.All is [var oldest, ..] ? oldest.Manifest.Digest : default;
        return dice.Below(7) switch
        {
            0 => WireEncoder.Encode(new Vote(vote, Share(SignedBytes.Vote(Chain, vote))), token),
            1 => WireEncoder.Encode(
                new Complaint(complaint, Share(SignedBytes.Complaint(Chain, complaint)), certificate, null, null), token),
            2 => WireEncoder.Encode(new Inquiry(node.Id, 0) { InEpoch = dice.Pick([status.Epoch, status.Epoch.Next]) }, token),
            3 => WireEncoder.Encode(new ChecksumFrame(token, node.Id, FalseChecksums(status.Executed))),
            4 => WireEncoder.Encode(new RangeRequest(token, node.Id, 1, status.Oldest, Count: 1000, MaxBytes: 1 << 20)),
            5 => WireEncoder.Encode(new SnapshotRequest(token, node.Id, 1, snapshot, OfManifest: false, Piece: 0)),
            _ => WireEncoder.Encode(new BlockResponse(token, node.Id, dice.Between(2, 20), [], More: false)),
        };
    }

    private SignatureShare Share(byte[] statement) => new(node.Id, node.Keys[0].SignShare(statement));

    /// <summary>The true blocks with false outcomes. A validator that counted them would report that it has diverged.</summary>
    private ChecksumExchange FalseChecksums(Height executed)
    {
        var blocks = Enumerable.Range(1, (int)Math.Min(executed.Number, ChecksumExchange.MaxChecksums))
            .Select(height => world.Chain.Find(new Height(height)))
            .TakeWhile(block => block is not null);
        return new(0, ChecksumExchange.MaxChecksums, 1, [.. blocks.Select(block => BlockChecksums.Of(block!, [], writes: 1))]);
    }
}
