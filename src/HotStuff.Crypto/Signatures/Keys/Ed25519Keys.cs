using NSec.Cryptography;

namespace HotStuff.Signatures;

/// <summary>Imports Ed25519 secrets and formats their public keys.</summary>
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
}
