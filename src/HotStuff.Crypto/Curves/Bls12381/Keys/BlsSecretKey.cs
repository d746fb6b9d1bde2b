using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace HotStuff.Curves;

/// <summary>A secret key or key share, from 1 to r - 1, in pinned memory. Thread-safe, except during <see cref="Dispose"/>.</summary>
[SkipLocalsInit]
internal sealed class BlsSecretKey : IDisposable
{
    /// <summary>Length of the big-endian encoding, in bytes.</summary>
    public const int Size = Fr.Size;

    private readonly Fr[] _scalar = GC.AllocateArray<Fr>(1, pinned: true);
    private bool _disposed;

    internal BlsSecretKey(in Fr scalar)
    {
        if (scalar.IsZero)
            throw new ArgumentException("zero is not a valid secret key", nameof(scalar));
        _scalar[0] = scalar;
    }

    /// <summary>Generates a key, by default with the system's random generator.</summary>
    public static BlsSecretKey Generate(RandomNumberGenerator? random = null)
    {
        RandomScalar.Draw(random, out var scalar);
        return new BlsSecretKey(scalar);
    }

    /// <summary>Reads 32 bytes, big-endian; null unless they are a number from 1 to r - 1.</summary>
    public static BlsSecretKey? TryRead(ReadOnlySpan<byte> source) =>
        source.Length == Size && Fr.TryRead(source, out var scalar) && !scalar.IsZero ? new BlsSecretKey(scalar) : null;

    /// <summary>Sums keys, and thereby their public keys; null if the sum is zero.</summary>
    public static BlsSecretKey? TrySum(IEnumerable<BlsSecretKey> keys)
    {
        var sum = default(Fr);
        foreach (var key in keys)
            sum += key.Scalar;
        return sum.IsZero ? null : new BlsSecretKey(sum);
    }

    /// <summary>Writes 32 bytes, big-endian. The caller clears them after use.</summary>
    public void Write(Span<byte> destination) => Scalar.Write(destination);

    /// <summary>The public key.</summary>
    public BlsPublicKey ToPublicKey()
    {
        SecretMultiplication.Multiply(Point<Fp2>.From(G2.Generator), Scalar, out var point);
        return BlsPublicKey.FromPoint(point);
    }

    /// <summary>Writes a signature: 48 bytes compressed, or 96 uncompressed.</summary>
    public void Sign(in HashedMessage message, Span<byte> signature)
    {
        SecretMultiplication.MultiplyBlinded(message.Point, Scalar, out var point);
        if (!BlsSignature.TryWrite(point, signature))
            throw new ArgumentException("a default value is not a valid message", nameof(message));
    }

    /// <summary>Signs the public key under a separate tag (48 or 96 bytes). This proof prevents rogue-key attacks on aggregates.</summary>
    public void ProvePossession(Span<byte> proof)
    {
        Span<byte> key = stackalloc byte[BlsPublicKey.Size];
        ToPublicKey().Write(key);
        Sign(HashedMessage.OfKey(key), proof);
    }

    /// <summary>Clears the key.</summary>
    public void Dispose()
    {
        _disposed = true;
        CryptographicOperations.ZeroMemory(MemoryMarshal.AsBytes(_scalar.AsSpan()));
    }

    internal bool IsCleared => _scalar[0].IsZero;

    private ref readonly Fr Scalar
    {
        get
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            return ref _scalar[0];
        }
    }
}
