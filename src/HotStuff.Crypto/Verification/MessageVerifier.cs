using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// The only path from <see cref="Unverified{T}"/> to <see cref="Verified{T}"/>. Checks epochs, membership, ranges, signatures and
/// certificates, cheapest first. The protocol checks leadership and tree position. Thread-safe; never throws on peer input.
/// </summary>
/// <remarks>
/// Bounded caches hold valid certificates by statement and signature, and shares also by signer. A repeated certificate is thus verified
/// once, and verified votes are not verified again when combined.
/// </remarks>
internal sealed partial class MessageVerifier
{
    private const int MaxCertificates = 1_024;

    // Covers all batches that can be pending: gateways and leaders verify them before their block arrives.
    private const int MaxBatches = 65_536;

    // Above any real view or height, with headroom against overflow.
    private const long MaxNumber = long.MaxValue / 2;

    private readonly Committee _committee;
    private readonly IQuorumScheme _scheme;
    private readonly IIdentityKeys _identities;
    private readonly IClientKeys? _clients;
    private readonly IEpochChanges? _changes;
    private readonly QuorumCertificate _opening;
    private readonly DigestCache _certificates = new(MaxCertificates);
    private readonly DigestCache _batches = new(MaxBatches);
    private long _certificateHits;
    private long _certificateVerifications;

    /// <summary>Creates a verifier for epoch 0.</summary>
    public MessageVerifier(Genesis genesis)
        : this(genesis.Committee, genesis.CreateScheme(new ShareCache()), new IdentityKeys(genesis), ClientKeys.Of(genesis.Limits))
    {
    }

    /// <summary>Creates a verifier for one epoch with a given scheme.</summary>
    /// <param name="committee">The validators.</param>
    /// <param name="scheme">Their quorum signature scheme.</param>
    /// <param name="identities">Their identity keys.</param>
    /// <param name="clients">Verifies client signatures; null for unsigned commands.</param>
    /// <param name="opening">The certificate of the epoch's first block; that of the genesis block when null.</param>
    /// <param name="changes">Validates epoch changes; null rejects all of them.</param>
    public MessageVerifier(
        Committee committee,
        IQuorumScheme scheme,
        IIdentityKeys identities,
        IClientKeys? clients = null,
        QuorumCertificate? opening = null,
        IEpochChanges? changes = null)
    {
        (_committee, _scheme, _identities, _clients, _changes) = (committee, scheme, identities, clients, changes);
        _opening = opening ?? Block.GenesisCertificate(committee.Chain);
    }

    /// <summary>Number of certificate cache hits.</summary>
    public long CertificateHits => Interlocked.Read(ref _certificateHits);

    /// <summary>Number of certificate verifications.</summary>
    public long CertificateVerifications => Interlocked.Read(ref _certificateVerifications);

    /// <summary>Verifies a proposal's signature, justify, entry certificate and client signatures.</summary>
    /// <remarks>The block's payload and its digest were checked when it was decoded (<see cref="Block.TryDecode"/>).</remarks>
    public Verification<Proposal> Verify(Unverified<Proposal> proposal) => Begin(proposal.Value).Finish();

    /// <summary>Verifies a vote.</summary>
    public Verification<Vote> Verify(Unverified<Vote> vote) => new(vote.Value, Check(vote.Value));

    /// <summary>Verifies a complaint, including the vote and certificates that it carries.</summary>
    public Verification<Complaint> Verify(Unverified<Complaint> complaint) => new(complaint.Value, Check(complaint.Value));

    /// <summary>Verifies a status, including the signatures and the certificate that it carries.</summary>
    public Verification<ViewStatus> Verify(Unverified<ViewStatus> status) => new(status.Value, Check(status.Value));

    /// <summary>Verifies the certificates of a NextView message, which need no signature of the sender.</summary>
    public Verification<NextView> Verify(Unverified<NextView> nextView) => new(nextView.Value, Check(nextView.Value));

    /// <summary>Verifies a quorum certificate. In view 0, only the epoch's opening certificate is valid, by definition.</summary>
    public Verification<QuorumCertificate> Verify(Unverified<QuorumCertificate> certificate) =>
        new(certificate.Value, Check(certificate.Value));

    /// <summary>Verifies a timeout certificate.</summary>
    public Verification<TimeoutCertificate> Verify(Unverified<TimeoutCertificate> certificate) =>
        new(certificate.Value, Check(certificate.Value));

