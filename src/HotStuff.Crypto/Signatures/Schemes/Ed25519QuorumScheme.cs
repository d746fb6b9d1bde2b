using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Certificates are lists of Ed25519 signatures.</summary>
/// <remarks>Canonical encoding: a <see cref="SignerBitmap"/> of exactly a quorum, then 64 bytes per signer, in validator order.</remarks>
internal sealed class Ed25519QuorumScheme : IQuorumScheme
{
    internal const string SchemeName = "ed25519";

    private const int ShareSize = Ed25519PublicKeys.SignatureSize;

    private readonly Committee _committee;
    private readonly Ed25519PublicKeys _keys;
    private readonly ShareCache? _known;
    private long _verifications;

    /// <summary>
    /// Imports public share keys of 64 hex digits, in validator order. Shares that are in <paramref name="known"/>, an optional cache of
    /// valid shares, are not verified again.
    /// </summary>
    public Ed25519QuorumScheme(Committee committee, IReadOnlyList<string> shareKeys, ShareCache? known = null)
    {
        if (shareKeys.Count != committee.Size)
            throw new ArgumentException($"{shareKeys.Count} keys for {committee.Size} validators", nameof(shareKeys));
        _committee = committee;
        _keys = new Ed25519PublicKeys(committee, shareKeys);
        _known = known;
    }

    public bool CombinesAtOnce => _known is not null;

    /// <summary>Number of signature verifications, excluding cache hits.</summary>
    public long Verifications => Interlocked.Read(ref _verifications);

    private int BitmapSize => SignerBitmap.SizeOf(_committee);

    public bool VerifyShare(ReadOnlySpan<byte> statement, SignatureShare share)
    {
        if (!_committee.Contains(share.Signer) || share.Signature.Bytes.Length != ShareSize)
            return false;
        var key = _known is null ? default : ShareCache.KeyOf(statement, share);
        if (_known is not null && _known.Contains(key))
            return true;

        Interlocked.Increment(ref _verifications);
        if (!_keys.Verify(share.Signer, statement, share.Signature.Bytes.Span))
            return false;
        _known?.Add(key);
        return true;
    }

    public bool ProvesShare(ReadOnlySpan<byte> statement, SignatureShare share) => VerifyShare(statement, share);

    /// <inheritdoc/>
    /// <remarks>Reports all invalid shares at once. Uses the first quorum in validator order.</remarks>
    public CombineResult Combine(ReadOnlySpan<byte> statement, IReadOnlyList<SignatureShare> shares)
    {
        var good = new ReadOnlyMemory<byte>?[_committee.Size];
        var bad = new List<ReplicaId>();
        foreach (var share in shares)
        {
            if (VerifyShare(statement, share))
                good[_committee.PositionOf(share.Signer)] = share.Signature.Bytes;
            else
                bad.Add(share.Signer);
        }

        if (bad.Count > 0)
            return new CombineResult.BadShares(bad);

        ReplicaId[] signers = [.. _committee.Validators.Where((_, position) => good[position] is not null).Take(_committee.Quorum)];
        if (signers.Length < _committee.Quorum)
            throw new ArgumentException($"shares of {signers.Length} signers, {_committee.Quorum} are needed", nameof(shares));

        var combined = new byte[BitmapSize + (_committee.Quorum * ShareSize)];
        SignerBitmap.Of(_committee, signers).CopyTo(combined, 0);
        for (var i = 0; i < signers.Length; i++)
            good[_committee.PositionOf(signers[i])]!.Value.Span.CopyTo(combined.AsSpan(BitmapSize + (i * ShareSize)));
        return new CombineResult.Combined(new Signature(combined));
    }

    /// <inheritdoc/>
    public bool VerifyCombined(ReadOnlySpan<byte> statement, Signature combined)
    {
        if (combined.Bytes.Length != BitmapSize + (_committee.Quorum * ShareSize))
            return false;

        if (SignerBitmap.TryRead(_committee, combined.Bytes.Span[..BitmapSize]) is not { } signers)
            return false;

        for (var i = 0; i < signers.Count; i++)
        {
            var signature = new Signature(combined.Bytes.Slice(BitmapSize + (i * ShareSize), ShareSize));
            if (!VerifyShare(statement, new SignatureShare(signers[i], signature)))
                return false;
        }

        return true;
    }
}
