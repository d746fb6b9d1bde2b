using HotStuff.Consensus;
using HotStuff.Curves;
using NSec.Cryptography;

namespace HotStuff.Signatures;

/// <summary>One precomputed Ed25519 verifier per validator.</summary>
internal sealed class Ed25519PublicKeys
{
    public const int KeySize = Ed25519Verifier.KeySize;
    public const int SignatureSize = Ed25519Verifier.SignatureSize;
    public const string Allowed = "64 hexadecimal digits";

    private readonly Committee _committee;
    private readonly Ed25519Verifier[] _keys;

    /// <summary>Takes keys that passed <see cref="IsKey"/>, in validator order.</summary>
    public Ed25519PublicKeys(Committee committee, IEnumerable<string> keys)
    {
        _committee = committee;
        _keys = keys
            .Select(key => SharedVerifiers.Of(TryRead(key) ?? throw new ArgumentException("not an Ed25519 public key", nameof(keys))))
            .ToArray();
    }

    public static bool IsKey(string key) => TryRead(key) is not null;

    /// <summary>Returns false for unknown replicas and malformed signatures, too.</summary>
    public bool Verify(ReplicaId replica, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature) =>
        _committee.PositionOf(replica) is var position and >= 0 && _keys[position].Verify(message, signature);

    /// <summary>Verifies signatures over one message, sharing one field inversion.</summary>
    public bool[] VerifyEach(ReadOnlySpan<byte> message, IReadOnlyList<SignatureShare> shares)
    {
        var expected = new EdwardsPoint[shares.Count];
        var isGood = new bool[shares.Count];
        for (var i = 0; i < shares.Count; i++)
        {
            var signer = _committee.PositionOf(shares[i].Signer);
            isGood[i] = signer >= 0 && _keys[signer].TryExpect(message, shares[i].Signature.Bytes.Span, out expected[i]);
            if (!isGood[i])
                expected[i] = EdwardsPoint.Neutral;
        }

        var inverses = new FieldElement[shares.Count];
        EdwardsPoint.InvertZ(expected, inverses);
        for (var i = 0; i < shares.Count; i++)
            isGood[i] = isGood[i] && Ed25519Verifier.IsCommitment(expected[i], inverses[i], shares[i].Signature.Bytes.Span);
        return isGood;
    }

    private static byte[]? TryRead(string key) =>
        Hexadecimal.TryRead(key, KeySize) is { } bytes
        && PublicKey.TryImport(SignatureAlgorithm.Ed25519, bytes, KeyBlobFormat.RawPublicKey, out _)
            ? bytes
            : null;
}

/// <summary>Process-wide verifier cache. Many clients use the same validator keys, and each table costs 52 KiB and 0.25 ms.</summary>
internal static class SharedVerifiers
{
    private static readonly Lock Locked = new();
    private static readonly Dictionary<Digest, WeakReference<Ed25519Verifier>> Known = [];
    private static int _max = 64;

    /// <summary>Takes a 32-byte key.</summary>
    public static Ed25519Verifier Of(ReadOnlySpan<byte> key)
    {
        var name = new Digest(key);
        lock (Locked)
        {
            if (Known.TryGetValue(name, out var reference) && reference.TryGetTarget(out var known))
                return known;
            if (Known.Count >= _max)
                ForgetUnused();
            var verifier = new Ed25519Verifier(key);
            Known[name] = new WeakReference<Ed25519Verifier>(verifier);
            return verifier;
        }
    }

    private static void ForgetUnused()
    {
        foreach (var unused in Known.Where(known => !known.Value.TryGetTarget(out _)).ToList())
            Known.Remove(unused.Key);
        _max = Math.Max(64, 2 * Known.Count);
    }
}
