using Akka.Actor;
using Akka.Remote.Transport;
using AkkaTransport = Akka.Remote.Transport.Transport;

namespace HotStuff.Network;

/// <summary>An inbound filter between a transport and Akka.Remote, needed because Akka.Remote decodes before it checks.</summary>
internal abstract class TransportFilter : AkkaTransport, IAssociationEventListener
{
    protected TransportFilter(AkkaTransport below, ExtendedActorSystem system)
    {
        Below = below;
        System = system;
        Config = below.Config;
        Time = RuntimeSetup.Of(system).Time;
        Log = new RefusalLog(system, Time);
    }

    public override string SchemeIdentifier => Below.SchemeIdentifier;

    public override long MaximumPayloadBytes => Below.MaximumPayloadBytes;

    public TimeProvider Time { get; }

    public RefusalLog Log { get; }

    protected AkkaTransport Below { get; }

    /// <summary>Akka.Remote's listener; set before the first <see cref="Notify"/>.</summary>
    protected IAssociationEventListener Above { get; private set; } = null!;

    public override bool IsResponsibleFor(Address remote) => Below.IsResponsibleFor(remote);

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var (local, below) = await Below.Listen();
        var above = new TaskCompletionSource<IAssociationEventListener>();
        _ = AdmitAsync(above.Task, below);
        return (local, above);
    }

    public override Task<bool> Shutdown() => Below.Shutdown();

    public override Task<bool> ManagementCommand(object message) => Below.ManagementCommand(message);

    public abstract void Notify(IAssociationEvent ev);

    /// <summary>Accepts connections only after Akka.Remote has started.</summary>
    private async Task AdmitAsync(Task<IAssociationEventListener> above, TaskCompletionSource<IAssociationEventListener> below)
    {
        Above = await above;
        below.TrySetResult(this);
    }
}

/// <summary>A connection that equals only itself. Akka compares addresses, which two connections can share.</summary>
internal abstract class ConnectionHandle(Address local, Address remote) : AssociationHandle(local, remote)
{
    public override bool Equals(object? obj) => ReferenceEquals(this, obj);

    public override int GetHashCode() => System.Runtime.CompilerServices.RuntimeHelpers.GetHashCode(this);

#pragma warning disable CS0672 // Obsolete only because Akka wants callers to give a reason; overriding it is fine.
    public sealed override void Disassociate() => Close();
#pragma warning restore CS0672

    protected abstract void Close();
}

/// <summary>A connection whose frames Akka.Remote sees only after a check. Reading starts when Akka.Remote listens.</summary>
internal abstract class FilteredConnection : ConnectionHandle, IHandleEventListener
{
    private IHandleEventListener? _above;
    private volatile bool _isRefused;

    protected FilteredConnection(AssociationHandle below, Address remote)
        : base(below.LocalAddress, remote)
    {
        Below = below;
        _ = ListenAsync();
    }

    protected AssociationHandle Below { get; }

    public void Notify(IHandleEvent ev)
    {
        if (ev is Disassociated)
            Forget();
        if (ev is not InboundPayload payload || (!_isRefused && Admits(payload.Payload.Memory)))
            _above!.Notify(ev);
    }

    /// <summary>Whether Akka.Remote may see a frame.</summary>
    protected abstract bool Admits(ReadOnlyMemory<byte> bytes);

    /// <summary>Removes the closed connection from its filter's list.</summary>
    protected abstract void Forget();

    protected override void Close() => Below.Disassociate("the connection is closed", Akka.Event.NoLogger.Instance);

    /// <summary>Closes the connection, and ignores frames that still arrive.</summary>
    protected void Reject()
    {
        _isRefused = true;
        Close();
    }

    private async Task ListenAsync()
    {
        _above = await ReadHandlerSource.Task;
        Below.ReadHandlerSource.SetResult(this);
    }
}
