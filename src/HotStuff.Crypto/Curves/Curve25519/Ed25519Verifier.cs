using System.Buffers;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;

namespace HotStuff.Curves;

/// <summary>
/// Verifies one key's Ed25519 signatures with precomputed tables, several times as fast as without tables. Immutable and thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// Accepts exactly the same signatures as libsodium's crypto_sign_verify_detached: S is below L, the key is canonical, neither key nor R
/// has small order, and R is the encoding of s B - h A. RFC 8032, 5.1.7, allows this cofactorless equation. Tests compare with NSec's
/// libsodium.
/// </para>
/// <para>Variable-time: all inputs are public.</para>
/// </remarks>
[SkipLocalsInit]
internal sealed class Ed25519Verifier
{
    public const int KeySize = EdwardsPoint.Size;
    public const int SignatureSize = EdwardsPoint.Size + Scalar.Size;

    // The base table costs 512 KiB and 5 ms once; each key costs 52 KiB and 0.25 ms. Wider digits save at most 10% while the tables are in
    // the CPU cache, and are slower otherwise.
    private const int BaseWidth = 8;
    private const int KeyWidth = 5;
    private const int KeySpacing = 2;

    private static readonly Lazy<WindowTable> BaseTable = new(() => new WindowTable(EdwardsPoint.Base, BaseWidth, 1));

    private readonly byte[] _key;
    private readonly Lazy<WindowTable?> _table;

    /// <summary>Takes a 32-byte key. With an invalid key, every verification fails. The table is built on first use.</summary>
    public Ed25519Verifier(ReadOnlySpan<byte> key)
    {
        _key = key.ToArray();
        _table = new Lazy<WindowTable?>(MakeTable);
    }

    /// <summary>Verifies a signature. Both inputs may be arbitrary bytes.</summary>
    public bool Verify(ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature)
    {
        if (!TryExpect(message, signature, out var expected))
            return false;
        FieldElement.Invert(expected.Z, out var inverse);
        return IsCommitment(expected, inverse, signature);
    }

    /// <summary>Computes the expected R = s B - h A; false if the key or S is invalid.</summary>
    public bool TryExpect(ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature, out EdwardsPoint expected) =>
        QuadSum.IsSupported
            ? TryExpect(new QuadSum(), message, signature, out expected)
            : TryExpect(new PlainSum(), message, signature, out expected);

    /// <summary>Whether the signature's R encodes the expected point, which must not have small order.</summary>
    public static bool IsCommitment(in EdwardsPoint expected, in FieldElement inverseZ, ReadOnlySpan<byte> signature) =>
        EdwardsPoint.IsEncodedBy(expected, inverseZ, signature[..EdwardsPoint.Size]) && !EdwardsPoint.HasSmallOrder(expected);

    /// <summary>Computes the expected R in the given accumulator, which must be neutral.</summary>
    internal bool TryExpect<T>(T sum, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature, out EdwardsPoint expected)
        where T : struct, IPointSum
    {
        expected = default;
        if (signature.Length != SignatureSize
            || !Scalar.TryRead(signature[EdwardsPoint.Size..], out var s)
            || _table.Value is not { } table)
            return false;

        table.AddTo(ref sum, Hash(signature[..EdwardsPoint.Size], message));
        BaseTable.Value.AddTo(ref sum, s);
        sum.ToPoint(out expected);
        return true;
    }

    internal static bool TryReadKey(ReadOnlySpan<byte> key, out EdwardsPoint point) =>
        EdwardsPoint.TryRead(key, out point) && FieldElement.IsCanonical(point.Y) && !EdwardsPoint.HasSmallOrder(point);

    /// <summary>SHA-512 of R, the key and the message, modulo L.</summary>
    private Scalar Hash(ReadOnlySpan<byte> commitment, ReadOnlySpan<byte> message)
    {
        const int Small = 512;
        var size = EdwardsPoint.Size + KeySize + message.Length;
        var rented = size > Small ? ArrayPool<byte>.Shared.Rent(size) : null;
        var buffer = rented ?? stackalloc byte[Small];
        commitment.CopyTo(buffer);
        _key.CopyTo(buffer[EdwardsPoint.Size..]);
        message.CopyTo(buffer[(EdwardsPoint.Size + KeySize)..]);
        Span<byte> hash = stackalloc byte[SHA512.HashSizeInBytes];
        SHA512.HashData(buffer[..size], hash);
        if (rented is not null)
            ArrayPool<byte>.Shared.Return(rented);
        return Scalar.Reduce(hash);
    }

    /// <summary>Builds the table of multiples of -A, where A is the public key; null for an invalid key.</summary>
    private WindowTable? MakeTable()
    {
        if (!TryReadKey(_key, out var point))
            return null;
        EdwardsPoint.Neg(point, out var negative);
        return new WindowTable(negative, KeyWidth, KeySpacing);
    }
}

/// <summary>Portable accumulator without vector instructions.</summary>
[SkipLocalsInit]
internal struct PlainSum : IPointSum
{
    private EdwardsPoint _point;

    public PlainSum() => _point = EdwardsPoint.Neutral;

    public void Double() => EdwardsPoint.Double(_point, out _point);

    public readonly void ToPoint(out EdwardsPoint r) => r = _point;

    public void Add(ReadOnlySpan<ulong> entry, bool isNegative) =>
        EdwardsPoint.AddAffine(_point, Column(entry), Column(entry[1..]), Column(entry[2..]), isNegative, out _point);

    private static FieldElement Column(ReadOnlySpan<ulong> entry) => new(
        entry[0],
        entry[WindowTable.RowSize],
        entry[2 * WindowTable.RowSize],
        entry[3 * WindowTable.RowSize],
        entry[4 * WindowTable.RowSize]);
}

/// <summary>Accumulator of table entries. Implementations are structs, so that generic code is specialized.</summary>
internal interface IPointSum
{
    /// <summary>Adds or subtracts a <see cref="WindowTable"/> entry.</summary>
    void Add(ReadOnlySpan<ulong> entry, bool isNegative);

    void Double();

    void ToPoint(out EdwardsPoint r);
}
