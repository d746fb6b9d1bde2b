using System.Text;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using HotStuff.Consensus;

namespace HotStuff.Network;

/// <summary>
/// A connection that Akka.Remote opened. The peer may return only a handshake with the dialled address, and control frames.
/// </summary>
internal sealed class OutboundConnection(AssociationHandle below, PeerGate gate, Address peer) : FilteredConnection(below, peer)
{
    private readonly DotNettySender? _dotNetty = DotNettySocket.ChannelOf(below) is { } channel ? gate.SenderOf(channel) : null;
    private ReplicaId? _replica;
    private bool _hasHandshake;

    public SendBacklog Backlog => (Below as SocketConnection)?.Backlog ?? _dotNetty?.Backlog ?? default;

    /// <inheritdoc cref="PeerSendQueue.MaxResponseBytes"/>
    public int? MaxResponseBytes => (Below as SocketConnection)?.MaxResponseBytes ?? _dotNetty?.MaxResponseBytes;

    private bool IsStranger => Below is SocketConnection { IsStranger: true };

    public override bool Write(ByteString payload)
    {
        var isAllowed = !IsStranger
            || (AkkaFrame.TryParse(payload.Memory) is { } frame && MaySend(Encoding.UTF8.GetString(frame.Manifest.Span)));
        if (!isAllowed || _dotNetty?.BufferedBytes >= gate.MaxQueuedBytes)
        {
            gate.Links.CountUnsent();
            return true;
        }

        _dotNetty?.NoteWriting();
        var isWritten = Below.Write(payload);
        _dotNetty?.NoteWritten();
        return isWritten;
    }

    /// <summary>
    /// Sends to the peer's entry actor: directly with the socket transport, and otherwise through <paramref name="remote"/>.
    /// A closed connection silently loses the message.
    /// <paramref name="among"/> is given if the peer is an observer, for which no frame is urgent.
    /// </summary>
    public void Write(IActorRef remote, AkkaFrameWriter envelope, OutboundFrame frame, ObserverNodes? among = null)
    {
        if (!MaySend(frame.Manifest))
        {
            gate.Links.CountUnsent();
            return;
        }

        var urgency = among is not null && frame.Urgency == Urgency.Protocol ? Urgency.Lane : frame.Urgency;
        if (Below is not SocketConnection connection)
        {
            if (urgency == Urgency.Protocol || _dotNetty is null)
                remote.Tell(frame, ActorRefs.NoSender);
            else
                _dotNetty.SendLater(remote, envelope, frame, urgency, among);
            return;
        }

        if (urgency != Urgency.Protocol)
        {
            connection.WriteLater(envelope, frame, urgency, among);
            return;
        }

        Span<byte> head = stackalloc byte[envelope.MaxHeadSize];
        head = head[..envelope.WriteHead(head, frame.Manifest, frame.Bytes.Length)];
        connection.Write(head, frame.Bytes, AkkaFrameWriter.TailOf(frame.Manifest));
    }

    /// <summary>
    /// Closes the connection if its certificate had an unknown key. The key may be known by now, and a new connection checks it again.
    /// </summary>
    public void Reconsider()
    {
        if (IsStranger)
            Close();
    }

    /// <summary>Otherwise a former peer could keep receiving the messages for its successor, just by sending heartbeats.</summary>
    public void CloseIfFormerPeer()
    {
        if (!gate.IsStillAt(RemoteAddress, _replica) || gate.HasLapsed((Below as SocketConnection)?.Proof))
            Close();
    }

    protected override bool Admits(ReadOnlyMemory<byte> bytes)
    {
        switch (AkkaFrame.TryParse(bytes))
        {
            case { Kind: AkkaFrameKind.Associate } frame when !_hasHandshake && frame.Origin!.Equals(RemoteAddress):
                _hasHandshake = true;
                _replica = gate.Setup.ReplicaAt(RemoteAddress);
                gate.Links.Add(RemoteAddress, this);
                return true;
            case { Kind: AkkaFrameKind.Heartbeat } when _hasHandshake:
            case { Kind: AkkaFrameKind.Disassociate }:
                return true;
            case { Kind: AkkaFrameKind.Acknowledgement, IsSystem: false } when _hasHandshake:
                return false;
            case var frame:
                gate.Log.Refuse(ReasonOf(frame), RemoteAddress);
                Reject();
                return false;
        }
    }

    protected override void Forget()
    {
        _dotNetty?.Close();
        gate.Links.Remove(RemoteAddress, this);
    }

    private bool MaySend(string manifest) => !IsStranger || !Manifests.HasCommands(manifest);

    private TransportRefusal ReasonOf(AkkaFrame? frame) => frame switch
    {
        null => TransportRefusal.Malformed,
        { Kind: AkkaFrameKind.Associate } when !_hasHandshake => TransportRefusal.NotAPeer,
        _ => TransportRefusal.OutOfPlace,
    };
}
