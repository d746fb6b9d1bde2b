using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.StateStore;

namespace HotStuff.Cluster;

/// <summary>Exchanges block checksums with the peers that support it, and reports when this replica has diverged.</summary>
internal sealed class ChecksumActor(ChecksumActor.Setup setup) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ChecksumComparison _comparison = new(setup.Own, setup.Committee);
    private PeersSnapshot _peers = PeersSnapshot.Empty;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(Setup setup) => ActorProps.Of(() => new ChecksumActor(setup));

    protected override void PreStart()
    {
        setup.Peers.Tell(new PeersActor.Subscribe(Self));
        Timers.StartPeriodicTimer(nameof(Exchange), new Exchange(), Interval, Interval);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Exchange:
                Send();
                break;
            case ChecksumFrame frame:
                if (_comparison.Receive(frame.From, frame.Message) is { } height && setup.Own.MarkDiverged(height))
                    OnDiverged(height);
                break;
            case CurrentEpoch current:
                _comparison.Enter(current.Committee);
                break;
            case PeersChanged changed:
                _peers = changed.Peers;
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Send()
    {
        // A removed node gets no checksums, with which it could test guesses of later values.
        var known = setup.Membership.Now;
        foreach (var link in _peers.Links.Concat(_peers.ConnectedObservers).Where(link => link.IsPresent))
        {
            if (!known.HasRemoved(link.Address.Replica) && _comparison.NextFor(link.Address.Replica) is { } next)
                link.Target.Tell(WireEncoder.Encode(new ChecksumFrame(link.Own, setup.Self, next)), ActorRefs.NoSender);
        }
    }

    private void OnDiverged(Height height)
    {
        _log.Error(
            "this replica diverged at block {0}: more than f replicas computed other results or rows. Its state machine is not "
            + "deterministic, or its binary, memory or disk is faulty (hotstuff rehearse finds the command)",
            height.Number);
        // Otherwise a restart would resume from the wrong state on disk, and no longer report it.
        setup.Backend.Distrust();
    }

    /// <summary>The actor's dependencies.</summary>
    internal sealed record Setup(
        ReplicaId Self, Committee Committee, BlockChecksums Own, IStateBackend Backend, IActorRef Peers, KnownEpochs Membership);

    /// <summary>Starts the exchange of an interval.</summary>
    internal sealed record Exchange;
}
