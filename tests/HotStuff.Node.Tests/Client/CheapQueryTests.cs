using System.Collections.Concurrent;
using Google.Protobuf;
using HotStuff.Client.Sessions;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;

namespace HotStuff.Client.Tests;

/// <summary>Queries go to few replicas, and their answers share signatures.</summary>
[Trait("Run", "long")]
public sealed class CheapQueryTests : IAsyncLifetime
{
    private static readonly byte[] Query = [1];
    private static readonly byte[] Followed = [2];

    private readonly ManualTime _time = new();
    private readonly StoppedClock _replicaTime = new();
    private readonly ConcurrentQueue<int> _asked = [];
    private readonly List<ClientSignatures> _signatures = [];
    private FakeCluster _cluster = null!;
    private HotStuffClient _client = null!;

    // Only replicas 0 and 1 answer the first query, which puts them on the shortlist.
    public async Task InitializeAsync()
    {
        _cluster = await FakeCluster.StartAsync(isSigned: true, configure: options =>
        {
            _signatures.Add(options.Signatures!);
            return options with { TimeProvider = _replicaTime };
        });
        foreach (var (index, replica) in _cluster.Replicas.Index())
        {
            replica.IsFollowed = query => query.Span.SequenceEqual(Followed);
            replica.OnQuery = query =>
            {
                _asked.Enqueue(index);
                return query.IsEmpty && index > 1 ? null : (new Height(7), query);
            };
        }

        _client = await _cluster.ConnectToAllAsync(options => options with { TimeProvider = _time });
        await _client.QueryAsync(default).Soon();
        await DrainAsync();
        _asked.Clear();
    }

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Only_f_plus_1_replicas_are_asked_until_the_shortlist_expires()
    {
        foreach (var expected in new[] { 2, 2 + 4 })
        {
            _time.Advance(Shortlist.Lifetime / 2);
            await _client.QueryAsync(Query).Soon();
            await DrainAsync();
            Assert.Equal(expected, _asked.Count);
        }
    }

    [Fact]
    public async Task The_others_are_asked_at_once_if_a_listed_replica_lies()
    {
        _cluster[0].OnQuery = _ => (new Height(7), "lie"u8.ToArray());
        Assert.Equal(Query, (await _client.QueryAsync(Query).Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_silent_replica_delays_one_query_by_its_head_start_and_loses_its_place()
    {
        _cluster[0].OnQuery = _ => null;
        var delayed = _client.QueryAsync(Query);
        _time.Advance(Shortlist.HeadStart);

        Assert.Equal(Query, (await delayed.Soon()).Result.ToArray());
        Assert.Equal(Query, (await _client.QueryAsync(Query).Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_response_is_delayed_to_share_a_batch_with_the_next_one()
    {
        var held = _client.QueryAsync(Followed);
        await DrainAsync();
        Assert.False(held.IsCompleted);

        Assert.Equal(Query, (await _client.QueryAsync(Query).Soon()).Result.ToArray());
        Assert.Equal(Followed, (await held.Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_client_that_does_not_ask_for_batches_gets_each_answer_alone()
    {
        using var released = await RawClient.ConnectAsync(_cluster[0].Listener);
        await released.GreetSignedAsync(_cluster.Genesis.ChainId);

        await released.SendAsync(FrameType.QueryRequest, new QueryRequest { Query = ByteString.CopyFrom(Followed) });

        Assert.Equal((uint)FrameType.QueryReply, (await released.ReceiveAsync(FrameType.Signed, Signed.Parser)).Type);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_signature_is_verified_only_if_its_answer_is_needed(bool isNeeded)
    {
        // The client offers a reply key before the first round trip ends. Once that key is old, the replica signs again.
        await DrainAsync();
        await DrainAsync();
        _replicaTime.Advance(ReplyKey.UsedFor);
        var held = new TaskCompletionSource<Action>(TaskCreationOptions.RunContinuationsAsynchronously);
        _cluster[0].OnAnswer = held.SetResult;
        if (isNeeded)
            _cluster[2].OnQuery = _cluster[3].OnQuery = _ => null;
        var asked = _client.QueryAsync(Query);
        var send = await held.Task.Soon();
        if (!isNeeded)
        {
            _time.Advance(Shortlist.HeadStart);
            await asked.Soon();
        }

        var (signer, verifier) = (_signatures[0].Signer, _signatures[0].Verifier);
        _signatures[0].Renew(_signatures[1].Signer, verifier);
        send();
        _signatures[0].Renew(signer, verifier);

        await (isNeeded ? Eventually.Holds(() => _client.Statistics.Connected == 3, "the disconnect") : DrainAsync());
        Assert.Equal((isNeeded ? 1 : 0, !isNeeded), (_client.Statistics.Malformed, asked.IsCompleted));
    }

    [Fact]
    public void A_batch_ends_at_its_size_and_age_limits()
    {
        var sent = new List<int?>();
        var batcher = new AnswerBatcher(_time, (type, message) =>
        {
            sent.Add(WireValues.Answers(new Signed { Type = (uint)type, Message = message.ToByteString() })?.Count);
            return true;
        });

        foreach (var bytes in new[] { 30_000, 30_000, 30_000, 70_000, 1, 1 })
            batcher.TrySend(new QueryReply { Result = ByteString.CopyFrom(new byte[bytes]) }, isFollowed: true);
        _time.Advance(AnswerBatcher.MaxAge);
        batcher.TrySend(new QueryReply(), isFollowed: true);

        Assert.Equal([2, 1, 1, 3], sent);
    }

    [Fact]
    public void A_batch_above_the_size_limit_is_not_decoded()
    {
        var batch = new QueryReplies { Replies = { Enumerable.Repeat(new QueryReply(), Frame.MaxQueryRepliesBytes) } };
        Assert.Null(WireValues.Answers(new Signed { Type = (uint)FrameType.QueryReplies, Message = batch.ToByteString() }));
    }

    // Each connection keeps its order, so all earlier requests and replies have arrived after this round trip.
    private async Task DrainAsync() => await _client.StatusAsync(includeDigest: false, Eventually.Deadline).Soon();
}
