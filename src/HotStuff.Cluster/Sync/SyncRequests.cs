using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Outstanding requests of the <see cref="SyncActor"/> and their timeouts. Used on the actor's thread.</summary>
internal sealed class SyncRequests(SyncActor.Setup setup, ITimerScheduler timers, IScheduler scheduler)
{
    private readonly Dictionary<long, Pending> _pending = [];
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
        timers.StartSingleTimer(number, new Expired(number), setup.Settings.RequestTimeout);
    }

    /// <summary>Completes a request and returns its purpose; null for an unrequested or duplicate reply.</summary>
    public object? Take(ReplicaId from, long number)
    {
        if (!_pending.TryGetValue(number, out var pending) || pending.Peer != from)
        {
            setup.Counters.Refused(Refusal.Unrequested);
            return null;
        }

        Remove(number);
        Scores.Answered(from, scheduler.Now - pending.Asked);
        return pending.Purpose;
    }

    /// <summary>Returns an expired request's purpose; null if it was answered or cancelled.</summary>
    public object? Take(Expired expired)
    {
        if (!_pending.Remove(expired.Number, out var pending))
            return null;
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

    private void Remove(long number)
    {
        _pending.Remove(number);
        timers.Cancel(number);
    }

    /// <summary>A request's timeout.</summary>
    public sealed record Expired(long Number);

    private sealed record Pending(ReplicaId Peer, object Purpose, DateTimeOffset Asked);
}
