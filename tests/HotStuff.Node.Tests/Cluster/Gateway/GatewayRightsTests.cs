using Akka.Actor;
using Akka.TestKit;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>A gateway on a chain with authorities; executor and consensus are probes. Two of these batches use up the budget.</summary>
[Trait("Run", "long")]
public sealed class GatewayRightsTests : ActorTests, IAsyncLifetime
{
    private readonly ManualTime _time = new();
    private readonly Accounts _accounts;
    private readonly TestProbe _executor;
    private readonly TestProbe _consensus;
    private readonly Genesis _genesis;
    private readonly ReplicaSigner _replica;
    private readonly ClientSigner _session;
    private readonly IActorRef _gateway;
    private ClientListener _listener = null!;
    private RawClient _client = null!;

    public GatewayRightsTests()
    {
        (_executor, _consensus) = (CreateTestProbe(), CreateTestProbe());
        (_genesis, var keys) = KeyGenerator.Create("rights", 4);
        _accounts = new Accounts(_time);
        _replica = keys[0].CreateSigner();
        _session = ClientSigner.Create(_genesis.ChainId, Height.Genesis);
        _gateway = Sys.ActorOf(GatewayActor.Props(Setups.Gateway(_genesis, _replica, _time) with
        {
            Accounts = _accounts,
            Limits = _genesis.Limits with { Authorities = new ClientAuthorities([_replica.IdentityKey]) },
        }));
        _gateway.Tell(new GatewayActor.ExecutorReady(_executor, Proofs: ActorRefs.Nobody));
        _gateway.Tell(new ConsensusReady(_consensus));
    }

