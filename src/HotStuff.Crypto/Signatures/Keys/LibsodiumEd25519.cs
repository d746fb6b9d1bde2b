using HotStuff.Consensus;
using NSec.Cryptography;

namespace HotStuff.Signatures;

/// <summary>Verifies with libsodium, and without any of the project's curve arithmetic.</summary>
internal sealed class LibsodiumEd25519 : Ed25519Implementation
{
    /// <summary>Verifies with a key that is not worth keeping.</summary>
    public static bool Verify(ReadOnlySpan<byte> key, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature) =>
        new VerifyingKey(key).Verify(message, signature);

    public override IVerifyingKey Import(ReadOnlySpan<byte> key) => new VerifyingKey(key);

    public override bool[] VerifyEach(
        ReadOnlySpan<byte> message, IReadOnlyList<SignatureShare> shares, Func<ReplicaId, IVerifyingKey?> keyOf)
    {
        var isGood = new bool[shares.Count];
        for (var i = 0; i < shares.Count; i++)
            isGood[i] = keyOf(shares[i].Signer) is { } key && key.Verify(message, shares[i].Signature.Bytes.Span);
        return isGood;
    }

    private sealed class VerifyingKey(ReadOnlySpan<byte> bytes) : IVerifyingKey
    {
        private readonly PublicKey? _key =
            PublicKey.TryImport(SignatureAlgorithm.Ed25519, bytes, KeyBlobFormat.RawPublicKey, out var key) ? key : null;

        public bool Verify(ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature) =>
            _key is not null && SignatureAlgorithm.Ed25519.Verify(_key, message, signature);
    }
}
