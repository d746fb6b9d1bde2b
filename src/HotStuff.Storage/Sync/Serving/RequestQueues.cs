namespace HotStuff.Sync;

/// <summary>
/// Limits the rate of each peer's requests, because small requests cause large responses. Excess requests wait in a bounded queue: a fast
/// honest peer would treat dropped requests as failures. The host calls <see cref="BeginInterval"/> when <see cref="TakeTimer"/> says so.
/// Observer nodes divide the rate of one peer among themselves.
/// </summary>
internal sealed class RequestQueues<T>(Action<T> serve)
{
    public const int ServedPerInterval = 32;

    /// <summary>As many as an honest peer may have in flight.</summary>
    public const int MaxWaiting = 64;

    // Only replicas are peers, so there are few.
    private readonly SortedDictionary<ReplicaId, Peer> _peers = [];
    private bool _hasServed;
    private bool _timerRuns;

    public Func<ObserverNodes> Observers { get; init; } = () => ObserverNodes.None;

    /// <summary>Serves a request now or later. False if the peer's queue is full.</summary>
    public bool TryAdd(ReplicaId from, T request)
    {
        if (!_peers.TryGetValue(from, out var peer))
            _peers.Add(from, peer = new Peer());
        if (peer.Waiting.Count >= MaxWaiting)
            return false;
        peer.Waiting.Enqueue(request);
        Serve(from, peer);
        return true;
    }

    public void BeginInterval()
    {
        _hasServed = false;
        _timerRuns = false;
        foreach (var (replica, peer) in _peers)
        {
            peer.Served = 0;
            Serve(replica, peer);
        }
    }

    /// <summary>Whether the host must start the interval timer. An idle server needs none.</summary>
    public bool TakeTimer()
    {
        var starts = _hasServed && !_timerRuns;
        _timerRuns |= starts;
        return starts;
    }

    private void Serve(ReplicaId replica, Peer peer)
    {
        var limit = Observers() is var observers && observers.Contains(replica) ? ServedPerInterval / observers.Parts : ServedPerInterval;
        while (peer.Served < limit && peer.Waiting.TryDequeue(out var request))
        {
            peer.Served++;
            _hasServed = true;
            serve(request);
        }
    }

    private sealed class Peer
    {
        public int Served { get; set; }

        public Queue<T> Waiting { get; } = [];
    }
}
