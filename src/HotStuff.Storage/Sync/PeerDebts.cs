namespace HotStuff.Sync;

/// <summary>Decides the order in which peers are asked, and how long they have to respond.</summary>
/// <remarks>
/// Peers get equal shares of time, not of requests. A peer is charged for the time that the replica waits for it, and the peer with the
/// least debt is asked next. So fast peers serve most requests, and f slow ones take at most f/(n-1) of a download's time. No peer can add
/// to the debt of another, or save up credit.
/// </remarks>
internal sealed class PeerDebts(ReplicaId self, TimeSpan minTimeout)
{
    private const int MaxStretch = 64;

    // Decays slowly, so that one small, fast response does not shorten the timeout for large ones.
    private const double Decay = 0.75;

    private readonly Dictionary<ReplicaId, Share> _shares = [];
    private TimeSpan _responseTime;

    /// <summary>In cyclic order after this replica, so that replicas begin with different peers.</summary>
    public IReadOnlyList<ReplicaId> Connected { get; private set; } = [];

    /// <summary>The f of a committee that consists of this replica and its connected peers.</summary>
    public int MaxFaulty => (Connected.Count + 1) / 3;

    /// <summary>The timeout before another peer is asked. It grows on slow links, but only if f+1 peers respond slowly.</summary>
    public TimeSpan Timeout => Bounded(2 * _responseTime);

    public void Connect(IEnumerable<ReplicaId> peers)
    {
        Connected = [.. peers.OrderBy(peer => peer.Index < self.Index).ThenBy(peer => peer.Index)];
        UpdateTimeout();
    }

    /// <summary>The timeout after which a request counts as lost. It doubles with each consecutive loss.</summary>
    public TimeSpan ExpiryOf(ReplicaId peer, int losses) =>
        new Backoff(Max(Timeout, 2 * Of(peer).ResponseTime), MaxStretch * minTimeout).At(losses);

    public void Responded(ReplicaId peer, TimeSpan took)
    {
        var share = Of(peer);
        share.ResponseTime = Max(Min(took, MaxStretch * minTimeout), Decay * share.ResponseTime);
        UpdateTimeout();
    }

    public void Charge(ReplicaId peer, TimeSpan time) => Of(peer).Debt += time;

    /// <summary>
    /// Orders the peers that can serve a download by their debt, including the debt expected for their requests in flight.
    /// </summary>
    public IEnumerable<ReplicaId> Rank(IReadOnlyList<ReplicaId> candidates, Func<ReplicaId, int> inFlight, int window)
    {
        if (candidates.Count == 0)
            return [];
        var min = candidates.Min(peer => Of(peer).Debt);
        foreach (var share in _shares.Values)
            share.Debt = Max(share.Debt - min, TimeSpan.Zero);
        return candidates.OrderBy(peer => Of(peer).Debt + (Of(peer).ResponseTime * inFlight(peer) / window)).ThenBy(inFlight);
    }

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private TimeSpan Bounded(TimeSpan timeout) => Min(Max(timeout, minTimeout), MaxStretch * minTimeout);

    private void UpdateTimeout() =>
        _responseTime = Connected.Select(peer => Of(peer).ResponseTime).OrderDescending().ElementAtOrDefault(MaxFaulty);

    private Share Of(ReplicaId peer)
    {
        if (!_shares.TryGetValue(peer, out var share))
            _shares.Add(peer, share = new Share());
        return share;
    }

    private sealed class Share
    {
        public TimeSpan Debt { get; set; }

        public TimeSpan ResponseTime { get; set; }
    }
}
