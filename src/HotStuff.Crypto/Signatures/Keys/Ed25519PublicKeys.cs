using HotStuff.Consensus;

namespace HotStuff.Signatures;

/// <summary>The Ed25519 keys of a committee's validators.</summary>
internal sealed class Ed25519PublicKeys
{
    public const int KeySize = 32;
    public const int SignatureSize = 64;
    public const string Allowed = "64 hexadecimal digits";

    private readonly Committee _committee;
    private readonly byte[][] _keys;

    /// <summary>Takes keys that passed <see cref="IsKey"/>, in validator order.</summary>
    public Ed25519PublicKeys(Committee committee, IEnumerable<string> keys)
    {
        _committee = committee;
        _keys = [.. keys.Select(key => TryRead(key) ?? throw new ArgumentException("not an Ed25519 public key", nameof(keys)))];
    }

    public static bool IsKey(string key) => TryRead(key) is not null;

    /// <summary>Returns false for unknown replicas and malformed signatures, too.</summary>
    public bool Verify(ReplicaId replica, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature) =>
        _committee.PositionOf(replica) is var position and >= 0 && Ed25519Keys.Verify(_keys[position], message, signature);

    public static byte[]? TryRead(string key) => Hexadecimal.TryRead(key, KeySize);
}
