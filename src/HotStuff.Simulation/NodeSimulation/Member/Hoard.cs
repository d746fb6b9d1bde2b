using Akka.Actor;
using HotStuff.Cluster;
using HotStuff.Network;
using HotStuff.Sync;

namespace HotStuff.NodeSimulation;

/// <summary>
/// The disks and signed messages that a hostile member has had. It offers them over the links of its real node, but bypasses that node's
/// own checks, as a modified binary would.
/// </summary>
internal sealed class Hoard(NodeWorld world, SimulatedNode node, Dice dice)
{
    private const int PerRound = 6;

    private readonly List<OldDisk> _disks = [];
    private readonly List<InboundFrame> _messages = [];
    private readonly WireDecoder _decoder =
        new(world.Genesis.ChainId, _ => true, _ => world.Genesis.Limits.Largest, world.Genesis.Limits.Largest);

    // The number of messages when the last disk was kept. Later ones are not old yet.
    private int _oldMessages;

    /// <summary>A disk of an abandoned history if there is one, or else the latest.</summary>
    private OldDisk? Worst => _disks.FindLast(IsAbandoned) ?? _disks.LastOrDefault();

    public void KeepDisk()
    {
        _disks.Add(new OldDisk(node.Drive));
        _oldMessages = _messages.Count;
    }

    public bool KeepMessage(PeerMessageInFlight message)
    {
        if ((message.From == node.Machine || message.To == node.Machine) && message.Manifest is Manifests.Proposal or Manifests.Vote
            or Manifests.Complaint or Manifests.NextView or Manifests.Recollection or Manifests.EndShare or Manifests.EpochEnd)
        {
            _messages.Add(message.Received);
        }

        return false;
    }

    public void RepeatMessages(PeersSnapshot peers)
    {
        var end = dice.Chance(500) ? _oldMessages : dice.Between(0, _oldMessages);
        foreach (var frame in _messages[Math.Max(0, end - PerRound)..end])
        {
            if (_decoder.Decode(frame, out _) is ProtocolMessage old)
                Send(peers, "old messages", token => [WireEncoder.Encode(old.Message, token)]);
        }
    }

    /// <summary>Forwards the first lost batches, because a session's commands run in order, or else any.</summary>
    public void ForwardBatches(PeersSnapshot peers)
    {
        if (Worst is not { } disk)
            return;
        var blocks = IsAbandoned(disk) ? _disks.SelectMany(one => one.Blocks).Where(world.Chain.IsAbandoned) : disk.Blocks;
        var batches = blocks.SelectMany(block => block.Batches).ToList();
        var some = batches.Skip(dice.Chance(500) ? 0 : dice.Below(batches.Count)).Take(PerRound).ToList();
        Send(
            peers,
            IsAbandoned(disk) ? "lost batches" : "old batches",
            token => WireEncoder.Encode(new Forward(token, node.Id, [.. some]), world.Operator.Current.Limits));
    }

    public bool AnswerFromOldDisk(PeerMessageInFlight message)
    {
        if (message.To != node.Machine
            || message.Manifest is not (Manifests.BlockRequest or Manifests.RangeRequest or Manifests.SnapshotRequest)
            || Worst is not { } disk
            || _decoder.Decode(message.Received, out _) is not TokenMessage asked || SyncFrames.Read(asked) is not SyncRequest request)
        {
            return false;
        }

        var server = new SyncServer(disk, _ => world.Genesis.Limits, _ => world.Genesis.Limits.MaxBlockBytes, served: null);
        var response = server.Answer(asked.From, request);
        if (response is SyncResponse.Blocks blocks && disk.Checkpoint is { } checkpoint)
        {
            response = blocks with { Checkpoint = new Unverified<CheckpointCertificate>(checkpoint) };
            var isAbandoned = disk.Find(checkpoint.Statement.Block) is { } block && world.Chain.IsAbandoned(block);
            world.Count(isAbandoned ? "abandoned checkpoints offered" : "old checkpoints offered");
        }

        node.WithPeers(peers =>
        {
            if (peers.Find(asked.From) is { } link)
                link.Target.Tell(SyncFrames.Encode(response, link.Own, node.Id), ActorRefs.NoSender);
        });
        return true;
    }

    /// <summary>Copies an abandoned checkpoint into the data directory, from which the node serves backups and proofs.</summary>
    public void PlantCheckpoint()
    {
        if (world.Chain.History is not null && _disks.FindLast(IsAbandoned) is { } disk
            && disk.Checkpoint?.Height > node.Drive.Blocks.CommittedHeight)
        {
            disk.CopyCheckpointTo(node.Drive);
        }
    }

    private bool IsAbandoned(OldDisk disk) => disk.FindCommitted(disk.CommittedHeight) is { } last && world.Chain.IsAbandoned(last);

    private void Send(PeersSnapshot peers, string what, Func<UInt128, IReadOnlyList<OutboundFrame>> encode)
    {
        foreach (var link in peers.Links.Where(link => link.IsUp))
        {
            foreach (var frame in encode(link.Own))
            {
                link.Target.Tell(frame, ActorRefs.NoSender);
                world.Count($"{what} offered");
            }
        }
    }
}
