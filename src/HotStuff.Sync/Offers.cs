namespace HotStuff.Sync;

/// <summary>
/// The certified checkpoint that each peer has offered in place of pruned blocks. Offers are kept across fetches, because on a slow link
/// they arrive after the fetch has failed.
/// </summary>
internal sealed class Offers(CatchUpSetup setup)
{
    private readonly SortedDictionary<ReplicaId, Verified<CheckpointCertificate>> _byPeer = [];

    public IReadOnlyList<Offer> Above(Height height) =>
        [.. _byPeer.Where(offer => offer.Value.Value.Height > height).Select(offer => new Offer(offer.Key, offer.Value))];

    /// <summary>Verifies an offer; false if it is forged. An offer of an epoch that is not known yet is skipped.</summary>
    public bool TryAdd(ReplicaId peer, Unverified<CheckpointCertificate> offered)
    {
        if (setup.VerifierOf(offered.Value.Statement.Epoch) is not { } verifier)
            return true;
        if (verifier.Verify(offered).Value is not { } certificate)
            return false;
        _byPeer[peer] = certificate;
        return true;
    }

    public void Clear() => _byPeer.Clear();
}

internal sealed record Offer(ReplicaId Peer, Verified<CheckpointCertificate> Certificate)
{
    public CheckpointStatement Statement => Certificate.Value.Statement;
}
