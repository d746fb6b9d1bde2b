using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>A public key: a G2 point of order r. Caches its pairing lines (about 17 KB) on first use. Immutable and thread-safe.</summary>
[SkipLocalsInit]
internal sealed class BlsPublicKey : IEquatable<BlsPublicKey>
{
    /// <summary>Compressed size in bytes.</summary>
    public const int Size = G2.CompressedSize;

    private readonly byte[] _encoded = new byte[Size];
    private readonly Lazy<PreparedG2> _prepared;

    private BlsPublicKey(in Affine<Fp2> point)
    {
        var copy = point;
        Point = point;
        G2.WriteCompressed(point, _encoded);
        _prepared = new Lazy<PreparedG2>(() => new PreparedG2(copy));
    }

    internal Affine<Fp2> Point { get; }

    internal PreparedG2 Prepared => _prepared.Value;

    /// <summary>Reads 96 bytes; null unless they canonically encode a finite point of G2.</summary>
    public static BlsPublicKey? TryRead(ReadOnlySpan<byte> source) =>
        G2.TryReadCompressed(source, out var point) && G2.IsInSubgroup(point) ? new BlsPublicKey(point) : null;

    /// <summary>Writes 96 bytes.</summary>
    public void Write(Span<byte> destination) => _encoded.CopyTo(destination);

    /// <summary>Verifies a signature of 48 or 96 bytes. Never throws on malformed bytes.</summary>
    public bool Verify(in HashedMessage message, ReadOnlySpan<byte> signature) =>
        BlsSignature.TryRead(signature, out var point) && G1.IsInSubgroup(point) && Verify(message, Point<Fp>.From(point));

    /// <summary>Verifies a proof of possession. Never throws.</summary>
    public bool VerifyPossession(ReadOnlySpan<byte> proof) => Verify(HashedMessage.OfKey(_encoded), proof);

    public bool Equals(BlsPublicKey? other) => other is not null && _encoded.AsSpan().SequenceEqual(other._encoded);

    public override bool Equals(object? obj) => Equals(obj as BlsPublicKey);

    public override int GetHashCode() => BitConverter.ToInt32(_encoded, Size - sizeof(int));

    internal static BlsPublicKey FromPoint(in Point<Fp2> point) =>
        Point<Fp2>.TryToAffine(point, out var affine)
            ? new BlsPublicKey(affine)
            : throw new ArgumentException("the point at infinity is not a valid public key", nameof(point));

    /// <summary>Checks e(signature, generator) = e(message, key). The signature must be in G1.</summary>
    internal bool Verify(in HashedMessage message, in Point<Fp> signature)
    {
        Point<Fp>.Neg(signature, out var negative);
        AtePairing.PairProduct(negative, PreparedG2.Generator, message.Point, Prepared, out var value);
        return Fp12.IsOne(value);
    }
}
