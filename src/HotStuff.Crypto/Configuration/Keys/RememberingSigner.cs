using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// Adds the signature shares that it creates to the verifier's cache, so they need no verification when they come back in quorums and
/// certificates.
/// </summary>
internal sealed class RememberingSigner(IReplicaSigner signer, ShareCache known) : IReplicaSigner
{
    public ReplicaId Replica => signer.Replica;

    public Signature SignShare(ReadOnlySpan<byte> statement)
    {
        var signature = signer.SignShare(statement);
        known.Add(ShareCache.KeyOf(statement, new SignatureShare(Replica, signature)));
        return signature;
    }

    public Signature Sign(ReadOnlySpan<byte> statement) => signer.Sign(statement);
}
