using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>The client's side of the handshake: Hello, and after the replica's Welcome one OpenSession for each signed session.</summary>
internal static class HandshakeMessages
{
    /// <summary>Only chains with unsigned commands need <paramref name="client"/>. The replica signs <paramref name="nonce"/>.</summary>
    public static Hello Hello(Genesis genesis, ClientId? client, ByteString nonce) => new()
    {
        ProtocolVersion = Frame.VersionOf(genesis.Limits),
        ChainId = WireValues.ToWire(genesis.ChainId),
        ClientId = client is { } id ? WireValues.ToWire(id) : ByteString.Empty,
        Nonce = nonce,
    };

    /// <summary>Proves possession of the session key by signing the <paramref name="nonce"/> of the replica's Welcome.</summary>
    public static OpenSession OpenSession(ChainId chain, ReplicaId replica, ClientSigner signer, ByteString nonce) => new()
    {
        ClientId = WireValues.ToWire(signer.Client),
        SessionKey = UnsafeByteOperations.UnsafeWrap(signer.PublicKey),
        Signature = UnsafeByteOperations.UnsafeWrap(
            signer.Sign(ConnectionStatements.OpenSession(chain, replica, signer.Client, nonce)).Bytes),
    };
}
