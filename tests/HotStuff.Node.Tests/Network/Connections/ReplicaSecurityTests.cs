using System.Net.Sockets;
using Akka.Actor;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Network.Tests;

/// <summary>Real sockets on loopback, with <see cref="TlsMode.Required"/> where they are to be encrypted.</summary>
[Trait("Run", "long")]
public sealed class ReplicaSecurityTests : IDisposable
{
    private static readonly (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) Chain = KeyGenerator.Create("secure", 4);
    private static readonly IdentityKeys Identities = new(Chain.Genesis);
    private static readonly Address Anywhere = new("tcp", "hotstuff", "127.0.0.1", 1);

    private readonly SocketPairs _sockets = new();

    public void Dispose() => _sockets.Dispose();

    [PlatformFact(Needs.Ecdsa)]
    public async Task Replicas_identify_each_other()
    {
        var (near, far) = await MeetAsync(Of(0, TlsMode.Required, peer: 1), Of(1, TlsMode.Required));
        Assert.Equal((new ReplicaId(1), new ReplicaId(0)), (near.Proof?.Replica, far.Proof?.Replica));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task An_unexpected_replica_at_an_address_is_rejected()
    {
        var (near, _) = await MeetAsync(Of(0, TlsMode.Required, peer: 1), Of(2, TlsMode.Required));
        Assert.Equal((null, TransportRefusal.Certificate), (near.Stream, near.Refusal));
        Assert.Equal("has the certificate of r2, not of r1: refused", near.Problem);
    }

    [Fact]
    public async Task Nothing_is_encrypted_on_this_machine_unless_it_is_required()
    {
        var (near, far) = await MeetAsync(Of(0, TlsMode.Auto, peer: 1), Of(1, TlsMode.Auto));
        Assert.IsType<NetworkStream>(near.Stream);
        Assert.Null(far.Proof?.Replica);
    }

    [Theory]
    [InlineData(TlsMode.Auto, true)]
    [InlineData(TlsMode.Off, true)]
    [InlineData(TlsMode.Required, false)]
    public async Task An_unencrypted_caller_is_accepted_unless_TLS_is_required(TlsMode mode, bool isLetIn)
    {
        var (_, far) = await MeetAsync(Of(0, TlsMode.Off, peer: 1), Of(1, mode));
        Assert.Equal(isLetIn, far.Stream is not null);
        if (!isLetIn)
            Assert.Equal("does not encrypt its connection, which hotstuff.tls requires here: refused", far.Problem);
    }

    [Fact]
    public async Task An_unencrypted_connection_keeps_the_bytes_that_were_read_to_detect_TLS()
    {
        var (near, far) = await MeetAsync(Of(0, TlsMode.Off, peer: 1), Of(1, TlsMode.Auto));
        await near.Stream!.WriteAsync(new byte[] { 4, 5 });
        var read = new byte[5];
        await far.Stream!.ReadExactlyAsync(read);
        Assert.Equal([1, 2, 3, 4, 5], read);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_replica_with_a_key_that_is_not_known_is_a_stranger()
    {
        var others = KeyGenerator.Create("secure", 4).Keys;
        var impostor = new ReplicaSecurity(
            TlsMode.Required,
            Chain.Genesis.ChainId,
            new OwnCertificate(Chain.Genesis.ChainId, () => others[1].CreateSigner(), TimeProvider.System),
            Verify,
            _ => null,
            TimeProvider.System);
        var (near, _) = await MeetAsync(Of(0, TlsMode.Required, peer: 1), impostor);
        Assert.True(near.IsStranger);
        Assert.Null(near.Proof?.Replica);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_peer_that_fails_the_TLS_handshake_never_gets_plaintext()
    {
        var security = Of(0, TlsMode.Auto, peer: 1, isElsewhere: true);
        for (var i = 0; i < 2; i++)
            Assert.Equal(TransportRefusal.Handshake, (await MeetOldAsync(security)).Refusal);
    }

    private static bool Verify(ReplicaId replica, ReadOnlyMemory<byte> message, Signature signature) =>
        Identities.Verify(replica, message.Span, signature);

    private static ReplicaSecurity Of(int replica, TlsMode mode, int? peer = null, bool isElsewhere = false)
    {
        var signer = Chain.Keys[replica].CreateSigner();
        return new ReplicaSecurity(
            mode,
            Chain.Genesis.ChainId,
            new OwnCertificate(Chain.Genesis.ChainId, () => signer, TimeProvider.System),
            Verify,
            _ => peer is { } index ? new ReplicaId(index) : null,
            TimeProvider.System)
        {
            IsOnThisMachine = isElsewhere ? _ => false : ReplicaTls.IsOnThisMachine,
        };
    }

    private async Task<(SecuredConnection Near, SecuredConnection Far)> MeetAsync(ReplicaSecurity near, ReplicaSecurity far)
    {
        var (calling, called) = await _sockets.ConnectAsync();
        var accepting = far.SecureInboundAsync(new NetworkStream(called, ownsSocket: true), default);
        var secured = await near.SecureOutboundAsync(calling, Anywhere, default);
        if (secured.Stream is NetworkStream plain)
            await plain.WriteAsync(new byte[] { 1, 2, 3 });
        else if (secured.Stream is null)
            calling.Dispose();
        return (secured, await accepting);
    }

    /// <summary>Connects to a peer without TLS, which mistakes the handshake for an oversized frame.</summary>
    private async Task<SecuredConnection> MeetOldAsync(ReplicaSecurity near)
    {
        var (calling, called) = await _sockets.ConnectAsync();
        var securing = near.SecureOutboundAsync(calling, Anywhere, default);
        if (!securing.IsCompleted)
        {
            await called.ReceiveAsync(new byte[4]);
            called.Dispose();
        }

        return await securing;
    }
}
