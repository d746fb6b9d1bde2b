using Akka.Actor;

namespace HotStuff.Cluster;

/// <summary>Produces ten live feed frames per second while any node has a viewer, and announces local viewers to the other nodes.</summary>
internal sealed class FeedActor(ClusterFeed feed, IActorRef consensus) : UntypedActor, IWithTimers
{
    internal static readonly TimeSpan FrameInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a remote viewer's announcement stays valid.</summary>
    internal static readonly TimeSpan WatchedFor = TimeSpan.FromSeconds(3);

    private const int FramesPerAnnouncement = 10;

    private IActorRef _exchange = ActorRefs.Nobody;
    private long _tick;
    private long _watchedUntil = -1;

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Props of the actor.</summary>
    public static Props Props(ClusterFeed feed, IActorRef consensus) => ActorProps.Of(() => new FeedActor(feed, consensus));

    /// <summary>Introduces the <see cref="FeedExchange"/>, or reports that the exchange has stopped.</summary>
    internal sealed record ExchangeReady(IActorRef Exchange);

    /// <summary>Another node has a viewer.</summary>
    internal sealed record WatchedElsewhere;

    protected override void PreStart()
    {
        var self = Self;
        feed.OnViewer(() => self.Tell(new ViewerArrived(), ActorRefs.NoSender));
        if (feed.IsWatched)
            StartFrames();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Tick:
                OnTick();
                break;
            case FeedFrame own:
                feed.Publish(own);
                if (_tick < _watchedUntil)
                    _exchange.Tell(new FeedExchange.Own(own));
                break;
            case FeedExchange.Others others:
                feed.Publish(others.Frame);
                break;
            case WatchedElsewhere:
                _watchedUntil = _tick + (WatchedFor.Ticks / FrameInterval.Ticks);
                StartFrames();
                break;
            case ViewerArrived:
                StartFrames();
                break;
            case ExchangeReady ready:
                _exchange = ready.Exchange;
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void StartFrames()
    {
        if (!Timers.IsTimerActive(nameof(Tick)))
            Timers.StartPeriodicTimer(nameof(Tick), new Tick(), FrameInterval);
    }

    private void OnTick()
    {
        var here = feed.IsWatched;
        if (here && _tick % FramesPerAnnouncement == 0)
            _exchange.Tell(new FeedExchange.WatchedHere());
        if (here || _tick < _watchedUntil)
        {
            consensus.Tell(new OperatorRequest.TakeFrame());
        }
        else
        {
            consensus.Tell(new OperatorRequest.EndFeed());
            Timers.Cancel(nameof(Tick));
        }

        _tick++;
    }

    private sealed record Tick;

    private sealed record ViewerArrived;
}

/// <summary>
/// The live feed of all replicas. They produce frames only while some node has a viewer. A slow viewer loses frames and delays no others.
/// </summary>
internal sealed class ClusterFeed
{
    private readonly Broadcast<FeedFrame> _frames = new(remembered: 0, backlog: 256);

    /// <summary>Whether this node has a viewer.</summary>
    public bool IsWatched => _frames.IsWatched;

    /// <summary>The frames from now on, until cancelled.</summary>
    public IAsyncEnumerable<FeedFrame> WatchAsync(CancellationToken cancellation) => _frames.WatchAsync(0, cancellation);

    internal void OnViewer(Action arrived) => _frames.WatcherAdded = arrived;

    internal void Publish(FeedFrame frame) => _frames.Publish(frame);
}
