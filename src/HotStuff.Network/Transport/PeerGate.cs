using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.ComponentModel;
using System.Text;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Remote;
using Akka.Remote.Transport;
using Google.Protobuf;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>The peers that a <see cref="PeerGate"/> admits.</summary>
internal sealed class PeerGateSetup(IReadOnlyList<PeerAddress> peers) : Setup
{
    /// <summary>Recipient of peer messages, under <c>/user</c>.</summary>
    public const string EntryActor = "replica";

    private volatile IReadOnlyList<PeerAddress> _peers = peers;

    public IReadOnlyList<PeerAddress> Peers
    {
        get => _peers;
        set
        {
            _peers = value;
            Changed();
        }
    }

    public ReplicaId? ReplicaAt(Address address) =>
        _peers.FirstOrDefault(peer => peer.Port == address.Port && HostNames.InAddress(peer.Host) == address.Host)?.Replica;

    /// <summary>Frame limit of the current epoch.</summary>
    public Func<int> MaxFrameBytes { get; init; } = () => int.MaxValue;

    public Action Changed { get; set; } = () => { };
}

/// <summary>Provides the <see cref="PeerGate"/> for <c>akka.remote.adapters</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PeerGateProvider : ITransportAdapterProvider
{
    /// <inheritdoc/>
    public Transport Create(Transport wrappedTransport, ExtendedActorSystem system) => new PeerGate(wrappedTransport, system);
}

/// <summary>
/// Inbound filter between the transport and Akka.Remote. It answers handshakes, parses frames and delivers each <see cref="InboundFrame"/>
/// to the entry actor. Akka.Remote sees only control frames on its own outbound connections.
/// </summary>
/// <remarks>
/// Akka's handshake only claims an identity; <see cref="PeersActor"/> authenticates later. So connections with the same name coexist,
/// whereas Akka.Remote would close the older one.
/// </remarks>
internal sealed class PeerGate : Transport, IAssociationEventListener
{
    /// <summary>Limit of unauthenticated connections per claimed replica.</summary>
    public const int MaxUnproven = 8;

    private readonly Transport _below;
    private readonly ExtendedActorSystem _system;
    private readonly RefusalLog _log;
    private readonly PeerGateSetup _setup;
    private readonly TimeSpan _heartbeat;
    private readonly TimeSpan _patience;
    private readonly TimeSpan _handshake;
    private readonly ConcurrentDictionary<InboundConnection, bool> _inbound = new();
    private volatile FrozenSet<Address> _peers = FrozenSet<Address>.Empty;
    private Address? _local;
    private ICancelable? _ticking;
    private IActorRef? _entry;

    public PeerGate(Transport below, ExtendedActorSystem system)
    {
        _below = below;
        _system = system;
        System = system;
        Config = below.Config;
        SchemeIdentifier = below.SchemeIdentifier;
        MaximumPayloadBytes = below.MaximumPayloadBytes;
        Links = OutboundConnections.Of(system);
        _log = new RefusalLog(system, TimeProvider.System);
        _setup = system.Settings.Setup.Get<PeerGateSetup>() is { HasValue: true } setup ? setup.Value : new PeerGateSetup([]);
        var remote = system.Settings.Config.GetConfig("akka.remote");
        _heartbeat = remote.GetTimeSpan("transport-failure-detector.heartbeat-interval");
        _patience = _heartbeat + remote.GetTimeSpan("transport-failure-detector.acceptable-heartbeat-pause");
        _handshake = remote.GetTimeSpan("handshake-timeout");
    }

    public OutboundConnections Links { get; }

    public ByteString Handshake { get; private set; } = ByteString.Empty;

    public ReadOnlyMemory<byte> EntryPath { get; private set; }

    /// <inheritdoc/>
    public override bool IsResponsibleFor(Address remote) => _below.IsResponsibleFor(remote);

    /// <inheritdoc/>
    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var (local, below) = await _below.Listen();
        _local = local;
        _setup.Changed = NotePeers;
        NotePeers();
        EntryPath = Encoding.UTF8.GetBytes($"{PathOf(local)}/user/{PeerGateSetup.EntryActor}");
        Handshake = AkkaFrameWriter.Associate(local, AddressUidExtension.Uid(_system));
        _ticking = _system.Scheduler.Advanced.ScheduleRepeatedlyCancelable(_heartbeat, _heartbeat, Tick);
        var above = new TaskCompletionSource<IAssociationEventListener>();
        // Accept connections only after Akka.Remote has started.
        _ = above.Task.ContinueWith(_ => below.TrySetResult(this), TaskScheduler.Default);
        return (local, above);
    }

    /// <inheritdoc/>
    public override async Task<AssociationHandle> Associate(Address remoteAddress) => IsPeer(remoteAddress)
        ? new OutboundConnection(await _below.Associate(remoteAddress), this, remoteAddress)
        : throw new InvalidAssociationException($"{remoteAddress} is not a validator");

    /// <inheritdoc/>
    public override Task<bool> Shutdown()
    {
        _ticking?.Cancel();
        return _below.Shutdown();
    }

    /// <inheritdoc/>
    public override Task<bool> ManagementCommand(object message) => _below.ManagementCommand(message);

    /// <inheritdoc/>
    public void Notify(IAssociationEvent ev)
    {
        if (ev is not InboundAssociation inbound)
            return;
        var link = new InboundConnection(inbound.Association, this);
        _inbound[link] = true;
        link.Begin();
    }

    public static string PathOf(Address address) => $"akka.{address.Protocol}://{address.System}@{address.Host}:{address.Port}";

    /// <summary>Whether a frame exceeds this epoch's limit, as another epoch's may.</summary>
    public bool IsTooLong(int length) => length > _setup.MaxFrameBytes();

    public bool IsPeer(Address address) => _peers.Contains(address);

    public bool IsAt(ReplicaId replica, Address address) => _setup.ReplicaAt(address) == replica;

    public void Refuse(TransportRefusal reason, Address remote) => _log.Refuse(reason, remote);

    public void Forget(InboundConnection link) => _inbound.TryRemove(link, out _);

    /// <summary>Evicts the oldest excess unauthenticated connection, so impostors cannot lock a replica out.</summary>
    public void MakeRoom(Address origin)
    {
        var unproven = _inbound.Keys.Where(link => !link.IsProven && origin.Equals(link.Origin)).ToList();
        if (unproven.Count > MaxUnproven)
            unproven.MinBy(link => link.Since)!.Refuse(TransportRefusal.Displaced);
    }

    public void Deliver(InboundFrame frame)
    {
        // The actor may start later, then lives as long as the node. Use its local path: Akka.Remote may not know its address yet.
        if (_entry is null or EmptyLocalActorRef)
            _entry = _system.Provider.ResolveActorRef($"akka://{_system.Name}/user/{PeerGateSetup.EntryActor}");
        _entry.Tell(frame, ActorRefs.NoSender);
    }

    private void NotePeers()
    {
        if (_local is { } local)
            _peers = _setup.Peers.Select(peer => local.WithHost(HostNames.InAddress(peer.Host)).WithPort(peer.Port)).ToFrozenSet();
        Links.Reconsider();
    }

    private void Tick()
    {
        foreach (var link in _inbound.Keys)
            link.Tick(_handshake, _patience);
    }
}
