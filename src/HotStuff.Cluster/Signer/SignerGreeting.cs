using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Signer;

/// <summary>The signer's first frame: protocol version, chain, replica and the key file's public keys.</summary>
internal sealed record SignerGreeting(ChainId Chain, ReplicaId Replica, ReplicaPublicKeys Keys)
{
    private const byte Version = 1;

    /// <summary>
    /// Encodes the greeting: version (1 byte), chain (32), replica (4), length of the identity key (2), identity key, share key.
    /// </summary>
    public byte[] Encode()
    {
        var (identity, share) = (Encoding.ASCII.GetBytes(Keys.Identity), Encoding.ASCII.GetBytes(Keys.Share));
        var encoded = new byte[1 + Digest.Size + 4 + 2 + identity.Length + share.Length];
        var writer = new CanonicalWriter(encoded);
        writer.Byte(Version);
        writer.Digest(Chain.Hash);
        writer.Int32(Replica.Index);
        writer.UInt16((ushort)identity.Length);
        writer.Bytes(identity);
        writer.Bytes(share);
        return encoded;
    }

    /// <summary>Decodes untrusted bytes; null if malformed or of another version.</summary>
    public static SignerGreeting? TryDecode(ReadOnlySpan<byte> encoded)
    {
        var reader = new CanonicalReader(encoded);
        if (reader.Byte() != Version)
            return null;
        var (chain, replica) = (new ChainId(reader.Digest()), new ReplicaId(reader.Int32()));
        var identity = reader.Take(reader.UInt16());
        var share = reader.Take(reader.Remaining);
        return reader.AtEnd && replica.Index is >= 0 and <= EpochRules.MaxReplica
            ? new SignerGreeting(chain, replica, new ReplicaPublicKeys(Encoding.ASCII.GetString(identity), Encoding.ASCII.GetString(share)))
            : null;
    }
}
