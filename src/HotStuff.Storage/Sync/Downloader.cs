namespace HotStuff.Sync;

/// <summary>The loop that runs every download: it chooses peers, fills the window of requests, and handles timeouts and failures.</summary>
/// <remarks>
/// A request is first <em>timely</em>, and takes a slot in the window. After <see cref="PeerDebts.Timeout"/> it is <em>overdue</em>: its
/// part is requested from another peer, and the slow peer gets no more requests. After <see cref="PeerDebts.ExpiryOf"/> it is
/// <em>lost</em>. A late response is still used, because on a slow link all responses are late.
/// <para>
/// The response to a lost request may still be on its way, so its peer gets only <em>probes</em>, which have empty responses. A peer
/// responds in order, so the response to a probe shows that nothing from before it is left in any queue.
/// </para>
/// </remarks>
internal sealed class Downloader(CatchUpSetup setup, PeerDebts peers, Action<SyncEffect> emit)
{
    private const int MaxLossesWhileWaiting = 5;
    private const int MaxLostRequests = 256;

    // An invalid response counts as this many timeouts against its peer. It may be quick, but it wastes the link and CPU time.
    private const int TimeoutsChargedForLie = 8;

    private const long IdOfNotices = 1;

    // Marks the ids of probes, so that a lost probe need not be remembered.
    private const long ProbeFlag = 1L << 48;

    // No snapshot has this digest.
    private static readonly Part Probe = new(new SyncRequest.Manifest(Snapshot: default, Piece: int.MaxValue), _ => Outcome.Absent);

    private readonly List<Request> _inFlight = [];
    private readonly List<Request> _lost = [];

    // For each peer that gets only probes, the id of its latest lost request.
    private readonly Dictionary<ReplicaId, long> _awaited = [];
    private PeerFailures _failures = new(maxLosses: 1);
    private long _lastId = IdOfNotices;

    public Download? Current { get; private set; }

    public TimeSpan Now { get; private set; }

    /// <summary>Whether f+1 peers lack the data of the current download. The remaining sources may then all be faulty.</summary>
    public bool IsScarce => _failures.Lacking > peers.MaxFaulty;

    /// <summary>When the next request becomes overdue or lost.</summary>
    public TimeSpan? Deadline => _inFlight.Min(request => (TimeSpan?)(request.IsTimely ? request.Due : request.Expires));

    /// <summary>Ends the current download, and begins another or none.</summary>
    public void Begin(Download? next)
    {
        foreach (var request in _inFlight.Concat(_lost).Where(request => request.Download == Current))
        {
            Release(request);
            request.Download = null;
            if (Current is { WaitsForSlowPeers: true })
                request.Part = null;
        }

        Current?.Dispose();
        Current = next;
        _failures = new PeerFailures(next is { WaitsForSlowPeers: true } ? MaxLossesWhileWaiting : 1);
    }

    /// <summary>Charges the time since the last call to the peers that the download waited for, and handles timeouts.</summary>
    public void AdvanceTo(TimeSpan now)
    {
        // A longer gap means that this process was paused, which is not the peers' fault.
        var waited = now - Now < peers.Timeout ? now - Now : peers.Timeout;
        Now = now;
        if (_inFlight.Count == 0)
            return;
        var timely = _inFlight.FindAll(request => request.IsTimely);
        foreach (var request in timely)
            peers.Charge(request.Peer, waited / timely.Count);
        foreach (var request in timely.Where(request => request.Due <= now))
            Release(request);
        foreach (var request in _inFlight.FindAll(request => request.Expires <= now))
            Lose(request);
    }

    public void Connect(IReadOnlyCollection<ReplicaId> connected)
    {
        peers.Connect(connected);
        foreach (var request in _inFlight.FindAll(request => !connected.Contains(request.Peer)))
            Lose(request);
        // Queued responses end with their connection.
        foreach (var peer in _awaited.Keys.Except(connected).ToList())
            _awaited.Remove(peer);
    }

    /// <summary>Fills the window. False if no response is worth waiting for.</summary>
    public bool Fill()
    {
        var download = Current!;
        Fill(download, failedBy: Now - peers.Timeout);
        if (!_inFlight.Exists(request => request.IsTimely))
            Fill(download, failedBy: Now);
        return _inFlight.Exists(request => request.IsTimely || (request.IsProbe && download.WaitsForProbes) || download.WaitsForSlowPeers);
    }

    /// <summary>Sends a request to all peers, and ignores the responses.</summary>
    public void Notify(SyncRequest notice)
    {
        foreach (var peer in peers.Connected)
            emit(new SyncEffect.Send(peer, notice with { Id = IdOfNotices }));
    }

