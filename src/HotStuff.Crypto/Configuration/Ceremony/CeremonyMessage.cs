using System.Collections.Immutable;
using HotStuff.Consensus;
using NSec.Cryptography;

namespace HotStuff.Crypto;

/// <summary>An operator's message for one round, signed with its replica's identity key. Immutable.</summary>
/// <param name="Session">Roster digest in 64 hex digits, which prevents replay across ceremonies. Empty in enrolments.</param>
/// <param name="From">The sender.</param>
/// <param name="Seen">
/// Digests of the previous round's messages by replica, empty for excluded replicas. They expose equivocation. Enrolments, commitments and
/// confirmations need none.
/// </param>
/// <param name="Body">The payload.</param>
/// <param name="Signature">Ed25519 over everything else, 128 hexadecimal digits.</param>
internal sealed record CeremonyMessage(string Session, ReplicaId From, ImmutableArray<string> Seen, CeremonyBody Body, string Signature)
{
    /// <summary>The message's round.</summary>
    public CeremonyRound Round => Body.Round;

    /// <summary>SHA-256 of the signed bytes, in hex.</summary>
    internal string Digest => Consensus.Digest.Of(CeremonyMessageFile.SignedBytes(this)).ToString();

    internal static CeremonyMessage Sign(
        string session, ReplicaId from, ImmutableArray<string> seen, CeremonyBody body, ReadOnlySpan<byte> identitySecret)
    {
        var unsigned = new CeremonyMessage(session, from, seen, body, "");
        using var key = Ed25519Keys.Import(identitySecret);
        return unsigned with
        {
            Signature = Convert.ToHexStringLower(SignatureAlgorithm.Ed25519.Sign(key, CeremonyMessageFile.SignedBytes(unsigned)))
        };
    }

    internal bool IsSignedWith(string identityKey) =>
        Ed25519PublicKeys.IsKey(identityKey)
        && Hexadecimal.TryRead(Signature, Ed25519PublicKeys.SignatureSize) is { } signature
        && new Ed25519PublicKeys(new Committee(default, Epoch.Genesis, 1), [identityKey])
            .Verify(new ReplicaId(0), CeremonyMessageFile.SignedBytes(this), signature);
}

/// <summary>Message payload, one type per round.</summary>
internal closed record CeremonyBody
{
    private CeremonyBody()
    {
    }

    /// <summary>The payload's round.</summary>
    public abstract CeremonyRound Round { get; }

    /// <summary>Joins the ceremony.</summary>
    /// <param name="Terms">The terms that the sender expects.</param>
    /// <param name="Address">The replica's address.</param>
    /// <param name="IdentityKey">The replica's Ed25519 public key: 64 hexadecimal digits, lower case.</param>
    /// <param name="EncryptionKey">An X25519 public key, for this ceremony only: 64 hexadecimal digits, lower case.</param>
    public sealed record Enrolment(CeremonyTerms Terms, ReplicaAddress Address, string IdentityKey, string EncryptionKey) : CeremonyBody
    {
        public override CeremonyRound Round => CeremonyRound.Roster;
    }

    /// <summary>Commits to a polynomial.</summary>
    /// <param name="Hash">SHA-256 over session, dealer and Feldman commitments, 64 hexadecimal digits.</param>
    public sealed record Commitment(string Hash) : CeremonyBody
    {
        public override CeremonyRound Round => CeremonyRound.Commit;
    }

    /// <summary>A deal. Invalid values disqualify the dealer, but do not make the message unreadable.</summary>
    /// <param name="Commitments">Feldman commitments: one G2 point per coefficient, the secret's first.</param>
    /// <param name="Proof">Proof that the dealer knows its secret: a signature over session, dealer and the secret's commitment.</param>
    /// <param name="Shares">Each replica's share, encrypted to it (<see cref="SealedShare"/>).</param>
    public sealed record Deal(ImmutableArray<string> Commitments, string Proof, ImmutableArray<string> Shares) : CeremonyBody
    {
        public override CeremonyRound Round => CeremonyRound.Deal;
    }

    /// <summary>Reports invalid shares.</summary>
    /// <param name="Against">The accused dealers, if any.</param>
    public sealed record Complaints(ImmutableArray<ReplicaId> Against) : CeremonyBody
    {
        public override CeremonyRound Round => CeremonyRound.Complain;
    }

    /// <summary>Answers the complaints about a dealer.</summary>
    /// <param name="Shares">The disputed shares, revealed for public verification.</param>
    public sealed record Justification(ImmutableArray<RevealedShare> Shares) : CeremonyBody
    {
        public override CeremonyRound Round => CeremonyRound.Justify;
    }

    /// <summary>Signs the result.</summary>
    /// <param name="Genesis">SHA-256 of the genesis file, or the digest of the next epoch: 64 hexadecimal digits.</param>
    /// <param name="Qualified">The qualified dealers.</param>
    /// <param name="Share">Signature share over session and genesis, proving that the share key works.</param>
    public sealed record Confirmation(string Genesis, ImmutableArray<ReplicaId> Qualified, string Share) : CeremonyBody
    {
        public override CeremonyRound Round => CeremonyRound.Confirm;
    }
}

/// <summary>A share that its dealer published.</summary>
/// <param name="Receiver">The share's owner.</param>
/// <param name="Share">64 hexadecimal digits.</param>
internal readonly record struct RevealedShare(ReplicaId Receiver, string Share);

/// <summary>
/// Rounds of distributed key generation. An operator publishes at most one message per round, after reading the previous round.
/// </summary>
internal enum CeremonyRound
{
    /// <summary>Operators publish identity key, encryption key, address and terms. These define the session.</summary>
    Roster,

    /// <summary>Dealers publish a hash of their polynomial, so none can adapt it to the others.</summary>
    Commit,

    /// <summary>Dealers publish Feldman commitments, a proof of possession and encrypted shares.</summary>
    Deal,

    /// <summary>Operators report dealers that sent them invalid shares.</summary>
    Complain,

    /// <summary>Accused dealers publish the disputed shares.</summary>
    Justify,

    /// <summary>Operators sign the computed genesis with their new key shares.</summary>
    Confirm,
}