    public async Task InitializeAsync()
    {
        var signatures = new ClientSignatures(_replica, new MessageVerifier(_genesis), new ClientKeys(), () => Height.Genesis);
        _listener = await ClientListener.StartAsync(
            new ClientListenerOptions
            {
                Committee = _genesis.Committee,
                Replica = _replica.Replica,
                Limits = _genesis.Limits,
                Signatures = signatures,
                Accounts = _accounts,
            },
            new GatewayActor.Handler(_gateway));
        _client = await RawClient.OpenAsync(_listener, _replica.Replica, _genesis.ChainId, _session);
        _executor.ExpectMsg<AskHighestSequence>();
        _executor.Reply(new HighestSequence(_session.Client, 0));
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _listener.DisposeAsync();
        _session.Dispose();
        _replica.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Beyond_the_budget_a_batch_is_rejected_as_denied_unless_its_session_has_expired(bool hasExpired)
    {
        for (var sequence = 1; sequence <= 2; sequence++)
        {
            await SubmitAsync(Batch(sequence), RightsOutcome.Denied);
            await ExecuteAsync(CommandStatus.Denied);
        }

        await SubmitAsync(Batch(3), hasExpired ? RightsOutcome.SessionExpired : RightsOutcome.Denied);

        var rejected = Rejected.Parser.ParseFrom((await _client.ReceiveAsync(FrameType.Signed, Signed.Parser)).Message);
        Assert.Equal(!hasExpired, rejected.Rights.Denied);
        await SubmitAsync(Batch(4), RightsOutcome.Allowed);
        Assert.Equal(4, (await ExecuteAsync()).FirstSequence);
    }

    [Fact]
    public async Task A_lagging_gateway_gets_its_budget_back_when_the_commands_run()
    {
        for (var sequence = 1; sequence <= 4; sequence++)
        {
            await SubmitAsync(Batch(sequence), RightsOutcome.Denied);
            Assert.Equal(sequence, (await ExecuteAsync()).FirstSequence);
        }
    }

    [Fact]
    public async Task A_writer_is_checked_once_a_second()
    {
        await SubmitAsync(Batch(1), RightsOutcome.MayWrite);
        await ExecuteAsync();
        await _client.SendAsync(Batch(2));
        await ExecuteAsync();

        _time.Advance(TimeSpan.FromSeconds(1));
        await _client.SendAsync(Batch(3));

        Assert.Equal(3, _executor.ExpectMsg<LookUpResults>().Batch.FirstSequence);
    }

    [Fact]
    public async Task A_verdict_admits_only_the_commands_that_were_checked()
    {
        await _client.SendAsync(Batch(1));
        _executor.ExpectMsg<LookUpResults>();

        Answer(Batch(1, bytes: 1), RightsOutcome.Allowed);

        await SubmitAsync(Batch(2), RightsOutcome.Allowed);
        Assert.Equal(2, (await ExecuteAsync()).FirstSequence);
    }

    [Fact]
    public async Task The_owner_of_the_grant_pays_and_its_connection_is_not_read_far_beyond_its_credit()
    {
        _accounts.SetBatches(new Payer("rival"), waiting: 0, inFlight: 1);
        _time.Advance(TimeSpan.FromSeconds(5));
        var grant = ClientGrant.Create(
            default, new byte[32], new byte[32], "alpha", ClientRights.Read, "", DateTimeOffset.UnixEpoch, _ => new Signature(new byte[64]));
        Assert.True(_accounts.HasCredit(new Payer(grant.Owner)));
        _accounts.ChargeAdmission(new Payer(grant.Owner), 10);
        await _client.SendAsync(FrameType.QueryRequest, new QueryRequest());
        var connection = (ClientConnection)_executor.ExpectMsg<AskQuery>().Asker;

        for (var sequence = 1; sequence <= Accounts.MaxBacklog; sequence++)
        {
            await _client.SendAsync(Batch(sequence, bytes: 1));
            var batch = _executor.ExpectMsg<LookUpResults>().Batch;
            _gateway.Tell(new NotExecuted(batch.Key, new(RightsOutcome.Allowed, batch.BodyDigest) { Grant = grant }));
        }

        AwaitGateway();
        _consensus.ExpectNoMsg(TimeSpan.Zero);
        Assert.False(connection.MayRead);

        _time.Advance(TimeSpan.FromSeconds(11));
        AwaitGateway();
        _time.Advance(TimeSpan.FromMilliseconds(100));
        Assert.Equal(1, _consensus.ExpectMsg<ClientEvent>().Event.Batches[0].FirstSequence);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_owner_pays_for_batches_of_other_gateways_unless_a_leader_has_replayed_them(bool isReplay)
    {
        _gateway.Tell(new BatchesExecuted([Results.Of(Batch(1), CommandStatus.Executed)]) { Bills = [new Bill(1, 0, "alpha", isReplay)] });
        AwaitGateway();
        _time.Advance(TimeSpan.FromMilliseconds(100));

        Assert.Equal(!isReplay, _accounts.HasRivals(new Payer("beta")));
    }

    [Fact]
    public async Task A_batch_that_loses_against_other_commands_with_its_numbers_is_charged_as_overhead()
    {
        var address = new Payer(Owner: null, System.Net.IPAddress.Loopback);
        await SubmitAsync(Batch(1), RightsOutcome.Allowed);
        var before = _accounts.ChargeOverhead(address, _accounts.MaxOverhead);

        _gateway.Tell(new BatchesExecuted([Results.Of(Batch(1, bytes: 1), CommandStatus.Executed)]) { Bills = [default] });
        AwaitGateway();

        Assert.Equal(Price.FullBatch / _accounts.MaxOverhead, (_accounts.ChargeOverhead(address, 0) - before).TotalSeconds, 1e-4);
    }

    [Fact]
    public async Task A_copy_with_other_commands_costs_as_much_as_a_full_batch()
    {
        var address = new Payer(Owner: null, System.Net.IPAddress.Loopback);
        await SubmitAsync(Batch(1), RightsOutcome.Allowed);

        await _client.SendAsync(Batch(1, bytes: 1));
        await SubmitAsync(Batch(2, bytes: 1), RightsOutcome.Allowed);

        Assert.InRange(_accounts.ChargeOverhead(address, _accounts.MaxOverhead).TotalSeconds * _accounts.MaxOverhead, Price.FullBatch, 1);
    }

    [Fact]
    public async Task The_queries_of_a_member_in_debt_wait_while_its_commands_are_still_read()
    {
        var (member, runs, pauses) = (new Payer(Owner: null, System.Net.IPAddress.Loopback), 0, new List<Payer>());
        var state = new StateMachine.ReplicatedState(new StateMachine.KeyValueStore(), _genesis.Limits);
        var queries = new QueryScheduler(state, Sys.Log, new(), new(), () => runs++) { ResumeAfter = (who, _) => pauses.Add(who) };
        _accounts.SetBatches(new Payer("beta"), waiting: 0, inFlight: 1);
        _time.Advance(TimeSpan.FromSeconds(1));
        _accounts.ChargeQuery(member, cost: 5);
        await _client.SendAsync(FrameType.QueryRequest, new QueryRequest());
        var ask = _executor.ExpectMsg<AskQuery>();
        queries.Ask(ask, TestActor);
        queries.AnswerNext();

        queries.Ask(ask with { Id = 2 }, TestActor);
        await SubmitAsync(Batch(1), RightsOutcome.Allowed);

        Assert.Equal((1, member), (runs, Assert.Single(pauses)));
        queries.Members.Resume(member);
        queries.AnswerNext();
        Assert.Equal([0L, 2L], ReceiveN(2).Cast<QueryAnswered>().Select(answer => answer.Id));
    }

    private void AwaitGateway()
    {
        _gateway.Tell(new AcknowledgeResults(0), _executor);
        _executor.ExpectMsg<ResultsAcknowledged>();
    }

    private CommandBatch Batch(long sequence, int bytes = 50_000) =>
        CommandBatch.Create(_genesis.ChainId, _session, sequence, new Height(100_000), [new byte[bytes]]);

    private async Task SubmitAsync(CommandBatch batch, RightsOutcome outcome)
    {
        await _client.SendAsync(batch);
        Answer(_executor.ExpectMsg<LookUpResults>().Batch, outcome);
    }

    private void Answer(CommandBatch batch, RightsOutcome outcome) =>
        _gateway.Tell(new NotExecuted(batch.Key, new RightsVerdict(outcome, batch.BodyDigest, RightsCommand.NoGrant)));

    private async Task<CommandBatch> ExecuteAsync(CommandStatus status = CommandStatus.Executed)
    {
        var ordered = _consensus.ExpectMsg<ClientEvent>().Event.Batches.Single();
        _gateway.Tell(new BatchesExecuted([Results.Of(ordered, status)]));
        await _client.ReceiveAsync(FrameType.Replies, Replies.Parser);
        return ordered;
    }
}
