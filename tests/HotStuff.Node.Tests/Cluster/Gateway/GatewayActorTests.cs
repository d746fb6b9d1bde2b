using Akka.Actor;
using Akka.TestKit;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Consensus.Tests;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>The gateway of replica 0 behind a real listener; executor and consensus are probes.</summary>
public sealed class GatewayActorTests : ActorTests, IAsyncLifetime
{
    private static readonly Genesis Genesis = TestValidators.Four.Genesis;

    private readonly TestProbe _executor;
    private readonly TestProbe _consensus;
    private readonly ManualTime _time = new();
    private readonly ExecutedHeight _height = new();
    private readonly List<RawClient> _clients = [];
    private ClientListener _listener = null!;
    private IActorRef _gateway;
    private bool _isSigned = true;

    public GatewayActorTests()
    {
        (_executor, _consensus) = (CreateTestProbe(), CreateTestProbe());
        _gateway = Start(Genesis.Limits, maxPendingBytes: 600);
    }

    private ClientListenerOptions Options => new()
    {
        Committee = Genesis.Committee,
        Replica = new ReplicaId(0),
        Limits = Genesis.Limits,
        Signatures = new ClientSignatures(TestValidators.Four.Signers[0], new MessageVerifier(Genesis), new ClientKeys(), () => _height.Value),
    };

    public async Task InitializeAsync() => _listener = await ClientListener.StartAsync(Options, new GatewayActor.Handler(_gateway));

