using System.Collections.Immutable;
using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Observes and pauses the replica, on the thread of the <see cref="ConsensusActor"/>. A pause drops peer and client messages, like a
/// partition. Local events (timers, fetches, combined shares) are held, or the protocol would wait for them forever.
/// </summary>
internal sealed class OperatedReplica(ConsensusSetup setup, TimeProvider time)
{
    private readonly FeedRecorder _recorder = new(setup.Replica.Self);
    private readonly Queue<(ReplicaEvent Event, IActorRef? Sender)> _held = [];
    private ConsensusSetup _setup = setup;
    private bool _watched;

    public bool Paused { get; private set; }

    private double Now => (time.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalMilliseconds;

    /// <summary>Applies the Byzantine filter, then passes the event to the step recorder and the live feed, if they are active.</summary>
    public ImmutableArray<Effect> Intercept(ReplicaEvent happened, ImmutableArray<Effect> effects)
    {
        if (_setup.Filter is { } filter)
            effects = [.. filter(happened, effects)];
        _setup.Recorder?.Observe(happened);
        if (_watched)
            _recorder.Note(Now, happened, effects);
        _setup.Record.Value = _setup.Replica.Record;
        return effects;
    }

    public void Enter(ConsensusSetup next)
    {
        _setup = next;
        next.Recorder?.Start(next.Replica);
    }

    /// <summary>Whether a pause drops the message or holds it for <see cref="Resume"/>.</summary>
    public bool Withholds(object message, IActorRef? sender)
    {
        switch (message)
        {
            case var _ when !Paused:
                return false;
            case PeerEvent or ClientEvent:
                _setup.Counters.WhilePaused();
                return true;
            // Hold this event only once per peer, since a peer may authenticate many times during a pause.
            case ReplicaEvent.PeerAuthenticated proven when _held.Contains((proven, sender)):
                return true;
            case ReplicaEvent local:
                _held.Enqueue((local, sender));
                return true;
            default:
                return false;
        }
    }

    public void Pause() => Paused = true;

    /// <summary>Ends the pause and returns the held events, oldest first.</summary>
    public IReadOnlyList<(ReplicaEvent Event, IActorRef? Sender)> Resume()
    {
        Paused = false;
        var held = _held.ToList();
        _held.Clear();
        return held;
    }

    public FeedFrame TakeFrame(PeersSnapshot peers)
    {
        if (!_watched)
            _recorder.Begin(Now);
        _watched = true;
        return _recorder.Take(Now, _setup.Replica.Status) with
        {
            Commands = _setup.Counters.CommandsCommitted,
            Blocks = _setup.Counters.BlocksCommitted,
            Refused = _setup.Counters.AllRefused,
            Evidence = _setup.Store.Evidence.Count,
            Peers = peers.Links.Count(link => link.IsUp && _setup.Replica.Committee.Contains(link.Address.Replica)),
            Paused = Paused,
        };
    }

    public void EndFeed() => _watched = false;
}

/// <summary>An operator's request to the consensus actor.</summary>
internal abstract record OperatorRequest
{
    /// <summary>Stop taking part in consensus.</summary>
    public sealed record Pause : OperatorRequest;

    /// <summary>Resume taking part in consensus.</summary>
    public sealed record Resume : OperatorRequest;

    /// <summary>Time out the current view.</summary>
    public sealed record TimeOutView : OperatorRequest;

    /// <summary>Reply with the current <see cref="FeedFrame"/>, and keep recording until <see cref="EndFeed"/>.</summary>
    public sealed record TakeFrame : OperatorRequest;

    /// <summary>Stop recording the feed.</summary>
    public sealed record EndFeed : OperatorRequest;
}
