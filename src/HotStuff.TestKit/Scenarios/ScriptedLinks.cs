using System.Buffers;
using System.Runtime.ExceptionServices;
using System.Text;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Network;
using HotStuff.NodeSimulation;

namespace HotStuff.TestKit;

/// <summary>Cuts the links between replicas, and drops or holds the messages that a test selects.</summary>
internal sealed class ScriptedLinks
{
    private const int MaxHeld = 100_000;

    private readonly ScriptedWorld _script;
    private readonly Dictionary<Machine, int> _replicas;
    private readonly WireDecoder _decoder;
    private readonly List<(Func<ReplicaMessage, bool> Matches, bool Holds)> _filters = [];
    private readonly List<Action> _held = [];

    public ScriptedLinks(ScriptedWorld script)
    {
        _script = script;
        _replicas = World.Nodes.ToDictionary(node => node.Machine, node => node.Id.Index);
        _decoder = new WireDecoder(World.Genesis.Committee, World.Genesis.Limits);
        World.Network.Connected += (near, far, port) =>
        {
            if (port == World.Nodes[0].Address.Ports.Consensus)
                Watch(near, _replicas[near.Owner.Machine], _replicas[far.Owner.Machine]);
        };
    }

    /// <summary>Receives each message that passes the filters, before it is sent.</summary>
    public Action<ReplicaMessage>? Sending { get; set; }

    private NodeWorld World => _script.World;

    public void Partition(HashSet<int> side) => World.Network.Cuts.Add((from, to) =>
        _replicas.TryGetValue(from, out var one) && _replicas.TryGetValue(to, out var other) && side.Contains(one) != side.Contains(other));

    public void Filter(Func<ReplicaMessage, bool> matches, bool holds) => _filters.Add((matches, holds));

    public void Heal()
    {
        World.Network.Cuts.Clear();
        _filters.Clear();
        _held.ForEach(send => send());
        _held.Clear();
    }

    // A fragmented message is reassembled, so that a filter decides once about all of it.
    private void Watch(SimulatedStream stream, int from, int to)
    {
        var fragments = new Fragments();
        AkkaFrameWriter? envelope = null;
        stream.Tap = new FrameTap(isLittleEndian: true, bytes =>
        {
            if (AkkaFrame.TryParse(bytes.AsMemory(FrameTap.PrefixSize)) is not { Kind: AkkaFrameKind.Message } parsed)
            {
                stream.Send(bytes);
                return;
            }

            envelope ??= new AkkaFrameWriter(Encoding.UTF8.GetString(parsed.Recipient.Span));
            var frame = new InboundFrame(Encoding.UTF8.GetString(parsed.Manifest.Span), parsed.Payload);
            if (frame.Manifest is Manifests.Fragment)
            {
                if (fragments.Add(frame.Bytes.Span, int.MaxValue) is not { } whole)
                    return;
                frame = new InboundFrame(Encoding.UTF8.GetString(Fragments.ManifestOf(frame.Bytes.Span)), whole);
            }

            var message = new ReplicaMessage(from, to, KindOf(frame), frame, ViewOf);
            Route(message, () => Send(stream, envelope, message));
        }).Write;
    }

    private void Route(ReplicaMessage message, Action send)
    {
        try
        {
            var match = _filters.FindIndex(filter => filter.Matches(message));
            if (match < 0)
                send();
            else if (_filters[match].Holds)
                _held.Add(_held.Count < MaxHeld ? send : throw _script.Failure($"{MaxHeld} messages are held. Call Heal, or use Drop."));
        }
        catch (Exception exception)
        {
            _script.TestFailure ??= ExceptionDispatchInfo.Capture(exception);
        }
    }

    private void Send(SimulatedStream stream, AkkaFrameWriter envelope, ReplicaMessage message)
    {
        Sending?.Invoke(message);
        var frame = message.Forgery?.Received() ?? message.Frame;
        var bytes = new ArrayBufferWriter<byte>();
        new Outgoing(envelope.Message(frame.Manifest, frame.Bytes.Span)).WriteTo(bytes);
        stream.Send(bytes.WrittenSpan.ToArray());
    }

    private long? ViewOf(InboundFrame frame) => _decoder.Decode(frame, out _) switch
    {
        ProtocolMessage { Message: Proposal proposal } => proposal.Block.View.Number,
        ProtocolMessage { Message: ForwardedProposal forwarded } => forwarded.Proposal.Block.View.Number,
        ProtocolMessage { Message: Vote vote } => vote.Statement.View.Number,
        ProtocolMessage { Message: Complaint complaint } => complaint.Statement.View.Number,
        // A block's header begins with its version, its epoch and its view.
        DisseminationFrame { Message: CompactProposal compact } => new CanonicalReader(compact.Header.Span[(1 + sizeof(long))..]).Int64(),
        _ => null,
    };

    private ReplicaMessageKind KindOf(InboundFrame frame) => frame.Manifest switch
    {
        Manifests.Proposal or Manifests.ForwardedProposal => ReplicaMessageKind.Proposal,
        Manifests.Vote => ReplicaMessageKind.Vote,
        Manifests.Complaint => ReplicaMessageKind.Complaint,
        Manifests.NextView => ReplicaMessageKind.NextView,
        Manifests.Forward => ReplicaMessageKind.Commands,
        Manifests.BlockResponse or Manifests.RangeResponse => ReplicaMessageKind.Blocks,
        Manifests.SnapshotResponse => ReplicaMessageKind.Snapshot,
        Manifests.Spread => (_decoder.Decode(frame, out _) as DisseminationFrame)?.Message switch
        {
            CompactProposal => ReplicaMessageKind.Proposal,
            LaneBatch or Parts => ReplicaMessageKind.Commands,
            _ => ReplicaMessageKind.Other,
        },
        _ => ReplicaMessageKind.Other,
    };
}
