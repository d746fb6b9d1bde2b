using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Combines signature shares into certificates. Immutable and thread-safe. Never throws on malformed peer input.</summary>
internal interface IQuorumScheme
{
    /// <summary>Whether combining verified shares is cheap enough for the thread that counts votes.</summary>
    bool CombinesAtOnce { get; }

    /// <summary>
    /// Whether the share may be counted. Optimistic schemes check only its format, unless its signer has sent an invalid share before.
    /// </summary>
    bool VerifyShare(ReadOnlySpan<byte> statement, SignatureShare share);

    /// <summary>Verifies the share fully, even in an optimistic scheme.</summary>
    bool ProvesShare(ReadOnlySpan<byte> statement, SignatureShare share);

    /// <summary>Combines shares over one statement. Requires at least a quorum of distinct signers.</summary>
    CombineResult Combine(ReadOnlySpan<byte> statement, IReadOnlyList<SignatureShare> shares);

    /// <summary>Whether the signature shows that a quorum of distinct validators signed the statement.</summary>
    bool VerifyCombined(ReadOnlySpan<byte> statement, Signature combined);
}

/// <summary>Result of combining shares.</summary>
internal abstract record CombineResult
{
    /// <summary>A valid combined signature.</summary>
    public sealed record Combined(Signature Signature) : CombineResult;

    /// <summary>Signers of invalid shares. The other shares remain usable.</summary>
    public sealed record BadShares(IReadOnlyList<ReplicaId> Signers) : CombineResult;
}