    public void Receive(ReplicaId from, SyncResponse response)
    {
        if (response.Id == IdOfNotices)
            return;
        if (_awaited.TryGetValue(from, out var awaited) && (response.Id & ~ProbeFlag) >= awaited)
        {
            _awaited.Remove(from);
            _inFlight.RemoveAll(request => request.Peer == from && request.IsProbe);
        }

        if ((response.Id & ProbeFlag) != 0)
            return;
        if ((Take(_inFlight, from, response.Id) ?? Take(_lost, from, response.Id)) is not { } request)
        {
            emit(new SyncEffect.CountRefusal(Refusal.Unrequested));
            return;
        }

        var outcome = request.Part?.Accept(response) ?? Outcome.Accepted;
        if (outcome.Verdict == Verdict.Invalid)
        {
            emit(new SyncEffect.CountRefusal(Refusal.BadCertificate));
            peers.Charge(from, TimeoutsChargedForLie * setup.RequestTimeout);
        }

        if (request.Download is not null && outcome.Verdict == Verdict.Accepted)
            _failures.Delivered(from);
        else if (request.Download is not null)
            _failures.Lacks(from, Now);

        if (outcome.Then is { } next)
        {
            // The part keeps its original deadline, so that a peer cannot take a full timeout for each piece.
            Send(request, next);
            return;
        }

        Release(request);
        peers.Responded(from, Now - request.Begun);
    }

    private static Request? Take(List<Request> requests, ReplicaId from, long id)
    {
        var found = requests.Find(request => request.Id == id && request.Peer == from);
        return found is not null && requests.Remove(found) ? found : null;
    }

    private static void Release(Request request)
    {
        request.Release?.Invoke();
        request.Release = null;
    }

    private void Fill(Download download, TimeSpan failedBy)
    {
        var window = download.Window ?? setup.ParallelRequests;
        while (_inFlight.Count(request => request.IsTimely) < window)
        {
            List<ReplicaId> candidates = [.. peers.Connected.Where(peer => _failures.Admits(peer, failedBy) && !IsOverdue(peer))];
            if (!peers.Rank(candidates, TimelyAt, window).Any(peer => TryAsk(download, peer)))
                return;
        }
    }

    private bool TryAsk(Download download, ReplicaId peer)
    {
        if (_awaited.ContainsKey(peer))
        {
            Send(new Request(peer, Now, due: Now) { Download = download, IsProbe = true }, Probe);
            return true;
        }

        if (download.Next(peer) is not var (part, release))
            return false;
        Send(new Request(peer, Now, Now + peers.Timeout) { Download = download, Release = release }, part);
        return true;
    }

    private void Send(Request request, Part part)
    {
        request.Id = ++_lastId | (request.IsProbe ? ProbeFlag : 0);
        request.Part = part;
        request.Sent = Now;
        request.Expires = Now + peers.ExpiryOf(request.Peer, _failures.LossesOf(request.Peer));
        _inFlight.Add(request);
        emit(new SyncEffect.Send(request.Peer, part.Request with { Id = request.Id }));
    }

    private void Lose(Request request)
    {
        Release(request);
        _inFlight.Remove(request);
        if (request.Download is not null)
            _failures.Lost(request.Peer, request.Sent, Now);
        if (request.IsProbe)
            return;
        _awaited[request.Peer] = Math.Max(request.Id, _awaited.GetValueOrDefault(request.Peer));
        if (_lost.Count == MaxLostRequests)
            _lost.RemoveAt(0);
        _lost.Add(request);
    }

    private bool IsOverdue(ReplicaId peer) => _inFlight.Exists(request => request.Peer == peer && request.Due <= Now);

    private int TimelyAt(ReplicaId peer) => _inFlight.Count(request => request.Peer == peer && request.IsTimely);

    /// <summary>One peer's attempt at one part, which may take several round trips.</summary>
    private sealed class Request(ReplicaId peer, TimeSpan begun, TimeSpan due)
    {
        public ReplicaId Peer => peer;

        public TimeSpan Begun => begun;

        public TimeSpan Due => due;

        public bool IsProbe { get; init; }

        public long Id { get; set; }

        public TimeSpan Sent { get; set; }

        public TimeSpan Expires { get; set; }

        /// <summary>Null once the download has ended.</summary>
        public Download? Download { get; set; }

        /// <summary>Null once the response is of no use.</summary>
        public Part? Part { get; set; }

        /// <summary>Lets the download give the part to another peer; null once it has been called.</summary>
        public Action? Release { get; set; }

        public bool IsTimely => Release is not null;
    }
}
