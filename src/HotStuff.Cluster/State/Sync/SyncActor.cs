using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.Sync;

namespace HotStuff.Cluster;

/// <summary>Carries out the effects of the catch-up state machine, and passes peers' requests to the block server.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage(
    "Design", "CA1001:Types that own disposable fields should be disposable", Justification = "PostStop disposes them.")]
internal sealed class SyncActor : UntypedActor, IWithTimers
{
    private readonly SyncSetup _setup;
    private readonly IActorRef _server;
    private readonly CatchUp _catchUp;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HostRuntime _runtime = RuntimeSetup.Of(Context.System);
    private PeersSnapshot _peers = PeersSnapshot.Empty;
    private IActorRef _consensus = ActorRefs.Nobody;
    private IActorRef _executor = ActorRefs.Nobody;
    private DateTimeOffset _clock = Context.System.Scheduler.Now;
    private TimeSpan _now;

    private SyncActor(SyncSetup setup)
    {
        _setup = setup;
        _server = Context.ActorOf(
            BlockServerActor.Props(setup).WithDispatcher(Context.Props.Dispatcher).WithMailbox(Context.Props.Mailbox), "blocks");
        _catchUp = new CatchUp(new CatchUpSetup
        {
            Self = setup.Self,
            Store = new SyncStore(setup.Store, setup.Backend, setup.Chain),
            History = () => setup.Membership.Now.History,
            LimitsIn = epoch => setup.Membership.Now.LimitsIn(epoch),
            MaxResponseBytes = setup.Settings.MaxResponseBytes,
            RequestTimeout = setup.Settings.RequestTimeout,
            MaxBlocks = setup.Settings.MaxBlocks,
            ParallelRequests = setup.Settings.ParallelRequests,
        });
    }

    internal static Props Props(SyncSetup setup) => ActorProps.Of(() => new SyncActor(setup));

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => _setup.Peers.Tell(new PeersActor.Subscribe(Self));

    protected override void PostStop() => _catchUp.Dispose();

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Effect.FetchBlocks wanted:
                _consensus = Sender;
                Handle(new SyncInput.FetchBlocks(wanted));
                break;
            case FetchState fetch:
                _executor = Sender;
                Handle(new SyncInput.FetchState(fetch.AtLeast));
                break;
            case SyncInput.SnapshotRejected rejected:
                Handle(rejected);
                break;
            case ChunkTaken:
                Handle(new SyncInput.BlocksTaken());
                break;
            case SyncEffect.WakeAt wake:
                Handle(new SyncInput.Woken(), notBefore: wake.Time);
                break;
            case PeersChanged changed:
                _peers = changed.Peers;
                Handle(new SyncInput.Connected(
                    [.. _peers.Links.Where(link => link.IsUp).Select(link => link.Address.Replica)]));
                break;
            case BlockRequest or RangeRequest or SnapshotRequest:
                if (_peers.Find(((TokenMessage)message).From) is { } asker)
                    _server.Tell(new BlockServerActor.Serve((TokenMessage)message, asker));
                break;
            case TokenMessage frame when SyncFrames.Read(frame) is SyncResponse response:
                AskForUnknownEpochs(frame.From, response);
                Handle(new SyncInput.Received(frame.From, response));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>Verifying a checkpoint takes its epoch, which no other message of an idle chain would reveal.</summary>
    private void AskForUnknownEpochs(ReplicaId peer, SyncResponse response)
    {
        if (response is SyncResponse.Blocks { Checkpoint: { } offered }
            && _setup.Membership.Now.History is { LatestEpoch: var latest } history
            && !history.Knows(offered.Value.Statement.Epoch) && _peers.Find(peer) is { } link)
        {
            link.Target.Tell(WireEncoder.Encode(new Inquiry(_setup.Self, 0) { InEpoch = latest }, link.Own), ActorRefs.NoSender);
        }
    }

    private void Handle(SyncInput input, TimeSpan notBefore = default)
    {
        // The scheduler's wall clock is virtual in tests, unlike its monotonic clock. The wall clock may be set back, so only forward steps
        // count.
        var clock = Context.System.Scheduler.Now;
        _now = TimeSpan.FromTicks(Math.Max(_now.Ticks + Math.Max(0, (clock - _clock).Ticks), notBefore.Ticks));
        _clock = clock;
        foreach (var effect in _catchUp.Handle(input, _now))
            Perform(effect);
    }

    private void Perform(SyncEffect effect)
    {
        switch (effect)
        {
            case SyncEffect.Send send:
                if (send.Request is SyncRequest.Range)
                    _runtime.Reached(RarePath.RangesFetched);
                if (_peers.Find(send.To) is { } link)
                    link.Target.Tell(SyncFrames.Encode(send.Request, link.Own, _setup.Self), ActorRefs.NoSender);
                break;
            case SyncEffect.WakeAt wake when wake.Time <= _now:
                Self.Tell(wake);
                break;
            case SyncEffect.WakeAt wake:
                Timers.StartSingleTimer(nameof(SyncEffect.WakeAt), wake, wake.Time - _now);
                break;
            case SyncEffect.DeliverBlocks fetched:
                _runtime.Reached(RarePath.BlocksFetched);
                _consensus.Tell(fetched.Fetched);
                break;
            case SyncEffect.DeliverSnapshot fetched:
                _runtime.Reached(fetched.IsForState ? RarePath.MissingStateFetched : RarePath.SnapshotFetched);
                _setup.Counters.FetchedSnapshot();
                (fetched.IsForState ? _executor : _consensus).Tell(fetched.Fetched);
                break;
            case SyncEffect.CountBlocks blocks:
                _setup.Counters.Fetched(blocks.Count);
                break;
            case SyncEffect.CountRefusal refusal:
                _setup.Counters.Refused(refusal.Reason);
                break;
            case SyncEffect.Log line:
                _log.Log(line.IsWarning ? LogLevel.WarningLevel : LogLevel.InfoLevel, line.Text);
                break;
            default:
                throw new ArgumentException($"not an effect: {effect}", nameof(effect));
        }
    }

    /// <summary>Asks for a snapshot; answered with <see cref="ReplicaEvent.CheckpointFetched"/>, unless another fetch is running.</summary>
    internal sealed record FetchState(Height AtLeast = default);
}