    public async Task DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        await _listener.DisposeAsync();
    }

    [Fact]
    public async Task Results_go_to_each_client_in_one_reply_with_one_valid_signature()
    {
        var (a, b) = (await ConnectAsync(1), await ConnectAsync(2));
        await a.SendAsync(Batch(1, 1));
        await b.SendAsync(Batch(2, 1));
        await a.SendAsync(Batch(1, 2));
        Assert.Equal([1, 1, 2], new[] { Ordered(), Ordered(), Ordered() }.Select(batch => batch.FirstSequence).Order());
        Execute(Batch(1, 1), Batch(2, 1), Batch(1, 2));
        Assert.Equal([1, 2], await RepliesAsync(a));
        Assert.Equal([1], await RepliesAsync(b));
    }

    [Fact]
    public async Task Results_go_to_a_client_whose_commands_came_in_through_another_replica()
    {
        var client = await ConnectAsync(1);
        Execute(Batch(9, 1), Batch(1, 5));
        Assert.Equal([5], await RepliesAsync(client));
    }

    [Fact]
    public async Task Commands_are_refused_as_overload_when_too_many_wait_and_taken_again_after_execution()
    {
        var client = await ConnectAsync(1);
        await client.SendAsync(Batch(1, 1, count: 2));
        Ordered();
        await client.SendAsync(Batch(1, 3, count: 2));
        var refused = await client.ReceiveAsync(FrameType.Rejected, Rejected.Parser);
        Assert.Equal((3ul, 2u, Rejected.Types.Reason.Overloaded), (refused.FirstSequence, refused.Count, refused.Reason));
        Assert.True(refused.RetryAfterMs > 0);

        Execute(Batch(1, 1, count: 2));
        await RepliesAsync(client);
        await client.SendAsync(Batch(1, 3, count: 2));
        Assert.Equal(3, Ordered().FirstSequence);
    }

    [Fact]
    public async Task Commands_are_refused_as_overload_when_too_many_bytes_wait()
    {
        var client = await ConnectAsync(1);
        await client.SendAsync(TestValidators.Batch(1, 1, new byte[300]));
        Ordered();
        await client.SendAsync(TestValidators.Batch(1, 2, new byte[300]));
        Assert.Equal(2ul, (await client.ReceiveAsync(FrameType.Rejected, Rejected.Parser)).FirstSequence);
    }

    [Fact]
    public async Task A_client_that_takes_all_the_room_leaves_others_their_share()
    {
        var (greedy, modest) = (await ConnectAsync(1), await ConnectAsync(2));
        await greedy.SendAsync(Batch(1, 1, count: 3));
        Ordered();
        await greedy.SendAsync(Batch(1, 4));
        Assert.Equal(4ul, (await greedy.ReceiveAsync(FrameType.Rejected, Rejected.Parser)).FirstSequence);

        await modest.SendAsync(Batch(2, 1));
        Assert.Equal(TestValidators.IdOf(2), Ordered().Client);
        await modest.SendAsync(Batch(2, 2));
        Assert.Equal(2ul, (await modest.ReceiveAsync(FrameType.Rejected, Rejected.Parser)).FirstSequence);
    }

    [Fact]
    public async Task Expensive_commands_are_ordered_when_those_before_them_are_executed()
    {
        var client = await ConnectAsync(1);
        await client.SendAsync(Batch(1, 1));
        _gateway.Tell(new BatchesExecuted([ResultOf(Ordered())]) { Bills = [new Bill(0, Execution: 1)] });
        await RepliesAsync(client);

        await client.SendAsync(Batch(1, 2));
        Assert.Equal(2, Ordered().FirstSequence);
        await client.SendAsync(Batch(1, 3));
        await client.SendAsync(FrameType.QueryRequest, new QueryRequest());
        _executor.ExpectMsg<AskQuery>();
        _consensus.ExpectNoMsg(TimeSpan.Zero);

        Execute(Batch(1, 2));
        Assert.Equal(3, Ordered().FirstSequence);
    }

    [Fact]
    public async Task Submitted_commands_of_a_client_that_leaves_keep_their_room_until_they_are_executed()
    {
        var left = await ConnectAsync(1);
        await left.SendAsync(Batch(1, 1, count: 3));
        Ordered();
        left.Dispose();
        AwaitAssert(() => Assert.Equal(0, _listener.Connections));
        var client = await ConnectAsync(2);
        await client.SendAsync(Batch(2, 1, count: 3));
        await client.ReceiveAsync(FrameType.Rejected, Rejected.Parser);

        Execute(Batch(1, 1, count: 3));
        await client.SendAsync(Batch(2, 1, count: 3));
        Assert.Equal(TestValidators.IdOf(2), Ordered().Client);
    }

    [Fact]
    public async Task A_batch_that_is_never_executed_frees_its_room_in_time_however_often_it_is_repeated()
    {
        var client = await ConnectAsync(1);
        await client.SendAsync(Batch(1, 1, count: 3));
        Ordered();
        _time.Advance(TimeSpan.FromSeconds(29));
        await client.SendAsync(Batch(1, 1, count: 3));
        _executor.ExpectMsg<LookUpResults>();

        _time.Advance(TimeSpan.FromSeconds(1));

        await client.SendAsync(Batch(1, 4, count: 3));
        Assert.Equal(4, Ordered().FirstSequence);
    }

    [Fact]
    public async Task A_pending_batch_that_expires_is_rejected_and_frees_its_room()
    {
        var client = await ConnectAsync(1);
        await SubmitAsync(sequence: 1, validUntil: 20_000);

        _height.Value = new Height(20_001);
        _time.Advance(TimeSpan.FromSeconds(1));

        var rejected = await ReceiveSignedAsync(client, FrameType.Rejected, Rejected.Parser);
        Assert.Equal(Rejected.Types.Reason.Expired, rejected.Reason);
        await SubmitAsync(sequence: 4, validUntil: 50_000);

        async Task SubmitAsync(long sequence, long validUntil)
        {
            ReadOnlyMemory<byte> command = new byte[1];
            await client.SendAsync(CommandBatch.Create(Genesis.ChainId, client.Signer!, sequence, new Height(validUntil), [command, command, command]));
            Assert.Equal(sequence, Ordered().FirstSequence);
        }
    }

    [Fact]
    public async Task A_batch_that_was_committed_without_running_holds_no_room_when_it_comes_again()
    {
        var refused = Batch(1, 100_000, count: 3);
        _gateway.Tell(new BatchesExecuted([ResultOf(refused)]) { Bills = [default] });
        var client = await ConnectAsync(1);
        await client.SendAsync(refused);
        AnswerNotExecuted();
        Ordered(isRetry: true);

        await client.SendAsync(Batch(1, 1, count: 3));
        Assert.Equal(1, Ordered().FirstSequence);
    }

    [Fact]
    public async Task A_retry_is_answered_from_the_client_table_or_else_passed_on_as_a_retry()
    {
        var client = await ConnectAsync(1);
        await RetryAsync(client, Batch(1, 1));
        _executor.Reply(new BatchesExecuted([ResultOf(_executor.ExpectMsg<LookUpResults>().Batch)]));
        Assert.Equal([1], await RepliesAsync(client));

        await RetryAsync(client, Batch(1, 2));
        AnswerNotExecuted();
        Assert.Equal(2, Ordered(isRetry: true).FirstSequence);

        // The client has lost the first gateway, and makes this one responsible.
        await client.SendAsync(Batch(1, 2));
        Assert.Equal(2, Ordered().FirstSequence);
    }

    [Fact]
    public async Task A_client_that_reconnects_before_its_first_connection_is_gone_gets_its_results_on_the_new_one()
    {
        var first = await ConnectAsync(1);
        await first.SendAsync(Batch(1, 1, count: 3));
        Ordered();
        var second = await ConnectAsync(1, isNew: false);
        first.Dispose();
        AwaitAssert(() => Assert.Equal(1, _listener.Connections));
        Execute(Batch(1, 1, count: 3));
        Assert.Equal([1], await RepliesAsync(second));
        await second.SendAsync(Batch(1, 4, count: 3));
        Assert.Equal(4, Ordered().FirstSequence);
    }

    [Fact]
    public async Task Beyond_the_per_client_limit_the_newest_connections_get_the_results()
    {
        for (var i = 0; i < 9; i++)
            await ConnectAsync(1, isNew: i == 0);
        Execute(Batch(1, 1));
        Assert.Equal([1], await RepliesAsync(_clients[^1]));
        Assert.Equal([1], await RepliesAsync(_clients[1]));
    }

    [Fact]
    public async Task Without_signatures_a_second_connection_with_the_same_identifier_takes_nothing_away()
    {
        await UseUnsignedChainAsync();
        var owner = await ConnectAsync(1);
        for (var i = 0; i < 10; i++)
            await ConnectAsync(1, isNew: false);
        await owner.SendAsync(owner.Batch(1, [1]));
        Ordered();
        Execute(owner.Batch(1, [1]), owner.Batch(5, [1]));
        Assert.Equal([1, 5], await RepliesAsync(owner));
    }

    [Fact]
    public async Task Without_signatures_a_connection_beyond_the_per_client_limit_gets_the_results_of_its_own_commands()
    {
        await UseUnsignedChainAsync();
        for (var i = 0; i < 9; i++)
            await ConnectAsync(1, isNew: i == 0);
        await _clients[^1].SendAsync(_clients[0].Batch(1, [1]));
        Ordered();
        Execute(_clients[0].Batch(1, [1]));
        Assert.Equal([1], await RepliesAsync(_clients[^1]));
        Assert.Equal([1], await RepliesAsync(_clients[0]));
    }

    [Fact]
    public async Task Commands_that_consensus_refused_are_told_to_their_client_and_make_room()
    {
        var client = await ConnectAsync(1);
        await client.SendAsync(Batch(1, 1, count: 3));
        _gateway.Tell(new Effect.RefuseCommands([Ordered(), Batch(9, 1)]));
        var refused = await client.ReceiveAsync(FrameType.Rejected, Rejected.Parser);
        Assert.Equal((1ul, 3u, Rejected.Types.Reason.Overloaded), (refused.FirstSequence, refused.Count, refused.Reason));
        await client.SendAsync(Batch(1, 1, count: 3));
        Assert.Equal(1, Ordered().FirstSequence);
    }

    [Fact]
    public async Task Commands_that_ran_before_the_client_connected_are_looked_up_and_not_ordered()
    {
        var client = await ConnectAsync(1, highest: 10);
        await client.SendAsync(Batch(1, 9));
        var lookup = _executor.ExpectMsg<LookUpResults>();
        _executor.Reply(new BatchesExecuted([ResultOf(lookup.Batch)]));
        Assert.Equal([9], await RepliesAsync(client));
        _consensus.ExpectNoMsg(TimeSpan.Zero);

        await client.SendAsync(Batch(1, 10));
        _executor.ExpectMsg<LookUpResults>(message => Assert.Equal(10, message.Batch.FirstSequence));
        await client.SendAsync(Batch(1, 11));
        Assert.Equal(11, Ordered().FirstSequence);
    }

    [Fact]
    public async Task Until_the_highest_executed_number_of_a_client_is_known_its_commands_are_looked_up_before_ordering()
    {
        var client = await RawClient.OpenAsync(_listener, new ReplicaId(0), Genesis.ChainId, TestValidators.Session(1));
        _clients.Add(client);
        _executor.ExpectMsg<AskHighestSequence>();
        await client.SendAsync(Batch(1, 7));
        AnswerNotExecuted();
        Assert.Equal(7, Ordered().FirstSequence);
    }

    [Fact]
    public async Task Without_signatures_batches_are_looked_up_before_ordering_too()
    {
        await UseUnsignedChainAsync();
        using var client = await RawClient.GreetAsync(_listener, Genesis.ChainId, id: 1);
        _executor.ExpectMsg<AskHighestSequence>();

        await client.SendAsync(client.Batch(7, [1]));
        AnswerNotExecuted();

        Assert.Equal(7, Ordered().FirstSequence);
    }

    [Fact]
    public async Task Copies_of_a_pending_batch_are_ordered_again_but_only_twice_a_second_and_only_if_their_size_matches()
    {
        var client = await ConnectAsync(1);
        await client.SendAsync(Batch(1, 1, count: 3));
        Ordered();
        _time.Advance(TimeSpan.FromMilliseconds(500));
        await client.SendAsync(TestValidators.Batch(1, 1, new byte[1], new byte[1], new byte[100]));
        for (var copy = 0; copy < 10; copy++)
            await client.SendAsync(Batch(1, 1, count: 3));
        await client.SendAsync(FrameType.QueryRequest, new QueryRequest());

        // A full mailbox may have dropped the first copy.
        AnswerNotExecuted();
        Assert.Equal(Batch(1, 1, count: 3).Encoded.Length, Ordered().Encoded.Length);
        _executor.ExpectMsg<AskQuery>();
        _consensus.ExpectNoMsg(TimeSpan.Zero);
        Execute(Batch(1, 1, count: 3));
        Assert.Equal([1], await RepliesAsync(client));
        await client.SendAsync(Batch(1, 4, count: 3));
        Assert.Equal(4, Ordered().FirstSequence);
    }

    [Fact]
    public void The_gateway_acknowledges_the_results_that_it_has_handled()
    {
        _gateway.Tell(new AcknowledgeResults(123), _executor);
        Assert.Equal(123, _executor.ExpectMsg<ResultsAcknowledged>().Bytes);
    }

    [Fact]
    public async Task Queries_are_answered_by_the_executor()
    {
        var client = await ConnectAsync(1);
        await client.SendAsync(FrameType.QueryRequest, new QueryRequest { Id = 8, Query = Google.Protobuf.ByteString.CopyFrom(1, 2) });
        var ask = _executor.ExpectMsg<AskQuery>();
        Assert.Equal([1, 2], ask.Query.ToArray());
        _executor.Reply(new QueryAnswered(ask.Asker, ask.Id, new Height(6), new byte[] { 3 }));
        var reply = await ReceiveSignedAsync(client, FrameType.QueryReply, QueryReply.Parser);
        Assert.Equal((8ul, 6ul, 3), (reply.Id, reply.Height, reply.Result[0]));
    }

    [Fact]
    public async Task A_command_is_read_behind_queries_that_wait_for_its_block_and_they_wake_within_the_reading_credit()
    {
        const int Queries = 100;
        await _listener.DisposeAsync();
        _listener = await ClientListener.StartAsync(Options with { MaxHeldBytes = 1 }, new GatewayActor.Handler(_gateway));
        var state = new ReplicatedState(new KeyValueStore(), Genesis.Limits);
        var scheduler = new QueryScheduler(state, Sys.Log, new NodeCounters(), new ResultBacklog(), () => { }) { Time = _time };
        var client = await ConnectAsync(1);
        for (var id = 0; id < Queries; id++)
        {
            await client.SendAsync(FrameType.QueryRequest, new QueryRequest { Id = (ulong)id });
            scheduler.Ask(_executor.ExpectMsg<AskQuery>() with { AtLeast = new Height(1) }, _gateway);
        }

        await client.SendAsync(Batch(1, 1));
        Execute(Ordered());
        await RepliesAsync(client);

        _time.Advance(QueryScheduler.MaxWait);
        scheduler.OnExecuted();
        for (var id = 0; id < Queries; id++)
        {
            var woken = _executor.ExpectMsg<AskQuery>();
            Assert.False(_executor.HasMessages);
            _executor.Reply(new QueryAnswered(woken.Asker, woken.Id, default, default));
            Assert.Equal((ulong)id, (await ReceiveSignedAsync(client, FrameType.QueryReply, QueryReply.Parser)).Id);
        }
    }

    [Theory]
    [InlineData(false, 95, 98)]
    [InlineData(true, 82, 86)]
    public async Task Repeats_of_an_executed_batch_pause_the_connection_sooner_if_they_need_receipt_trees(bool isMarked, int min, int max)
    {
        await _listener.DisposeAsync();
        var options = Options with { TimeProvider = _time, Accounts = new(_time) { MaxOverhead = 100 * Price.Request } };
        _listener = await ClientListener.StartAsync(options, new GatewayActor.Handler(_gateway));
        var client = await ConnectAsync(1, highest: 3);
        await client.SendAsync(FrameType.QueryRequest, new QueryRequest());
        var connection = (ClientConnection)_executor.ExpectMsg<AskQuery>().Asker;
        var batch = CommandBatch.Create(
            Genesis.ChainId, TestValidators.Session(1), 1, BatchMarks.Behind(0, isMarked).ValidUntil(20_000), [default, default, default]);

        var repeats = 0;
        for (; connection.MayRead && repeats <= max; repeats++)
        {
            await client.SendAsync(batch);
            _executor.ExpectMsg<LookUpResults>();
            _gateway.Tell(new BatchesExecuted([ResultOf(batch).For(batch)]));
            await RepliesAsync(client);
        }

        Assert.InRange(repeats, min, max);
    }

    [Fact]
    public async Task The_status_is_asked_of_consensus_and_completed_by_the_node()
    {
        var client = await ConnectAsync(1);
        await client.SendAsync(FrameType.StatusRequest, new StatusRequest { Id = 4, IncludeDigest = true });
        var inquiry = _consensus.ExpectMsg<StatusInquiry>();
        Assert.True(inquiry.WithDigest);
        _consensus.Reply(inquiry with { Executed = new Height(12) });
        var reply = await ReceiveSignedAsync(client, FrameType.StatusReply, StatusReply.Parser);
        Assert.Equal((4ul, 12ul, "described"), (reply.Id, reply.ExecutedHeight, reply.Version));
    }

    private static CommandBatch Batch(ulong client, long first, int count = 1) =>
        TestValidators.Batch(client, first, [.. Enumerable.Repeat(new byte[] { 1 }, count)]);

    private static BatchResults ResultOf(CommandBatch batch) =>
        BatchResults.TryRead(
            batch.Client, batch.FirstSequence, batch.Count, new byte[2 * batch.Count], new Execution(new Height(1), batch.BodyDigest))!;

    private static Task RetryAsync(RawClient client, CommandBatch batch) =>
        client.SendAsync(FrameType.Submit, new Submit { Batch = Google.Protobuf.ByteString.CopyFrom(batch.Encoded.Span), Retry = true });

    private IActorRef Start(ProtocolLimits limits, long maxPendingBytes)
    {
        var gateway = Sys.ActorOf(GatewayActor.Props(Setups.Gateway(Genesis, TestValidators.Four.Signers[0], _time) with
        {
            Limits = limits,
            MaxPendingCommands = 3,
            MaxPendingBytes = maxPendingBytes,
            Height = _height,
        }));
        gateway.Tell(new GatewayActor.ExecutorReady(_executor, Proofs: ActorRefs.Nobody));
        gateway.Tell(new ConsensusReady(_consensus));
        return gateway;
    }

    /// <summary>Replaces the gateway with one on a chain with unsigned commands.</summary>
    private async Task UseUnsignedChainAsync()
    {
        _isSigned = false;
        var limits = Formats.Unsigned.Limits;
        _gateway = Start(limits, maxPendingBytes: 400);
        await _listener.DisposeAsync();
        _listener = await ClientListener.StartAsync(Options with { Limits = limits, Signatures = null }, new GatewayActor.Handler(_gateway));
    }

    private async Task<RawClient> ConnectAsync(ulong id, long highest = 0, bool isNew = true)
    {
        var client = _isSigned
            ? await RawClient.OpenAsync(_listener, new ReplicaId(0), Genesis.ChainId, TestValidators.Session(id))
            : await RawClient.GreetAsync(_listener, Genesis.ChainId, id: id);
        _clients.Add(client);
        if (isNew)
        {
            Assert.Equal(client.ClientId, _executor.ExpectMsg<AskHighestSequence>().Client);
            _executor.Reply(new HighestSequence(client.ClientId, highest));
        }
        else
        {
            // Opening a session has no response, so a query shows that the gateway knows the connection.
            await client.SendAsync(FrameType.QueryRequest, new QueryRequest());
            _executor.ExpectMsg<AskQuery>();
        }

        return client;
    }

    private static async Task<T> ReceiveSignedAsync<T>(RawClient client, FrameType expected, Google.Protobuf.MessageParser<T> parser)
        where T : Google.Protobuf.IMessage<T>
    {
        var signed = await client.ReceiveAsync(FrameType.Signed, Signed.Parser);
        Assert.Equal(expected, (FrameType)signed.Type);
        return parser.ParseFrom(signed.Message);
    }

    private void AnswerNotExecuted() =>
        _executor.Reply(new NotExecuted(_executor.ExpectMsg<LookUpResults>().Batch.Key));

    private CommandBatch Ordered(bool isRetry = false)
    {
        var arrived = _consensus.ExpectMsg<ClientEvent>().Event;
        Assert.Equal(isRetry, arrived.IsRetry);
        Assert.False(arrived.IsForwarded);
        return arrived.Batches.Single();
    }

    private void Execute(params CommandBatch[] batches) => _gateway.Tell(new BatchesExecuted([.. batches.Select(ResultOf)]));

    /// <summary>The first sequence numbers of the batches in the next reply, whose signature must be the replica's.</summary>
    private async Task<IReadOnlyList<long>> RepliesAsync(RawClient client)
    {
        var replies = await client.ReceiveAsync(FrameType.Replies, Replies.Parser);
        var results = replies.Batches
            .Select(batch => _isSigned ? WireValues.SignedResults(client.ClientId, batch)! : WireValues.Results(client.ClientId, batch)!).ToList();
        var statement = _isSigned
            ? SignedBytes.Reply(Genesis.ChainId, Epoch.Genesis, new ReplicaId(0), client.ClientId, BatchResults.ReceiptsOf(results))
            : SignedBytes.Reply(Genesis.ChainId, new ReplicaId(0), client.ClientId, BatchResults.DigestOf(results));
        Assert.True(new IdentityKeys(Genesis).Verify(new ReplicaId(0), statement, new HotStuff.Consensus.Signature(replies.Signature.Memory)));
        return [.. results.Select(result => result.FirstSequence)];
    }
}