    /// <summary>Whether combining verified shares costs next to nothing (<see cref="IQuorumScheme.CombinesAtOnce"/>).</summary>
    public bool CombinesAtOnce => _scheme.CombinesAtOnce;

    /// <summary>Executes a Combine effect.</summary>
    /// <param name="combine">
    /// A <see cref="Effect.CombineVotes"/>, an <see cref="Effect.CombineComplaints"/> or an <see cref="Effect.CombineEnds"/>.
    /// </param>
    /// <returns>The resulting protocol event.</returns>
    /// <exception cref="ArgumentException">The effect has another type.</exception>
    public ReplicaEvent Combine(Effect combine)
    {
        switch (combine)
        {
            case Effect.CombineVotes votes:
                var qc = Combine(votes.Statement, votes.Shares);
                return qc.Certificate is { } certified
                    ? new ReplicaEvent.CertificateFormed(certified)
                    : new ReplicaEvent.VotesRefused(votes.Statement, qc.BadSigners);
            case Effect.CombineComplaints complaints:
                var tc = Combine(complaints.Statement, complaints.Shares);
                return tc.Certificate is { } timeout
                    ? new ReplicaEvent.TimeoutCertificateFormed(timeout)
                    : new ReplicaEvent.ComplaintsRefused(complaints.Statement, tc.BadSigners);
            case Effect.CombineEnds ends:
                var end = Combine(ends.Statement, ends.Shares);
                return end.Certificate is { } ended
                    ? new ReplicaEvent.EndCertificateFormed(ended)
                    : new ReplicaEvent.EndsRefused(ends.Statement, end.BadSigners);
            default:
                throw new ArgumentException($"nothing to combine: {combine}", nameof(combine));
        }
    }

    /// <summary>Combines votes from at least a quorum of distinct signers.</summary>
    public Combination<QuorumCertificate> Combine(VoteStatement statement, IReadOnlyList<SignatureShare> shares) =>
        Combine(_committee.Scope.Vote(statement), shares, signature => new QuorumCertificate(statement, signature));

    /// <summary>Combines complaints from at least a quorum of distinct signers.</summary>
    public Combination<TimeoutCertificate> Combine(ComplaintStatement statement, IReadOnlyList<SignatureShare> shares) =>
        Combine(_committee.Scope.Complaint(statement), shares, signature => new TimeoutCertificate(statement, signature));

    /// <summary>
    /// Verifies that fetched blocks are <paramref name="head"/> and its successive parents, with matching heights and views. The caller
    /// must know that the head is certified.
    /// </summary>
    /// <remarks>
    /// No signature needs checking. A quorum voted for a certified block, and its honest members verified the block's justify first. The
    /// block id is the digest of the header, which includes the justify. So the parent is certified too, and by induction every ancestor.
    /// </remarks>
    /// <returns>The blocks oldest first, for <see cref="ReplicaEvent.BlocksFetched"/>; null if invalid.</returns>
    public static ImmutableArray<Verified<Block>>? VerifyChain(BlockId head, IReadOnlyList<Block> newestFirst)
    {
        if (newestFirst.Count == 0 || newestFirst[0].Id != head)
            return null;
        for (var i = 1; i < newestFirst.Count; i++)
        {
            var (child, parent) = (newestFirst[i - 1], newestFirst[i]);
            if (child.Parent != parent.Id || child.Height != parent.Height.Next
                || !(child.Justify.View == parent.View || Opens(child, parent)))
                return null;
        }

        return [.. newestFirst.Reverse().Select(block => new Verified<Block>(block))];
    }

    /// <summary>Verifies a proposal except for its client signatures, which the result verifies.</summary>
    internal ProposalVerification Begin(Proposal proposal) => new(this, proposal, Check(proposal));

    /// <summary>
    /// Whether <paramref name="child"/> is the first block of the epoch after that of <paramref name="parent"/>. The justify of such a
    /// block names its parent with view 0, so the caller cannot compare the two views.
    /// </summary>
    private static bool Opens(Block child, Block parent) => child.View == View.Genesis && child.Epoch == parent.Epoch.Next;

    private static bool IsNumber(long number) => number is > 0 and <= MaxNumber;

