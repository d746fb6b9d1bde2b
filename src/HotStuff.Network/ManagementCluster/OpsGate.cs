using System.ComponentModel;
using Akka.Actor;
using Akka.Remote.Transport;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>Provides the <see cref="OpsGate"/> for <c>akka.remote.adapters</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OpsGateProvider : ITransportAdapterProvider
{
    /// <inheritdoc/>
    public Transport Create(Transport wrappedTransport, ExtendedActorSystem system) => new OpsGate(wrappedTransport, system);
}

/// <summary>
/// Inbound filter of the management cluster, needed because Akka.Remote decodes before it checks. It drops frames that
/// <see cref="OpsFrames"/> refuses and disconnects their senders.
/// </summary>
internal sealed class OpsGate : Transport, IAssociationEventListener
{
    /// <summary>Limit of inbound connections.</summary>
    public const int MaxConnections = 512;

    private readonly ConnectionLimit<OpsConnection> _inbound =
        new(MaxConnections, link => !link.IsMet, link => link.Refuse(TransportRefusal.TooManyConnections));

    private readonly Transport _below;
    private readonly RefusalLog _log;
    private volatile IAssociationEventListener? _above;

    public OpsGate(Transport below, ExtendedActorSystem system)
    {
        _below = below;
        System = system;
        Config = below.Config;
        SchemeIdentifier = below.SchemeIdentifier;
        MaximumPayloadBytes = below.MaximumPayloadBytes;
        _log = new RefusalLog(system, TimeProvider.System);
    }

    /// <inheritdoc/>
    public override bool IsResponsibleFor(Address remote) => _below.IsResponsibleFor(remote);

    /// <inheritdoc/>
    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var (local, below) = await _below.Listen();
        var above = new TaskCompletionSource<IAssociationEventListener>();
        _ = LetInAsync(above.Task, below);
        return (local, above);
    }

    /// <inheritdoc/>
    public override async Task<AssociationHandle> Associate(Address remoteAddress) =>
        new OpsConnection(await _below.Associate(remoteAddress), this);

    /// <inheritdoc/>
    public override Task<bool> Shutdown() => _below.Shutdown();

    /// <inheritdoc/>
    public override Task<bool> ManagementCommand(object message) => _below.ManagementCommand(message);

    /// <inheritdoc/>
    public void Notify(IAssociationEvent ev)
    {
        if (ev is not InboundAssociation inbound)
        {
            _above!.Notify(ev);
            return;
        }

        var link = new OpsConnection(inbound.Association, this);
        if (_inbound.TryMakeRoom())
            _inbound.Add(link);
        else
            link.Refuse(TransportRefusal.TooManyConnections);
        _above!.Notify(new InboundAssociation(link));
    }

    public void Refuse(TransportRefusal reason, Address remote) => _log.Refuse(reason, remote);

    public void Forget(OpsConnection link) => _inbound.Remove(link);

    private async Task LetInAsync(Task<IAssociationEventListener> above, TaskCompletionSource<IAssociationEventListener> below)
    {
        _above = await above;
        below.TrySetResult(this);
    }
}
