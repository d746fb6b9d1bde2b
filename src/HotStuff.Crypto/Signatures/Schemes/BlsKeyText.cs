using System.Security.Cryptography;

namespace HotStuff.Signatures;

/// <summary>BLS12-381 keys in files: public keys have 96 bytes and secrets 32, in lower-case hex.</summary>
internal static class BlsKeyText
{
    public static BlsPublicKey? TryRead(string key) =>
        Hexadecimal.TryRead(key, BlsPublicKey.Size) is { } bytes ? BlsPublicKey.TryRead(bytes) : null;

    public static BlsPublicKey Read(string key) => TryRead(key) ?? throw new ArgumentException("not a point of G2", nameof(key));

    public static FeldmanCommitments Group(IEnumerable<string> commitments) => new(commitments.Select(Read));

    public static string Of(BlsPublicKey key) => Convert.ToHexStringLower(Bytes(key));

    public static byte[] Bytes(BlsPublicKey key)
    {
        var bytes = new byte[BlsPublicKey.Size];
        key.Write(bytes);
        return bytes;
    }

    public static byte[] SecretOf(BlsSecretKey key)
    {
        var bytes = new byte[BlsSecretKey.Size];
        key.Write(bytes);
        return bytes;
    }

    /// <summary>Adapts the caller's random source.</summary>
    public sealed class Source(Func<int, byte[]> random) : RandomNumberGenerator
    {
        public override void GetBytes(byte[] data) => random(data.Length).CopyTo(data, 0);
    }
}
