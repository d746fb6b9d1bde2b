namespace HotStuff.Sync;

/// <summary>Fetches what a <see cref="CheckpointClaim"/> of an ended epoch needs: first the witnesses, then the blocks.</summary>
internal sealed class EvidenceDownload(CatchUpSetup setup, SnapshotAttempt attempt) : SnapshotDownload(attempt)
{
    private readonly HashSet<ReplicaId> _asked = [];

    public override int? Window => Claim.NeedsWitnesses ? int.MaxValue : 1;

    private CheckpointClaim Claim => Attempt.Claim;

    public override Progress Advance()
    {
        while (Claim.MissingBlock is { } id && setup.Store.Find(id) is { } stored)
            Claim.Take(stored);
        return Claim.NeedsWitnesses || Claim.MissingBlock is not null ? Progress.Waiting
            : Attempt.Checkpoint is null ? Progress.Failed
            : Progress.Complete;
    }

    public override (Part Part, Action Release)? Next(ReplicaId peer)
    {
        // A peer that has the snapshot need not be offering it, so ask for the manifest.
        if (Claim.NeedsWitnesses)
            return _asked.Add(peer) ? (PartOf(new SyncRequest.Manifest(Snapshot, 0), _ => AddWitness(peer)), NoReservation) : null;
        var request = new SyncRequest.Blocks(Claim.MissingBlock!.Value, Claim.Statement.Height, setup.MaxResponseBytes);
        return (new Part(request, response => Accept(request.Head, response)), NoReservation);
    }

    private Outcome AddWitness(ReplicaId peer)
    {
        Claim.AddWitness(peer);
        return Outcome.Accepted;
    }

    private Outcome Accept(BlockId head, SyncResponse untrusted)
    {
        if (untrusted is not SyncResponse.Blocks { NewestFirst: var blocks })
            return Outcome.Invalid;
        foreach (var block in blocks)
            Claim.Take(block.Value);
        return blocks.IsEmpty ? Outcome.Absent : blocks[0].Value.Id == head ? Outcome.Accepted : Outcome.Invalid;
    }
}
