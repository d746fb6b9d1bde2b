namespace HotStuff.Sync;

/// <summary>Recognizes requests whose response is still queued. Replicas up to 0.5.0 repeat a request after each timeout.</summary>
internal sealed class QueuedResponses
{
    // Small responses cost little, and every probe must be answered.
    private const int MinBytes = 4096;
    private const int MaxPerPeer = 64;

    private readonly Dictionary<ReplicaId, Queue<(SyncRequest Request, TimeSpan At)>> _latest = [];

    public void Add(ReplicaId peer, SyncRequest request, int responseBytes, TimeSpan now)
    {
        if (responseBytes < MinBytes)
            return;
        if (!_latest.TryGetValue(peer, out var latest))
            _latest.Add(peer, latest = new());
        if (latest.Count == MaxPerPeer)
            latest.Dequeue();
        latest.Enqueue((KeyOf(request), now));
    }

    /// <summary>A response counts as queued unless it is older than everything in the peer's send queue.</summary>
    public bool Contains(ReplicaId peer, SyncRequest request, TimeSpan now, SendBacklog backlog) =>
        backlog.Bytes > 0 && _latest.TryGetValue(peer, out var latest) && KeyOf(request) is var key
        && latest.Any(earlier => now - earlier.At <= backlog.Age && earlier.Request == key);

    // A record compares the runs of pages by reference, and would keep their memory.
    private static SyncRequest KeyOf(SyncRequest request) => request switch
    {
        SyncRequest.Pages pages => new SyncRequest.Pages(Digest.Of([.. pages.Snapshot.ToArray(), .. pages.Runs.Span]), Runs: default),
        _ => request with { Id = 0 },
    };
}
