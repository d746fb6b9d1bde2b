namespace HotStuff.Sync;

/// <summary>Chooses the snapshot to download, and remembers the attempts that were abandoned since the last successful fetch.</summary>
/// <remarks>
/// The highest checkpoint is tried first. A snapshot is abandoned when f+1 peers lack it, since its only source may be a slow, faulty peer.
/// Faulty peers could abuse both rules:
/// <list type="bullet">
/// <item>They may know a certificate for a snapshot that all honest peers have dropped. So after a failed offer, the other peers' offers
/// are tried first.</item>
/// <item>
/// Together with one lagging peer, they can claim to lack every snapshot. So each attempt lasts as long as all earlier attempts with the
/// same peer together, and eventually one is long enough for the download.
/// </item>
/// </list>
/// </remarks>
internal sealed class CheckpointChoice(CatchUpSetup setup)
{
    private const int MaxPauseFactor = 32;

    private Dictionary<ReplicaId, Effort> _efforts = [];
    private (SnapshotAttempt Attempt, Dictionary<ReplicaId, Effort> Efforts)? _completed;
    private int _abandoned;

    /// <summary>Null if there is no offer.</summary>
    public SnapshotAttempt? Choose(IReadOnlyList<Offer> offers, bool isForState, TimeSpan now)
    {
        var best = offers
            .OrderBy(offer => _efforts.GetValueOrDefault(offer.Peer).LastAbandoned)
            .ThenByDescending(offer => offer.Statement.Height)
            .FirstOrDefault();
        return best is null ? null : new SnapshotAttempt(best.Claim, setup.LimitsIn(best.Statement.Epoch), isForState)
        {
            OfferedBy = [.. offers.Where(offer => offer.Statement == best.Statement).Select(offer => offer.Peer)],
            Begun = now,
            LastsUntil = now + setup.RequestTimeout + _efforts.GetValueOrDefault(best.Peer).Spent,
        };
    }

    public void Abandon(SnapshotAttempt attempt, TimeSpan now)
    {
        _abandoned++;
        foreach (var peer in attempt.OfferedBy)
        {
            var effort = _efforts.GetValueOrDefault(peer);
            _efforts[peer] = effort with { LastAbandoned = _abandoned, Spent = effort.Spent + (now - attempt.Begun) };
        }
    }

    /// <summary>Counts a downloaded snapshot as a success, unless <see cref="Reject"/> follows.</summary>
    public void Complete(SnapshotAttempt attempt)
    {
        _completed = (attempt, _efforts);
        Reset();
    }

    /// <summary>Counts the last download as abandoned after all, and backs off from its checkpoint.</summary>
    /// <remarks>
    /// A lost checkpoint may remain the highest offer, or the only one. It is not excluded permanently, because the protocol may admit it
    /// later. The pause is a multiple of the download's duration, so that retries take little of a narrow link.
    /// </remarks>
    public void Reject(BlockId root, TimeSpan now)
    {
        if (_completed is not var (attempt, efforts) || attempt.Statement.Block != root)
            return;
        (_efforts, _completed) = (efforts, null);
        Abandon(attempt, now);
        var (earlier, cost) = (PauseOf(attempt.Statement)?.Rejections ?? 0, now - attempt.Begun + setup.RequestTimeout);
        var pause = new Pause(attempt.Claim, earlier + 1, now + new Backoff(cost, MaxPauseFactor * cost).At(earlier));
        foreach (var peer in attempt.OfferedBy)
            _efforts[peer] = _efforts[peer] with { Pause = pause };
    }

    /// <summary>Whether the checkpoint was rejected too recently for another attempt.</summary>
    public bool IsPaused(CheckpointStatement checkpoint, TimeSpan now) => now < PauseOf(checkpoint)?.Until;

    public void Reset() => _efforts = [];

    // A rejection says nothing once the end of the checkpoint's epoch has become known.
    private Pause? PauseOf(CheckpointStatement checkpoint) => _efforts.Values
        .Select(effort => effort.Pause)
        .Where(pause => pause?.Rejected.Statement == checkpoint && !pause.Rejected.IsOutdatedBy(setup.History()))
        .MaxBy(pause => pause!.Until);

    private readonly record struct Effort(int LastAbandoned, TimeSpan Spent, Pause? Pause);

    private sealed record Pause(CheckpointClaim Rejected, int Rejections, TimeSpan Until);
}

/// <summary>An attempt to download the snapshot of a checkpoint.</summary>
internal sealed record SnapshotAttempt(CheckpointClaim Claim, ProtocolLimits Limits, bool IsForState)
{
    public required IReadOnlyList<ReplicaId> OfferedBy { get; init; }

    public required TimeSpan Begun { get; init; }

    /// <summary>Until then the attempt continues even if f+1 peers lack the snapshot.</summary>
    public required TimeSpan LastsUntil { get; init; }

    public CheckpointStatement Statement => Claim.Statement;

    /// <summary>Null until the <see cref="EvidenceDownload"/> has succeeded.</summary>
    public CheckpointClaim.Confirmed? Checkpoint => CheckpointClaim.Confirmed.Of(Claim);
}
