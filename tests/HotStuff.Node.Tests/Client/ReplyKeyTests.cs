using Google.Protobuf;
using HotStuff.Client.Sessions;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;

namespace HotStuff.Client.Tests;

/// <summary>The keys that replace a replica's signature on one connection.</summary>
public sealed class ReplyKeyTests
{
    private static readonly byte[] Command = [1];

    private readonly StoppedClock _time = new();
    private int _signatures;

    [Fact]
    public async Task Results_and_answers_need_no_signature_until_the_key_is_old_but_receipts_do()
    {
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectToAllAsync();
        await AgreeAsync(cluster, client);
        var before = _signatures;

        await client.SubmitAsync(Command).AsTask().Soon();
        await client.QueryAsync(Command).Soon();
        Assert.Equal(before, _signatures);

        Assert.NotNull((await client.SubmitWithReceiptAsync(Command).Soon()).Receipt.Verify(cluster.Genesis, out _));
        Assert.Equal(before + 1, _signatures);

        _time.Advance(ReplyKey.UsedFor);
        await client.SubmitAsync(Command).AsTask().Soon();
        Assert.Equal(before + 2, _signatures);
    }

    [Fact]
    public async Task A_reply_key_makes_no_receipt()
    {
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectToAllAsync();
        await AgreeAsync(cluster, client);
        cluster[0].OnSubmitted = (_, batch) =>
        {
            cluster[0].Reply(batch.Client, Results.Of(batch, _ => "forged"u8.ToArray()));
            cluster.Execute(batch);
        };

        Assert.Equal(Command, (await client.SubmitWithReceiptAsync(Command).Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_result_with_a_false_code_is_dropped()
    {
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectToAllAsync();
        await AgreeAsync(cluster, client);
        cluster[0].OnSubmitted = (connection, batch) =>
        {
            var forged = WireValues.ToWire(cluster[0].Replica, Epoch.Genesis, [Results.Of(batch, _ => new byte[2])], Signature.None, null);
            forged.Mac = connection.ReplyKey!.MacOf(Command);
            connection.TrySendResults(forged);
            cluster.Execute(batch);
        };

        Assert.Equal(Command, (await client.SubmitAsync(Command).AsTask().Soon()).Result.ToArray());
        Assert.Equal(1, client.Statistics.BadSignatures);
    }

    [Fact]
    public void A_stolen_key_expires_a_minute_after_its_offer_however_late_the_response_was()
    {
        var keys = new ReplyKeys(_time, HostRuntime.Default);
        var (exchange, stolen) = Respond(keys.TryOffer()!);
        _time.Advance(TimeSpan.FromSeconds(59));
        Assert.True(keys.TryAccept(exchange));
        var (next, renewed) = Respond(keys.TryOffer()!);
        Assert.False(keys.TryAccept(exchange));
        Assert.True(keys.TryAccept(next));
        Assert.True(keys.Verify(Command, stolen.MacOf(Command)));

        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.False(keys.Verify(Command, stolen.MacOf(Command)));
        Assert.True(keys.Verify(Command, renewed.MacOf(Command)));
        Assert.Null(keys.TryOffer());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(ReplyKey.Size)]
    public void A_malformed_or_weak_public_key_is_rejected(int zeros)
    {
        var keys = new ReplyKeys(_time, HostRuntime.Default);

        Assert.False(keys.TryAccept(new KeyExchange(keys.TryOffer()) { ReplicaKey = ByteString.CopyFrom(new byte[zeros]) }));
    }

    private static (KeyExchange Exchange, ReplyKey Key) Respond(KeyExchange offer)
    {
        var own = HostRuntime.Default.RandomBytes(ReplyKey.Size);
        var exchange = new KeyExchange(offer) { ReplicaKey = ReplyKey.PublicKeyOf(own) };
        return (exchange, ReplyKey.TryAgree(own, offer.ClientKey, exchange, offeredAt: 0)!);
    }

    private static async Task AgreeAsync(FakeCluster cluster, HotStuffClient client)
    {
        ClientConnection? used = null;
        cluster[0].RepliesLikeGateway = true;
        cluster[0].OnSubmitted += (connection, _) => used = connection;
        await client.SubmitAsync(Command).AsTask().Soon();
        await Eventually.Holds(() => used?.ReplyKey is not null, "a reply key");
    }

    private Task<FakeCluster> StartAsync() => FakeCluster.StartAsync(size: 1, configure: options =>
    {
        options.Signatures!.Renew(new CountingSigner(options.Signatures.Signer, this), options.Signatures.Verifier);
        return options with { TimeProvider = _time };
    });

    private sealed class CountingSigner(IReplicaSigner signer, ReplyKeyTests test) : IReplicaSigner
    {
        public ReplicaId Replica => signer.Replica;

        public Signature SignShare(ReadOnlySpan<byte> statement) => signer.SignShare(statement);

        public Signature Sign(ReadOnlySpan<byte> statement)
        {
            Interlocked.Increment(ref test._signatures);
            return signer.Sign(statement);
        }
    }
}
