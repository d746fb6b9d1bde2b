namespace HotStuff.Consensus;

/// <summary>A client session's key.</summary>
internal interface IClientSigner
{
    /// <summary>The session's identifier, bound to <see cref="PublicKey"/>.</summary>
    ClientId Client { get; }

    /// <summary>The Ed25519 public key, <see cref="BatchProof.KeySize"/> bytes.</summary>
    ReadOnlyMemory<byte> PublicKey { get; }

    /// <summary>Signs a statement; <see cref="BatchProof.SignatureSize"/> bytes.</summary>
    Signature Sign(ReadOnlySpan<byte> statement);
}
