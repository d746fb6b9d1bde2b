using HotStuff.Consensus;

namespace HotStuff.Signatures;

/// <summary>Creates uncompressed signature shares, which saves the combiner one square root per share. Owns the key.</summary>
internal sealed class BlsShareSigner(BlsSecretKey key, Func<BlsSecretKey, string> shareKey, Func<ReadOnlySpan<byte>, HashedMessage> hash)
    : IShareSigner
{
    public string ShareKey => shareKey(key);

    public Signature Sign(ReadOnlySpan<byte> statement)
    {
        var signature = new byte[BlsSignature.UncompressedSize];
        key.Sign(hash(statement), signature);
        return new Signature(signature);
    }

    public void Dispose() => key.Dispose();
}
