using HotStuff.Consensus;

namespace HotStuff.Signatures;

/// <summary>Verifies with the project's own arithmetic and a precomputed table for each key.</summary>
internal sealed class BuiltInEd25519 : Ed25519Implementation
{
    private readonly Lock _lock = new();

    // Many clients use the same validator keys, and each table costs 52 KiB and 0.25 ms.
    private readonly Dictionary<Digest, WeakReference<IVerifyingKey>> _known = [];
    private int _max = 64;

    public override IVerifyingKey Import(ReadOnlySpan<byte> key)
    {
        var name = new Digest(key);
        lock (_lock)
        {
            if (_known.TryGetValue(name, out var reference) && reference.TryGetTarget(out var known))
                return known;
            if (_known.Count >= _max)
                ForgetUnused();
            var imported = new VerifyingKey(new Ed25519Verifier(key));
            _known[name] = new WeakReference<IVerifyingKey>(imported);
            return imported;
        }
    }

    /// <summary>All signatures share one field inversion.</summary>
    public override bool[] VerifyEach(
        ReadOnlySpan<byte> message, IReadOnlyList<SignatureShare> shares, Func<ReplicaId, IVerifyingKey?> keyOf)
    {
        var expected = new EdwardsPoint[shares.Count];
        var isGood = new bool[shares.Count];
        for (var i = 0; i < shares.Count; i++)
        {
            isGood[i] = keyOf(shares[i].Signer) is VerifyingKey key
                && key.Verifier.TryExpect(message, shares[i].Signature.Bytes.Span, out expected[i]);
            if (!isGood[i])
                expected[i] = EdwardsPoint.Neutral;
        }

        var inverses = new FieldElement[shares.Count];
        EdwardsPoint.InvertZ(expected, inverses);
        for (var i = 0; i < shares.Count; i++)
            isGood[i] = isGood[i] && Ed25519Verifier.IsCommitment(expected[i], inverses[i], shares[i].Signature.Bytes.Span);
        return isGood;
    }

    private void ForgetUnused()
    {
        foreach (var unused in _known.Where(known => !known.Value.TryGetTarget(out _)).ToList())
            _known.Remove(unused.Key);
        _max = Math.Max(64, 2 * _known.Count);
    }

    private sealed class VerifyingKey(Ed25519Verifier verifier) : IVerifyingKey
    {
        public Ed25519Verifier Verifier => verifier;

        public bool Verify(ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature) => verifier.Verify(message, signature);
    }
}
