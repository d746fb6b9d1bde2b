using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Outstanding requests of the <see cref="SyncActor"/> and their timeouts. Used on the actor's thread.</summary>
internal sealed class SyncRequests(SyncActor.Setup setup, ITimerScheduler timers, IScheduler scheduler)
{
    private const int LongestTimeouts = 64;
    private const int KeptExpired = 256;

    private readonly Dictionary<long, Pending> _pending = [];
    private readonly (long Number, Pending? Request)[] _expired = new (long, Pending?)[KeptExpired];

    // A large block on a slow link takes longer than the configured timeout. A late answer doubles the wait, and quick ones shorten it.
    private TimeSpan _timeout = setup.Settings.RequestTimeout;
    private long _last;

    public PeersSnapshot Peers { get; set; } = PeersSnapshot.Empty;

    public DateTimeOffset Now => scheduler.Now;

    public PeerScores Scores { get; } = new();

    /// <summary>The authenticated peers, best first.</summary>
    public IReadOnlyList<PeerLink> Ranked()
    {
        var proven = Peers.Links.Where(link => link.Proven).ToDictionary(link => link.Address.Replica);
        var load = _pending.Values.CountBy(pending => pending.Peer).ToDictionary();
        return
        [
            .. Scores.Rank([.. proven.Keys.Order()], peer => load.GetValueOrDefault(peer), scheduler.Now).Select(replica => proven[replica])
        ];
    }

    public PeerLink? Best() => Ranked() is [var best, ..] ? best : null;

    /// <summary>Sends a request, which <paramref name="frame"/> encodes from its id.</summary>
    public void Ask(PeerLink peer, object purpose, Func<long, OutboundFrame> frame)
    {
        var number = ++_last;
        _pending.Add(number, new Pending(peer.Address.Replica, purpose, scheduler.Now));
        peer.Target.Tell(frame(number), ActorRefs.NoSender);
        timers.StartSingleTimer(number, new Expired(number), _timeout);
    }

    /// <summary>Completes a request and returns its purpose; null for an unrequested or duplicate reply.</summary>
    public object? Take(ReplicaId from, long number)
    {
        if (!_pending.TryGetValue(number, out var pending) || pending.Peer != from)
        {
            ref var expired = ref _expired[number & (KeptExpired - 1)];
            if (expired.Number == number && expired.Request?.Peer == from)
            {
                Wait(Math.Clamp(2 * ((scheduler.Now - expired.Request.Asked) / _timeout), 1, 2));
                expired = default;
            }

            setup.Counters.Refused(Refusal.Unrequested);
            return null;
        }

        Remove(number);
        Wait(Math.Clamp(2 * ((scheduler.Now - pending.Asked) / _timeout), 0.9, 1));
        Scores.Answered(from, scheduler.Now - pending.Asked);
        return pending.Purpose;
    }

    /// <summary>Returns an expired request's purpose; null if it was answered or cancelled.</summary>
    public object? Take(Expired expired)
    {
        if (!_pending.Remove(expired.Number, out var pending))
            return null;
        _expired[expired.Number & (KeptExpired - 1)] = (expired.Number, pending);
        Scores.Failed(pending.Peer, scheduler.Now);
        return pending.Purpose;
    }

    public void HasNot(ReplicaId peer) => Scores.Failed(peer, scheduler.Now);

    public void Lied(ReplicaId peer)
    {
        setup.Counters.Refused(Refusal.BadCertificate);
        Scores.Lied(peer, scheduler.Now);
    }

    public void Clear()
    {
        foreach (var number in _pending.Keys.ToList())
            Remove(number);
    }

    private void Wait(double times) =>
        _timeout = setup.Settings.RequestTimeout * Math.Clamp(times * (_timeout / setup.Settings.RequestTimeout), 1, LongestTimeouts);

    private void Remove(long number)
    {
        _pending.Remove(number);
        timers.Cancel(number);
    }

    /// <summary>A request's timeout.</summary>
    public sealed record Expired(long Number);

    private sealed record Pending(ReplicaId Peer, object Purpose, DateTimeOffset Asked);
}
