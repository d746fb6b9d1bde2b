using System.Security.Cryptography;
using System.Text;

namespace PrivateValues;

/// <summary>A random salt, followed by a value. Without the salt, anybody could test guesses against the commitment.</summary>
public sealed class SaltedValue(byte[] bytes)
{
    public const int SaltBytes = 32;
    public const int MaxValueBytes = 256 * 1024;

    public byte[] Bytes => bytes;

    public ReadOnlySpan<byte> Salt => bytes.AsSpan(0, SaltBytes);

    public ReadOnlySpan<byte> Value => bytes.AsSpan(SaltBytes);

    public static SaltedValue Create(ReadOnlySpan<byte> value) => new([.. RandomNumberGenerator.GetBytes(SaltBytes), .. value]);

    /// <summary>Everything before the value has a fixed length. The key prevents a member from reusing another's commitment.</summary>
    public string CommitmentFor(ValueKey key) =>
        Convert.ToHexStringLower(SHA256.HashData([.. Encoding.UTF8.GetBytes($"private-value/1/{key.Sender}/{key.Id}/"), .. bytes]));

    public bool Matches(ValueRow row) => bytes.Length >= SaltBytes && CommitmentFor(row.Key) == row.Commitment;
}