    private Refusal? Check(Proposal proposal)
    {
        var block = proposal.Block;
        if (block.Epoch != _committee.Epoch)
            return Refusal.WrongEpoch;
        if (!_committee.Contains(block.Proposer))
            return Refusal.UnknownReplica;
        if (!IsNumber(block.View.Number) || !IsNumber(block.Height.Number))
            return Refusal.Malformed;
        if (block.Justify.View >= block.View)
            return Refusal.WrongParent;
        if (proposal.EntryCertificate is { } entry && entry.View != new View(block.View.Number - 1))
            return Refusal.NoEntryCertificate;
        var statement = _committee.Scope.Proposal(block.Epoch, block.View, block.Id);
        if (!_identities.Verify(block.Proposer, statement, proposal.Signature))
            return Refusal.BadSignature;
        return CheckJustify(block) ?? CheckOptional(proposal.EntryCertificate) ?? CheckCommands(block);
    }

    private Refusal? Check(Vote vote)
    {
        if (vote.Statement.Epoch != _committee.Epoch)
            return Refusal.WrongEpoch;
        if (!_committee.Contains(vote.Share.Signer))
            return Refusal.UnknownReplica;
        if (!IsNumber(vote.Statement.View.Number) || vote.Statement.Phase > Phase.Commit)
            return Refusal.Malformed;
        return _scheme.VerifyShare(_committee.Scope.Vote(vote.Statement), vote.Share) ? null : Refusal.BadSignature;
    }

    private Refusal? Check(Complaint complaint)
    {
        var statement = complaint.Statement;
        if (statement.Epoch != _committee.Epoch)
            return Refusal.WrongEpoch;
        if (!_committee.Contains(complaint.Share.Signer))
            return Refusal.UnknownReplica;
        if (!IsNumber(statement.View.Number))
            return Refusal.Malformed;
        if (complaint.LastVote is { } last && last.Share.Signer != complaint.Share.Signer)
            return Refusal.Malformed;
        if (complaint.EntryCertificate is { } entry && entry.View != new View(statement.View.Number - 1))
            return Refusal.NoEntryCertificate;
        if (!_scheme.VerifyShare(_committee.Scope.Complaint(statement), complaint.Share))
            return Refusal.BadSignature;
        return (complaint.LastVote is { } vote ? Check(vote) : null)
            ?? Check(complaint.HighQc)
            ?? CheckOptional(complaint.EntryCertificate);
    }

    private Refusal? Check(NextView nextView)
    {
        if (!_committee.Contains(nextView.Sender))
            return Refusal.UnknownReplica;
        return Check(nextView.HighQc) ?? CheckOptional(nextView.TimeoutCertificate);
    }

    private Refusal? Check(QuorumCertificate certificate)
    {
        var statement = certificate.Statement;
        if (certificate == _opening)
            return null;
        if (statement.Epoch != _committee.Epoch)
            return Refusal.WrongEpoch;
        if (!IsNumber(statement.View.Number) || statement.Phase > Phase.Commit)
            return Refusal.BadCertificate;
        return IsCertified(_committee.Scope.Vote(statement), certificate.Signature) ? null : Refusal.BadCertificate;
    }

    private Refusal? CheckOptional(TimeoutCertificate? certificate) => certificate is null ? null : Check(certificate);

    private Refusal? Check(TimeoutCertificate certificate)
    {
        var statement = certificate.Statement;
        if (statement.Epoch != _committee.Epoch)
            return Refusal.WrongEpoch;
        if (!IsNumber(statement.View.Number))
            return Refusal.BadCertificate;
        return IsCertified(_committee.Scope.Complaint(statement), certificate.Signature) ? null : Refusal.BadCertificate;
    }

    private bool IsCertified(ReadOnlySpan<byte> statement, Signature signature)
    {
        // Signer -1: the combined signature covers all signers.
        var key = DigestCache.KeyOf(-1, statement, signature.Bytes.Span);
        if (_certificates.Contains(key))
        {
            Interlocked.Increment(ref _certificateHits);
            return true;
        }

        Interlocked.Increment(ref _certificateVerifications);
        if (!_scheme.VerifyCombined(statement, signature))
            return false;
        _certificates.Add(key);
        return true;
    }

    private Combination<T> Combine<T>(ReadOnlySpan<byte> statement, IReadOnlyList<SignatureShare> shares, Func<Signature, T> certificate)
        where T : class
    {
        switch (_scheme.Combine(statement, shares))
        {
            case CombineResult.BadShares bad:
                return new Combination<T>(bad.Signers);
            case CombineResult.Combined combined:
                _certificates.Add(DigestCache.KeyOf(-1, statement, combined.Signature.Bytes.Span));
                return new Combination<T>(certificate(combined.Signature));
            default:
                throw new InvalidOperationException("the scheme returned neither a signature nor invalid shares");
        }
    }
}
