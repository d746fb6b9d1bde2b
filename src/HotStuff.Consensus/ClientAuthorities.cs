using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>Keys that may grant client rights. Immutable, compared by value.</summary>
public sealed class ClientAuthorities : IEquatable<ClientAuthorities>
{
    /// <summary>Maximum key count.</summary>
    public const int MaxKeys = 64;

    /// <summary>Takes hexadecimal Ed25519 public keys.</summary>
    /// <exception cref="ArgumentException">No keys, more than <see cref="MaxKeys"/>, or a malformed key.</exception>
    public ClientAuthorities(IEnumerable<string> keys)
    {
        Keys = [.. keys.Select(key => key.ToLowerInvariant()).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        if (Keys.Length is 0 or > MaxKeys || Keys.Any(key => key.Length != 2 * BatchProof.KeySize || !key.All(char.IsAsciiHexDigit)))
        {
            throw new ArgumentException(
                $"There are 1 to {MaxKeys} authorities, each a key of {2 * BatchProof.KeySize} hexadecimal digits.", nameof(keys));
        }
    }

    /// <summary>Sorted lowercase keys.</summary>
    public ImmutableArray<string> Keys { get; }

    /// <summary>Whether a key is included.</summary>
    public bool Contains(ReadOnlySpan<byte> key) => Keys.Contains(Convert.ToHexStringLower(key), StringComparer.Ordinal);

    /// <inheritdoc/>
    public bool Equals(ClientAuthorities? other) => other is not null && Keys.AsSpan().SequenceEqual(other.Keys.AsSpan());

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as ClientAuthorities);

    /// <inheritdoc/>
    public override int GetHashCode() => Keys[0].GetHashCode(StringComparison.Ordinal);

    /// <inheritdoc/>
    public override string ToString() => string.Join(", ", Keys);
}
