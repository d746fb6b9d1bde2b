using Akka.Remote.Transport;
using Google.Protobuf;

namespace HotStuff.Cluster;

/// <summary>A filtered connection of the management cluster.</summary>
internal sealed class OpsConnection : AssociationHandle, IHandleEventListener
{
    private readonly AssociationHandle _connection;
    private readonly OpsGate _gate;
    private IHandleEventListener? _above;
    private int _strikes;
    private volatile bool _isMet;
    private volatile bool _isOver;

    /// <summary>Wraps a connection before reading starts.</summary>
    public OpsConnection(AssociationHandle connection, OpsGate gate)
        : base(connection.LocalAddress, connection.RemoteAddress)
    {
        _connection = connection;
        _gate = gate;
        _ = ListenAsync();
    }

    /// <summary>Whether the handshake has arrived.</summary>
    public bool IsMet => _isMet;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => ReferenceEquals(this, obj);

    /// <inheritdoc/>
    public override int GetHashCode() => System.Runtime.CompilerServices.RuntimeHelpers.GetHashCode(this);

    /// <inheritdoc/>
    public override bool Write(ByteString payload) => _connection.Write(payload);

    /// <inheritdoc/>
#pragma warning disable CS0672 // Akka wants callers to give a reason, not implementations.
    public override void Disassociate() => End();
#pragma warning restore CS0672

    /// <inheritdoc/>
    public void Notify(IHandleEvent ev)
    {
        if (ev is Disassociated)
            _gate.Forget(this);
        if (ev is not InboundPayload payload)
        {
            _above!.Notify(ev);
        }
        else if (!_isOver && OpsFrames.Judge(payload.Payload.Memory) is { } refusal)
        {
            Refuse(refusal);
        }
        else if (!_isOver)
        {
            // This is the handshake, or Akka ends the connection.
            _isMet = true;
            _above!.Notify(payload);
        }
    }

    /// <summary>Counts a violation. Severe or repeated violations close the connection.</summary>
    public void Refuse(TransportRefusal reason)
    {
        _gate.Refuse(reason, RemoteAddress);
        if (reason >= TransportRefusal.Recipient && ++_strikes < InboundConnection.MaxStrikes)
            return;
        _isOver = true;
        End();
    }

    private void End()
    {
        _gate.Forget(this);
        _connection.Disassociate("it is over", Akka.Event.NoLogger.Instance);
    }

    private async Task ListenAsync()
    {
        _above = await ReadHandlerSource.Task;
        _connection.ReadHandlerSource.SetResult(this);
    }
}
