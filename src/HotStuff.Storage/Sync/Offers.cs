namespace HotStuff.Sync;

/// <summary>
/// The certified checkpoint that each peer has offered. Offers are kept across fetches, because on a slow link they arrive after the fetch
/// has failed.
/// </summary>
/// <param name="setup">Provides the known history.</param>
/// <param name="isPaused">A paused checkpoint counts as no offer, so its peers are asked again.</param>
internal sealed class Offers(CatchUpSetup setup, Func<CheckpointStatement, bool> isPaused)
{
    private readonly SortedDictionary<ReplicaId, Offer> _byPeer = [];

    public IReadOnlyList<Offer> Above(Height height) => [.. _byPeer.Values.Where(
        offer => offer.Statement.Height > height && !offer.Claim.IsOutdatedBy(setup.History()) && !isPaused(offer.Statement))];

    /// <summary>Verifies an offer; false if it is forged or abandoned. An offer of an epoch that is not known yet is skipped.</summary>
    public bool TryAdd(ReplicaId peer, Unverified<CheckpointCertificate> offered)
    {
        var history = setup.History();
        if (!history.Knows(offered.Value.Statement.Epoch))
            return true;
        if (CheckpointClaim.Of(history, offered) is not { } claim)
            return false;
        _byPeer[peer] = new Offer(peer, claim);
        return true;
    }

    public void Clear() => _byPeer.Clear();
}

internal sealed record Offer(ReplicaId Peer, CheckpointClaim Claim)
{
    public CheckpointStatement Statement => Claim.Statement;
}
