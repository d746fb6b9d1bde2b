namespace HotStuff.Consensus;

/// <summary>Signature bytes, compared by content. Only the signature scheme interprets them.</summary>
internal readonly struct Signature : IEquatable<Signature>
{
    /// <summary>Maximum bytes: 256 Ed25519 signatures and a bitmap.</summary>
    public const int MaxSize = (256 * 64) + 32 + 2;

    /// <summary>Wraps bytes that must not change.</summary>
    public Signature(ReadOnlyMemory<byte> bytes) => Bytes = bytes;

    /// <summary>The empty signature.</summary>
    public static Signature None => default;

    /// <summary>The bytes themselves.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    public bool Equals(Signature other) => Bytes.Span.SequenceEqual(other.Bytes.Span);

    public override bool Equals(object? obj) => obj is Signature other && Equals(other);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(Bytes.Span);
        return hash.ToHashCode();
    }

    /// <summary>Same bytes.</summary>
    public static bool operator ==(Signature left, Signature right) => left.Equals(right);

    /// <summary>Different bytes.</summary>
    public static bool operator !=(Signature left, Signature right) => !left.Equals(right);
}

/// <summary>One replica's part of a certificate.</summary>
/// <param name="Signer">Signing replica.</param>
/// <param name="Signature">The partial signature.</param>
internal readonly record struct SignatureShare(ReplicaId Signer, Signature Signature);
