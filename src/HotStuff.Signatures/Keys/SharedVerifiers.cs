using HotStuff.Consensus;
using HotStuff.Curves;

namespace HotStuff.Signatures;

/// <summary>Process-wide verifier cache. Many clients use the same validator keys, and each table costs 52 KiB and 0.25 ms.</summary>
internal static class SharedVerifiers
{
    private static readonly Lock Locked = new();
    private static readonly Dictionary<Digest, WeakReference<Ed25519Verifier>> Known = [];
    private static int _most = 64;

    /// <summary>Takes a 32-byte key.</summary>
    public static Ed25519Verifier Of(ReadOnlySpan<byte> key)
    {
        var name = new Digest(key);
        lock (Locked)
        {
            if (Known.TryGetValue(name, out var reference) && reference.TryGetTarget(out var known))
                return known;
            if (Known.Count >= _most)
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
        _most = Math.Max(64, 2 * Known.Count);
    }
}
