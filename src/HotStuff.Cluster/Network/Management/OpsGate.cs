using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using HotStuff.Transport;
using AkkaTransport = Akka.Remote.Transport.Transport;

namespace HotStuff.Network;

/// <summary>
/// Inbound filter of the management cluster. It drops frames that <see cref="OpsFrames"/> rejects and disconnects their senders.
/// </summary>
internal sealed class OpsGate(AkkaTransport below, ExtendedActorSystem system) : TransportFilter(below, system)
{
    /// <summary>Limit of inbound connections.</summary>
    public const int MaxConnections = 512;

    private readonly ConnectionLimit<Connection> _inbound =
        new(MaxConnections, link => !link.HasHandshake, link => link.Refuse(TransportRefusal.TooManyConnections));

    public override async Task<AssociationHandle> Associate(Address remoteAddress) =>
        new Connection(await Below.Associate(remoteAddress), this);

    public override void Notify(IAssociationEvent ev)
    {
        if (ev is not InboundAssociation inbound)
        {
            Above.Notify(ev);
            return;
        }

        var link = new Connection(inbound.Association, this);
        if (_inbound.TryMakeRoom())
            _inbound.Add(link);
        else
            link.Refuse(TransportRefusal.TooManyConnections);
        Above.Notify(new InboundAssociation(link));
    }

    private sealed class Connection(AssociationHandle below, OpsGate gate) : FilteredConnection(below, below.RemoteAddress)
    {
        private int _strikes;
        private volatile bool _hasHandshake;

        public bool HasHandshake => _hasHandshake;

        public override bool Write(ByteString payload) => Below.Write(payload);

        /// <summary>Counts a violation. Severe or repeated violations close the connection.</summary>
        public void Refuse(TransportRefusal reason)
        {
            gate.Log.Refuse(reason, RemoteAddress);
            if (reason < TransportRefusal.Recipient || ++_strikes >= InboundConnection.MaxStrikes)
                Reject();
        }

        protected override bool Admits(ReadOnlyMemory<byte> bytes)
        {
            if (OpsFrames.Judge(bytes) is { } refusal)
            {
                Refuse(refusal);
                return false;
            }

            // The first admitted frame is the handshake; otherwise Akka closes the connection.
            _hasHandshake = true;
            return true;
        }

        protected override void Forget() => gate._inbound.Remove(this);

        protected override void Close()
        {
            Forget();
            base.Close();
        }
    }
}
