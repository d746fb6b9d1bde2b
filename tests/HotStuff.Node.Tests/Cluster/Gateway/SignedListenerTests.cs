using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>The listener on a chain whose clients sign their commands.</summary>
[Trait("Run", "long")]
public sealed class SignedListenerTests
{
    private static readonly ReadOnlyMemory<byte>[] Commands = [new byte[] { 1, 2, 3 }];
    private static readonly Height Later = new(1_000_000);

    public static TheoryData<string, Enum> Forged => new()
    {
        { "another key", ClientDisconnect.BadSignature },
        { "another chain", ClientDisconnect.BadSignature },
        { "changed commands", ClientDisconnect.BadSignature },
        { "unsigned", ClientDisconnect.BadSegment },
        { "another session", ClientDisconnect.BadSegment },
    };

    [Theory]
    [MemberData(nameof(Forged))]
    public async Task Commands_that_the_client_did_not_sign_end_the_connection_and_go_nowhere(string what, Enum reason)
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        var chain = cluster.Genesis.ChainId;
        using var signer = ClientSigner.Create(chain, Height.Genesis);
        using var other = ClientSigner.Create(chain, Height.Genesis);
        using var client = await RawClient.OpenAsync(cluster[0].Listener, cluster[0].Replica, chain, signer);
        await client.SendAsync(CommandBatch.Create(chain, signer, 1, Later, Commands));
        Assert.Equal(FrameType.Replies, (await client.ReceiveAsync())?.Type);

        var encoded = CommandBatch.Create(chain, signer, 2, Later, Commands).Encoded.ToArray();
        await client.SendAsync(FrameType.Submit, new Submit
        {
            Batch = Google.Protobuf.ByteString.CopyFrom(what switch
            {
                "another key" => Create(chain, new Impostor(signer.Client, other)),
                "another chain" => Create(new ChainId(Digest.Of([1])), signer),
                "changed commands" => [.. encoded[..^1], (byte)(encoded[^1] ^ 1)],
                "unsigned" => CommandBatch.Create(signer.Client, 2, Commands).Encoded.ToArray(),
                _ => Create(chain, other),
            }),
        });

        await client.EndAsync();
        await Eventually.Holds(() => cluster[0].Listener.Disconnects((ClientDisconnect)reason) == 1, "the counted reason");
        Assert.Single(cluster[0].Received);

        static byte[] Create(ChainId chain, IClientSigner signer) => CommandBatch.Create(chain, signer, 2, Later, Commands).Encoded.ToArray();
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_client_opens_any_number_of_sessions_one_after_the_other_but_not_at_once()
    {
        var time = new ManualTime();
        await using var cluster = await FakeCluster.StartAsync(isSigned: true, configure: options => options with { TimeProvider = time });
        var chain = cluster.Genesis.ChainId;
        using var client = await RawClient.ConnectAsync(cluster[0].Listener);
        var nonce = await client.GreetSignedAsync(chain);
        for (var i = 0; i < 150; i++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            await OpenAsync();
        }

        for (var i = 0; i < 150; i++)
        {
            using var signer = ClientSigner.Create(chain, Height.Genesis);
            await client.SendAsync(FrameType.OpenSession, RawClient.Open(new ReplicaId(0), chain, signer, nonce));
        }

        await client.EndAsync();
        await Eventually.Holds(() => cluster[0].Listener.Disconnects(ClientDisconnect.BadMessage) == 1, "the counted reason");

        async Task OpenAsync()
        {
            using var signer = ClientSigner.Create(chain, Height.Genesis);
            await client.SendAsync(FrameType.OpenSession, RawClient.Open(new ReplicaId(0), chain, signer, nonce));
            await client.SendAsync(CommandBatch.Create(chain, signer, 1, Later, Commands));
            Assert.Equal(FrameType.Replies, (await client.ReceiveAsync())?.Type);
        }
    }

    [Theory]
    [InlineData("another key")]
    [InlineData("another connection")]
    [InlineData("another replica")]
    public async Task Opening_a_session_requires_its_key(string what)
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        var chain = cluster.Genesis.ChainId;
        using var signer = ClientSigner.Create(chain, Height.Genesis);
        using var other = ClientSigner.Create(chain, Height.Genesis);
        using var client = await RawClient.ConnectAsync(cluster[0].Listener);
        var nonce = await client.GreetSignedAsync(chain);
        var open = what switch
        {
            "another connection" => RawClient.Open(new ReplicaId(0), chain, signer, ConnectionStatements.NewNonce(HostRuntime.Default)),
            "another replica" => RawClient.Open(new ReplicaId(1), chain, signer, nonce),
            _ => RawClient.Open(new ReplicaId(0), chain, other, nonce),
        };
        open.ClientId = WireValues.ToWire(signer.Client);

        await client.SendAsync(FrameType.OpenSession, open);

        await client.EndAsync();
        await Eventually.Holds(() => cluster[0].Listener.Disconnects(ClientDisconnect.BadSignature) == 1, "the counted reason");
    }

    [Fact]
    public async Task Signed_and_unsigned_chains_reject_each_others_clients_with_a_reason()
    {
        await using var signed = await FakeCluster.StartAsync(isSigned: true);
        await using var unsigned = await FakeCluster.StartAsync(isSigned: false);
        foreach (var (cluster, version) in new[] { (signed, 1u), (unsigned, 2u) })
        {
            using var client = await RawClient.ConnectAsync(cluster[0].Listener);
            var hello = client.Hello(cluster.Genesis.ChainId);
            hello.ProtocolVersion = version;
            await client.SendAsync(FrameType.Hello, hello);
            var refused = Refused.Parser.ParseFrom((await client.ReceiveAsync())!.Value.Message);
            Assert.Equal(Refused.Types.Reason.WrongVersion, refused.Reason);
            Assert.Contains($"version {3 - version} ", refused.Text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_hello_of_a_data_format_1_client_is_accepted_on_an_unsigned_chain()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: false);
        using var client = await RawClient.ConnectAsync(cluster[0].Listener);
        byte[] chain = cluster.Genesis.ChainId.Hash.ToArray();

        // As written by a client of data format 1: length, type 1, protocol_version 1, chain_id, client_id.
        await client.SendAsync([0, 0, 0, 55, 1, 0x08, 1, 0x12, 32, .. chain, 0x1a, 16, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 77]);

        var (type, message) = (await client.ReceiveAsync())!.Value;
        Assert.Equal(FrameType.Welcome, type);
        var welcome = Welcome.Parser.ParseFrom(message);
        Assert.Equal((4u, 1u, 0ul, 0), (welcome.N, welcome.F, welcome.Height, welcome.Nonce.Length));
    }

    private sealed class Impostor(ClientId client, ClientSigner own) : IClientSigner
    {
        public ClientId Client => client;

        public ReadOnlyMemory<byte> PublicKey => own.PublicKey;

        public Signature Sign(ReadOnlySpan<byte> statement) => own.Sign(statement);
    }
}
