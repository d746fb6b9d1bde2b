namespace HotStuff.Sync;

/// <summary>The peers that have failed one download, because they lack its data or leave requests unanswered.</summary>
/// <remarks>A failed peer is asked again only after another one has delivered. So a download that no peer serves terminates.</remarks>
internal sealed class PeerFailures(int maxLosses)
{
    private readonly Dictionary<ReplicaId, Failure> _failures = [];
    private long _deliveries;

    /// <summary>The number of peers that last responded with no data, or with invalid data.</summary>
    public int Lacking => _failures.Values.Count(failure => failure.Lacks);

    /// <summary>Consecutive rounds of requests that the peer left unanswered.</summary>
    public int LossesOf(ReplicaId peer) => _failures.GetValueOrDefault(peer).Losses;

    /// <summary>Whether a peer may be asked. A failure after <paramref name="failedBy"/> is too recent for another attempt.</summary>
    public bool Admits(ReplicaId peer, TimeSpan failedBy) =>
        !_failures.TryGetValue(peer, out var failure)
        || (!failure.Lacks && failure.Losses < maxLosses)
        || (failure.Deliveries < _deliveries && failure.At <= failedBy);

    public void Delivered(ReplicaId peer)
    {
        _failures.Remove(peer);
        _deliveries++;
    }

    public void Lacks(ReplicaId peer, TimeSpan now) => _failures[peer] = new Failure(Lacks: true, Losses: 0, now, _deliveries);

    public void Lost(ReplicaId peer, TimeSpan sent, TimeSpan now)
    {
        // Requests that were in flight together count once.
        var failure = _failures.GetValueOrDefault(peer);
        if (sent >= failure.At)
            _failures[peer] = new Failure(failure.Lacks, failure.Losses + 1, now, _deliveries);
    }

    private readonly record struct Failure(bool Lacks, int Losses, TimeSpan At, long Deliveries);
}
