namespace HotStuff.Consensus;

/// <summary>A client's authentication of a batch (<see cref="SignedBytes.Commands"/>).</summary>
/// <remarks>Encoding: valid until (8 bytes, big-endian), session key (32), signature (64).</remarks>
/// <param name="ValidUntil">Last height that may order the batch. Limits replays. Its lowest six bits are BatchMarks.</param>
/// <param name="SessionKey">Public key bound to the client id (<see cref="ClientId.Of"/>).</param>
/// <param name="Signature">The client's signature.</param>
internal readonly record struct BatchProof(Height ValidUntil, ReadOnlyMemory<byte> SessionKey, Signature Signature)
{
    /// <summary>Bytes of an Ed25519 public key.</summary>
    public const int KeySize = 32;

    /// <summary>Bytes of an Ed25519 signature.</summary>
    public const int SignatureSize = 64;

    /// <summary>Bytes of the encoding.</summary>
    public const int Size = 8 + KeySize + SignatureSize;

    internal static BatchProof Read(ReadOnlyMemory<byte> encoded) =>
        new(
            new Height(new CanonicalReader(encoded.Span).Int64()),
            encoded.Slice(8, KeySize),
            new Signature(encoded.Slice(8 + KeySize, SignatureSize)));

    internal static void Write(Span<byte> destination, Height validUntil, ReadOnlySpan<byte> sessionKey, Signature signature)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(sessionKey.Length, KeySize);
        ArgumentOutOfRangeException.ThrowIfNotEqual(signature.Bytes.Length, SignatureSize);
        var writer = new CanonicalWriter(destination);
        writer.Int64(validUntil.Number);
        writer.Bytes(sessionKey);
        writer.Bytes(signature.Bytes.Span);
    }
}
