using System.Security.Cryptography;
using System.Text;

namespace HotStuff.Configuration;

/// <summary>A replica's public keys, in genesis file format.</summary>
internal sealed record ReplicaPublicKeys(string Identity, string Share)
{
    public const int NameSize = 8;

    /// <summary>Fingerprint that identifies the keys in requests.</summary>
    public ReadOnlyMemory<byte> Name { get; } = SHA256.HashData(Encoding.ASCII.GetBytes($"{Identity} {Share}")).AsMemory(0, NameSize);

    public static ReplicaPublicKeys Of(ReplicaSigner signer) => new(signer.IdentityKey, signer.ShareKey);

    public static ReplicaPublicKeys Of(Validator validator) => new(validator.IdentityKey, validator.ShareKey);

    /// <summary>Whether these are a node's keys. With a threshold scheme, the epoch lists no share key for an observer.</summary>
    public bool AreOf(Validator node) => Identity == node.IdentityKey && (Share == node.ShareKey || node.ShareKey.Length == 0);

    public bool Equals(ReplicaPublicKeys? other) => other is not null && Identity == other.Identity && Share == other.Share;

    public override int GetHashCode() => HashCode.Combine(Identity, Share);
}
