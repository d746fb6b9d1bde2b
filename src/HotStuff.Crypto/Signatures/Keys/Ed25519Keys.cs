using NSec.Cryptography;

namespace HotStuff.Signatures;

/// <summary>Imports Ed25519 secrets, formats their public keys, and verifies signatures, all with libsodium.</summary>
internal static class Ed25519Keys
{
    public const int SecretSize = 32;

    public static Key Import(ReadOnlySpan<byte> secret) => Key.Import(SignatureAlgorithm.Ed25519, secret, KeyBlobFormat.RawPrivateKey);

    public static string PublicKeyOf(ReadOnlySpan<byte> secret)
    {
        using var key = Import(secret);
        return PublicKeyOf(key);
    }

    public static string PublicKeyOf(Key key) => Convert.ToHexStringLower(key.PublicKey.Export(KeyBlobFormat.RawPublicKey));

    /// <summary>All inputs may be arbitrary bytes.</summary>
    public static bool Verify(ReadOnlySpan<byte> key, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature) =>
        PublicKey.TryImport(SignatureAlgorithm.Ed25519, key, KeyBlobFormat.RawPublicKey, out var imported)
        && SignatureAlgorithm.Ed25519.Verify(imported!, message, signature);
}
