namespace HotStuff.Sync;

/// <summary>Asks all peers at once for their checkpoints above a height. It ends when each peer has responded or is overdue.</summary>
internal sealed class Survey(Offers offers, Height above) : Download
{
    private readonly HashSet<ReplicaId> _asked = [];

    public override bool WaitsForSlowPeers => false;

    // While a silent peer is probed, the others may prune the checkpoints that they have offered.
    public override bool WaitsForProbes => Offers.Count == 0;

    public override int? Window => int.MaxValue;

    /// <summary>Whether the snapshot is for the executor rather than the protocol.</summary>
    public bool IsForState { get; init; }

    /// <summary>Lower offers are ignored.</summary>
    public Height AtLeast { get; init; }

    public IReadOnlyList<Offer> Offers => [.. offers.Above(above).Where(offer => offer.Statement.Height >= AtLeast)];

    public override Progress Advance() => Progress.Waiting;

    public override (Part Part, Action Release)? Next(ReplicaId peer)
    {
        if (!_asked.Add(peer) || Offers.Any(offer => offer.Peer == peer))
            return null;

        // No block has this id, so the response holds only the checkpoint.
        var request = new SyncRequest.Blocks(Head: default, above, MaxBytes: 1);
        return (new Part(request, response => Accept(peer, response)), NoReservation);
    }

    private Outcome Accept(ReplicaId peer, SyncResponse untrusted) =>
        untrusted is SyncResponse.Blocks response && (response.Checkpoint is not { } offered || offers.TryAdd(peer, offered))
            ? Outcome.Accepted
            : Outcome.Invalid;
}
