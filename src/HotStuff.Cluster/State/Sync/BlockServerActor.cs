using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Sync;

namespace HotStuff.Cluster;

/// <summary>Serves blocks and snapshot pieces to peers, at a limited rate for each peer.</summary>
internal sealed class BlockServerActor : UntypedActor, IWithTimers
{
    /// <summary>How many requests of one peer are answered in an <see cref="Interval"/>.</summary>
    public const int AnswersPerInterval = RequestQueues<Serve>.ServedPerInterval;

    /// <summary>How many requests of one peer wait for the next <see cref="Interval"/>: as many as an honest peer has in flight.</summary>
    public const int WaitingPerPeer = RequestQueues<Serve>.MaxWaiting;

    /// <summary>See <see cref="AnswersPerInterval"/>.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly SyncSetup _setup;
    private readonly SyncStore _store;
    private readonly RequestQueues<Serve> _queues;

    private BlockServerActor(SyncSetup setup)
    {
        _setup = setup;
        _store = new SyncStore(setup.Store, setup.Backend, setup.Chain);
        _queues = new RequestQueues<Serve>(Answer) { Observers = () => setup.Membership.Now.Observers };
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>A peer's request, and the link on which to answer.</summary>
    public sealed record Serve(TokenMessage Request, PeerLink Link) : IOwnedTraffic
    {
        TrafficOwner? IOwnedTraffic.Owner => new TrafficOwner(Request.From);

        int IOwnedTraffic.Bytes => ((IOwnedTraffic)Request).Bytes;
    }

    internal static Props Props(SyncSetup setup) => ActorProps.Of(() => new BlockServerActor(setup));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Serve serve:
                if (!_queues.TryAdd(serve.Request.From, serve))
                    _setup.Counters.Refused(Refusal.OverBound);
                break;
            case NewInterval:
                _queues.BeginInterval();
                break;
            default:
                Unhandled(message);
                break;
        }

        if (_queues.TakeTimer())
            Timers.StartSingleTimer(NewInterval.Instance, NewInterval.Instance, Interval);
    }

    private void Answer(Serve serve)
    {
        var request = SyncFrames.Read(serve.Request) as SyncRequest
            ?? throw new ArgumentException($"not a sync request: {serve.Request}", nameof(serve));
        var peer = serve.Request.From;
        var known = _setup.Membership.Now;
        var maxBytes = Math.Min(_setup.Settings.MaxResponseBytes, (serve.Link.Target as PeerRef)?.MaxResponseBytes ?? int.MaxValue);
        // A removed peer also keeps nothing from being pruned.
        var server = known.LastHeightOf(peer) is { } last
            ? new SyncServer(new StoreUpTo(_store, last), known.LimitsIn, MaxBytesIn, served: null)
            : new SyncServer(_store, known.LimitsIn, MaxBytesIn, _setup.Served);
        var response = SyncFrames.Encode(server.Answer(peer, request), serve.Link.Own, _setup.Self);
        serve.Link.Target.Tell(response, ActorRefs.NoSender);

        // The size limit of a response. The requester drops frames above the block limit of its epoch.
        int MaxBytesIn(Epoch epoch) => Math.Min(maxBytes, WireLimits.MaxBlocksBytes(known.LimitsIn(epoch)));
    }

    private sealed class NewInterval
    {
        public static readonly NewInterval Instance = new();
    }
}
