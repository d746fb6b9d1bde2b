using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// A replica's address, signed with its identity key so that any peer may forward it. The latest notice overrides the genesis file and the
/// epoch configuration.
/// </summary>
/// <param name="Replica">The signer.</param>
/// <param name="Address">Its address.</param>
/// <param name="Number">Signing time in Unix milliseconds, which orders notices.</param>
/// <param name="Signature">Its signature over <see cref="SignedBytes.Address"/>.</param>
/// <remarks>
/// Encoding, big-endian: replica (4), number (8), consensus, client, management, HTTP and command ports (2 each), host length (1), ASCII
/// host, signature (64).
/// </remarks>
internal sealed record AddressNotice(ReplicaId Replica, ReplicaAddress Address, long Number, Signature Signature)
{
    private const int Header = 4 + 8 + (5 * 2) + 1;

    /// <summary>Creates a signed notice.</summary>
    public static AddressNotice Create(IReplicaSigner signer, ChainId chain, ReplicaAddress address, DateTimeOffset now)
    {
        var notice = new AddressNotice(signer.Replica, address, now.ToUnixTimeMilliseconds(), Signature.None);
        return notice with { Signature = signer.Sign(notice.Statement(chain)) };
    }

    /// <summary>Encodes the notice.</summary>
    public byte[] Encode() => [.. Content(), .. Signature.Bytes.Span];

    /// <summary>Decodes untrusted bytes without verifying the signature; null if malformed.</summary>
    public static AddressNotice? TryDecode(ReadOnlyMemory<byte> encoded)
    {
        var reader = new CanonicalReader(encoded.Span);
        var replica = new ReplicaId(reader.Int32());
        var number = reader.Int64();
        var (consensus, client, ops, http, command) = (reader.UInt16(), reader.UInt16(), reader.UInt16(), reader.UInt16(), reader.UInt16());
        var host = Encoding.ASCII.GetString(reader.Take(reader.Byte()));
        reader.Take(Ed25519PublicKeys.SignatureSize);
        if (!reader.AtEnd || number < 0 || !HostNames.TryParse(host, out var parsed, out _) || parsed != host)
            return null;
        var ports = new ReplicaPorts { Consensus = consensus, Client = client, Ops = ops, Http = http, Command = command };
        return new AddressNotice(
            replica, new ReplicaAddress(host, ports), number, new Signature(encoded[^Ed25519PublicKeys.SignatureSize..]));
    }

    /// <summary>Verifies the signature.</summary>
    public bool IsSigned(ChainId chain, IIdentityKeys keys) => keys.Verify(Replica, Statement(chain), Signature);

    /// <summary>Returns the signed bytes.</summary>
    public byte[] Statement(ChainId chain) => SignedBytes.Address(chain, Content());

    private byte[] Content()
    {
        var host = Encoding.ASCII.GetBytes(Address.Host);
        var buffer = new byte[Header + host.Length];
        var writer = new CanonicalWriter(buffer);
        writer.Int32(Replica.Index);
        writer.Int64(Number);
        var ports = Address.Ports;
        foreach (var port in (int[])[ports.Consensus, ports.Client, ports.Ops, ports.Http, ports.Command])
            writer.UInt16((ushort)port);
        writer.Byte((byte)host.Length);
        writer.Bytes(host);
        return buffer;
    }
}
