using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Collects the evidence that a certified checkpoint is in a <see cref="ChainHistory"/>. Not thread-safe.</summary>
/// <remarks>
/// A checkpoint of the latest epoch needs none. That of an ended epoch needs the blocks from the closing block down to it. Blocks do not
/// cover the state, so if its keys are retired, it also needs witnesses: validators that have the same snapshot.
/// </remarks>
internal sealed class CheckpointClaim
{
    private readonly ChainHistory _history;
    private readonly Verified<CheckpointCertificate> _certificate;
    private readonly HashSet<ReplicaId> _witnesses = [];

    // The lowest block that is known to be in the history.
    private (Height Height, BlockId Id) _reached;

    private CheckpointClaim(ChainHistory history, Verified<CheckpointCertificate> certificate)
    {
        (_history, _certificate) = (history, certificate);
        _reached = history.EndOf(Statement.Epoch) is { } end ? (end.Height, end.Closing) : (Statement.Height, Statement.Block);
    }

    public CheckpointStatement Statement => _certificate.Value.Statement;

    /// <summary>The block that <see cref="Take"/> needs next; null once the checkpoint's height is reached.</summary>
    public BlockId? MissingBlock => _reached.Height > Statement.Height ? _reached.Id : null;

    public bool NeedsWitnesses => _history.HasRetiredKeys(Statement.Epoch) && !_history.HasHonestMember(_witnesses);

    /// <summary>Null if the certificate is forged, of an unknown epoch, or ruled out by the end of its epoch.</summary>
    public static CheckpointClaim? Of(ChainHistory history, Unverified<CheckpointCertificate> offered) =>
        history.Candidate(offered) is { } signed ? new CheckpointClaim(history, signed) : null;

    /// <summary>Follows one parent hash; false for any block but <see cref="MissingBlock"/>.</summary>
    public bool Take(Block block)
    {
        if (block.Id != MissingBlock)
            return false;
        _reached = (new Height(_reached.Height.Number - 1), block.Parent);
        return true;
    }

    /// <summary>Notes an authenticated replica that has the snapshot.</summary>
    public void AddWitness(ReplicaId replica) => _witnesses.Add(replica);

    /// <summary>Whether the checkpoint's epoch has turned out to have ended, so that this claim asks for too little.</summary>
    public bool IsOutdatedBy(ChainHistory later) => later.EndOf(Statement.Epoch) != _history.EndOf(Statement.Epoch);

    /// <summary>A checkpoint that is in the history. Only this type can be fetched or restored.</summary>
    internal sealed class Confirmed
    {
        private readonly CheckpointClaim _claim;

        private Confirmed(CheckpointClaim claim) => _claim = claim;

        public CheckpointCertificate Certificate => _claim._certificate.Value;

        /// <summary>Null if evidence is missing, or shows another block at the checkpoint's height.</summary>
        public static Confirmed? Of(CheckpointClaim claim) => claim.NeedsWitnesses ? null : WithoutWitnesses(claim);

        /// <summary>For a file, whose owner vouches for the state if the claim <see cref="NeedsWitnesses"/>.</summary>
        public static Confirmed? WithoutWitnesses(CheckpointClaim claim) =>
            claim._reached == (claim.Statement.Height, claim.Statement.Block) ? new Confirmed(claim) : null;

        /// <summary>The event that installs the snapshot; null unless the snapshot's last block is the certified one.</summary>
        public ReplicaEvent.CheckpointFetched? Install(Block last) =>
#pragma warning disable RS0030 // The certificate is confirmed.
            MessageVerifier.VerifyRoot(_claim._certificate, last) is { } root
#pragma warning restore RS0030
                ? new ReplicaEvent.CheckpointFetched(root) { Head = _claim._history.EndOf(last.Epoch)?.Closing ?? last.Id }
                : null;
    }
}
