using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>A client's open subscriptions. Each expires by itself, so a reader that stops has nothing to release. Thread-safe.</summary>
internal sealed class Subscriptions(ClientOptions options, LinkPool links, QuerySender queries)
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<ulong, (Subscription Subscription, ITimer Expiry)> _open = [];
    private ulong _lastId;

    /// <summary>Subscribes at all replicas; null unless a quorum is connected and supports that.</summary>
    public Subscription? TryOpen(byte[] topic, Height after, ClientId client)
    {
        var replicas = links.Current;
        if (replicas.All.Count(Pushes) < replicas.Committee.Quorum
            || topic.Length > ExecutionRules.MaxQueryBytes(replicas.Configuration.Limits))
        {
            return null;
        }

        var id = Interlocked.Increment(ref _lastId);
        var request = new Subscribe { Id = id, Topic = UnsafeByteOperations.UnsafeWrap(topic), After = (ulong)after.Number };
        var subscription = new Subscription(replicas, request, client, options.Runtime);
        lock (_lock)
            _open[id] = (subscription, options.TimeProvider.CreateTimer(Expire, null, Frame.SubscriptionLifetime, TimeSpan.Zero));
        foreach (var link in replicas.All.Where(link => !Pushes(link) || !link.TrySend(FrameType.Subscribe, request)))
            subscription.Offer(link, signed: null);
        return subscription;

        void Expire(object? state) => _ = ExpireAsync(id, replicas);
    }

    public void Pushed(ReplicaLink from, Push push)
    {
        Subscription? subscription;
        lock (_lock)
            subscription = _open.GetValueOrDefault(push.Id).Subscription;
        subscription?.Offer(from, push.Page);
    }

    public void LinkDown(ReplicaLink link)
    {
        lock (_lock)
        {
            foreach (var (subscription, _) in _open.Values)
                subscription.Offer(link, signed: null);
        }
    }

    /// <summary>Ends all subscriptions, because their replicas are no longer trusted, or their history may be abandoned.</summary>
    public void EndAll()
    {
        lock (_lock)
        {
            foreach (var id in _open.Keys.ToList())
                End(id);
        }
    }

    private static bool Pushes(ReplicaLink link) => link.Welcome is { PushesChanges: true };

    /// <summary>Waits for the pages in transit, because the reader would request them again, and queue the copies behind them.</summary>
    private async Task ExpireAsync(ulong id, EpochLinks replicas)
    {
        try
        {
            if (replicas.AreTransferring())
                await queries.DrainAsync(replicas);
        }
        finally
        {
            End(id);
        }
    }

    private void End(ulong id)
    {
        lock (_lock)
        {
            if (!_open.Remove(id, out var open))
                return;
            open.Expiry.Dispose();
            open.Subscription.End();
        }
    }
}
