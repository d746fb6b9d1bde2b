using System.Text;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace HotStuff.Cluster;

/// <summary>
/// A connection that Akka.Remote opened. The peer may return only a handshake with the dialled address, and control frames.
/// </summary>
internal sealed class OutboundConnection : AssociationHandle, IHandleEventListener
{
    private readonly AssociationHandle _connection;
    private readonly PeerGate _gate;
    private readonly Address _peer;
    private IHandleEventListener? _above;
    private bool _isMet;
    private volatile bool _isOver;

    public OutboundConnection(AssociationHandle connection, PeerGate gate, Address peer)
        : base(connection.LocalAddress, connection.RemoteAddress)
    {
        _connection = connection;
        _gate = gate;
        _peer = peer;
        _ = ListenAsync();
    }

    private bool IsStranger => _connection is SocketConnection { IsStranger: true };

    /// <inheritdoc/>
    public override bool Write(ByteString payload)
    {
        if (!IsStranger || AkkaFrame.TryParse(payload.Memory) is { } frame && MaySay(Encoding.UTF8.GetString(frame.Manifest.Span)))
            return _connection.Write(payload);
        _gate.Links.CountUnsent();
        return true;
    }

    /// <summary>Sends to the peer's entry actor. A closed connection silently loses the message.</summary>
    public void Write(AkkaFrameWriter envelope, OutboundFrame frame)
    {
        if (!MaySay(frame.Manifest))
        {
            _gate.Links.CountUnsent();
            return;
        }

        Span<byte> head = stackalloc byte[envelope.MaxHeadSize];
        head = head[..envelope.WriteHead(head, frame.Manifest, frame.Bytes.Length)];
        var tail = AkkaFrameWriter.TailOf(frame.Manifest);
        if (_connection is SocketConnection connection)
            connection.Write(head, frame.Bytes, tail);
        else
            _connection.Write(UnsafeByteOperations.UnsafeWrap((byte[])[.. head, .. frame.Bytes, .. tail]));
    }

    /// <inheritdoc/>
#pragma warning disable CS0672 // Akka wants callers to give a reason, not implementations.
    public override void Disassociate() => End();
#pragma warning restore CS0672

    /// <inheritdoc/>
    public override bool Equals(object? obj) => ReferenceEquals(this, obj);

    /// <inheritdoc/>
    public override int GetHashCode() => System.Runtime.CompilerServices.RuntimeHelpers.GetHashCode(this);

    /// <inheritdoc/>
    public void Notify(IHandleEvent ev)
    {
        if (ev is Disassociated)
            _gate.Links.Remove(_peer, this);
        if (ev is not InboundPayload payload)
            _above!.Notify(ev);
        else if (!_isOver)
            Handle(payload);
    }

    /// <summary>Disconnects if the remote key was unknown, since it may be known now.</summary>
    public void Reconsider()
    {
        if (IsStranger)
            End();
    }

    private bool MaySay(string manifest) => !IsStranger || !Manifests.HasCommands(manifest);

    private void Handle(InboundPayload payload)
    {
        var frame = AkkaFrame.TryParse(payload.Payload.Memory);
        switch (frame)
        {
            case { Kind: AkkaFrameKind.Associate } when !_isMet && frame.Value.Origin!.Equals(_peer):
                _isMet = true;
                _gate.Links.Add(_peer, this);
                _above!.Notify(payload);
                break;
            case { Kind: AkkaFrameKind.Heartbeat } when _isMet:
            case { Kind: AkkaFrameKind.Disassociate }:
                _above!.Notify(payload);
                break;
            case { Kind: AkkaFrameKind.Acknowledgement, IsSystem: false } when _isMet:
                break;
            default:
                _isOver = true;
                _gate.Refuse(ReasonOf(frame), _peer);
                End();
                break;
        }
    }

    private TransportRefusal ReasonOf(AkkaFrame? frame) => frame switch
    {
        null => TransportRefusal.Malformed,
        { Kind: AkkaFrameKind.Associate } when !_isMet => TransportRefusal.NotAPeer,
        _ => TransportRefusal.OutOfPlace,
    };

    private void End() => _connection.Disassociate("it is over", Akka.Event.NoLogger.Instance);

    private async Task ListenAsync()
    {
        _above = await ReadHandlerSource.Task;
        _connection.ReadHandlerSource.SetResult(this);
    }
}
