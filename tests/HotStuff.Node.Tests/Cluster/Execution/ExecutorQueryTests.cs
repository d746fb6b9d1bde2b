using System.Buffers;
using System.Net;
using Akka.Actor;
using Google.Protobuf;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

/// <summary>Queries that the executor cannot answer, or not yet.</summary>
[Trait("Run", "long")]
public sealed class ExecutorQueryTests : ActorTests
{
    private const int HugeBytes = 32 * 1024 * 1024;

    private static readonly byte[] Bad = [255];
    private static readonly byte[] Huge = [254];

    private readonly ManualTime _time = new();
    private readonly NodeCounters _counters = new();
    private readonly IReadOnlyList<Block> _blocks = TestValidators.Four.Blocks(6, height => [Counting.Batch(7, height)]);

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_query_that_throws_fails_only_that_query(bool exhaustsMemory, bool isLinearizable)
    {
        var machine = new Fragile();
        var actor = Start(machine);
        Watch(actor);
        var digest = isLinearizable ? ByteString.Empty : null;
        actor.Tell(new AskQuery(this, 1, exhaustsMemory ? Huge : Bad) { LatestDigest = digest }, TestActor);
        var failed = ExpectMsg<QueryAnswered>();
        Assert.Equal((1, QueryOutcome.Failed, 0), (failed.Id, failed.Outcome, failed.Result.Length));
        Assert.Equal(1, _counters.QueriesFailed);

        actor.Tell(new AskQuery(this, 2, KeyValueCommand.Get("n"u8)), TestActor);
        Assert.Equal(QueryOutcome.Answered, ExpectMsg<QueryAnswered>().Outcome);
        Assert.InRange(machine.BufferBytes, 1, HugeBytes - 1);
        actor.Tell(new Effect.Commit([_blocks[0]]));
        ExpectMsg<BatchesExecuted>();
    }

    [Fact]
    public void A_view_that_runs_out_of_memory_fails_only_that_view()
    {
        var actor = Start();
        actor.Tell(new Inspect(_ => new byte[int.MaxValue]), TestActor);
        Assert.IsType<OutOfMemoryException>(ExpectMsg<Status.Failure>().Cause);

        actor.Tell(new Effect.Commit([_blocks[0]]));
        ExpectMsg<BatchesExecuted>();
    }

    [Fact]
    public void A_query_that_wants_a_later_state_waits_for_it()
    {
        var actor = Start();
        actor.Tell(QueryAt(2), TestActor);
        actor.Tell(new Effect.Commit([_blocks[0]]));
        ExpectMsg<BatchesExecuted>();
        ExpectNoMsg(TimeSpan.Zero);
        actor.Tell(new Effect.Commit([_blocks[1]]));
        ExpectMsg<BatchesExecuted>();
        actor.Tell(ExpectMsg<AskQuery>(), TestActor);
        var answered = ExpectMsg<QueryAnswered>();
        Assert.Equal((QueryOutcome.Answered, new Height(2)), (answered.Outcome, answered.Height));
    }

    [Fact]
    public void An_answer_may_wait_only_for_a_ready_query_of_the_same_connection()
    {
        var state = new ReplicatedState(new Fragile(), TestValidators.Limits);
        var queries = new QueryScheduler(state, Sys.Log, _counters, new ResultBacklog(), () => { }) { Time = _time };
        foreach (var ask in new[] { QueryAt(0), QueryAt(0), QueryAt(1), QueryAt(0) with { Asker = "other" } })
            queries.Ask(ask, TestActor);

        foreach (var isFollowed in new[] { true, false, false })
        {
            queries.AnswerNext();
            Assert.Equal(isFollowed, ExpectMsg<QueryAnswered>().IsFollowed);
        }
    }

    [Fact]
    public void A_query_that_waits_on_an_idle_chain_ends()
    {
        var actor = Start();
        actor.Tell(QueryAt(1), TestActor);
        _time.Advance(QueryScheduler.MaxWait);
        Clock.Advance(QueryScheduler.MaxWait);
        actor.Tell(ExpectMsg<AskQuery>(), TestActor);
        Assert.Equal(QueryOutcome.Behind, ExpectMsg<QueryAnswered>().Outcome);
    }

    [Fact]
    public void A_query_that_wants_a_state_of_a_distant_future_is_told_that_this_replica_is_behind()
    {
        var actor = Start();
        actor.Tell(QueryAt(long.MaxValue), TestActor);
        Assert.Equal(QueryOutcome.Behind, ExpectMsg<QueryAnswered>().Outcome);
    }

    [Fact]
    public void Blocks_do_not_wait_for_more_than_one_query_and_one_clients_queries_not_for_all_of_anothers()
    {
        var runs = 0;
        var queries = new QueryScheduler(new ReplicatedState(new Fragile(), TestValidators.Limits), Sys.Log, _counters, new ResultBacklog(), () =>
            runs++);
        for (var id = 1; id <= 100; id++)
            queries.Ask(new AskQuery("many", id, KeyValueCommand.Get("n"u8)), TestActor);
        queries.Ask(new AskQuery("one", 1, KeyValueCommand.Get("n"u8)), TestActor);

        // Queries are answered only in executor runs that the scheduler has requested, one query per run.
        ExpectNoMsg(TimeSpan.Zero);
        Assert.Equal(1, runs);
        queries.AnswerNext();
        queries.AnswerNext();
        Assert.Equal(3, runs);
        Assert.Equal("many", ExpectMsg<QueryAnswered>().Asker);
        Assert.Equal("one", ExpectMsg<QueryAnswered>().Asker);
        ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void Queries_wait_while_the_gateway_has_many_answers_to_send()
    {
        const long Many = 16 * 1024 * 1024;
        var (runs, backlog) = (0, new ResultBacklog());
        var queries = new QueryScheduler(new ReplicatedState(new Fragile(), TestValidators.Limits), Sys.Log, _counters, backlog, () => runs++);
        backlog.Add(ActorRefs.Nobody, Many);
        queries.Ask(new AskQuery(this, 1, KeyValueCommand.Get("n"u8)), TestActor);
        Assert.Equal(0, runs);

        backlog.Acknowledge(Many);
        queries.ScheduleNext();
        Assert.Equal(1, runs);
    }

    [Fact]
    public void Execution_pauses_until_the_gateway_has_acknowledged_long_results()
    {
        var received = new List<object>();
        var setup = Setup(new ReplicatedState(new Fragile(), TestValidators.Limits)) with { Gateway = Recorder(received.Add) };
        var actor = ActorOfAsTestActorRef<ExecutorActor>(ExecutorActor.Props(setup));
        var blocks = BlocksWithLongResults();

        actor.Tell(new Effect.Commit([.. blocks]));
        Assert.InRange(setup.State.Height.Number, 1, blocks.Count - 1);

        foreach (var request in received.OfType<AcknowledgeResults>().ToList())
            actor.Tell(new ResultsAcknowledged(request.Bytes));
        Assert.Equal(blocks.Count, setup.State.Height.Number);
    }

    [Fact]
    public void Digests_take_a_quarter_of_the_time_at_most_however_many_ask()
    {
        var time = new ManualTime();
        var state = new ReplicatedState(new Fragile { OnDigest = () => time.Advance(Ms(100)) }, TestValidators.Limits);
        var actor = ActorOfAsTestActorRef<ExecutorActor>(ExecutorActor.Props(Setup(state) with { Time = time }));
        actor.Tell(new StatusInquiry(this, 0, WithDigest: true), TestActor);
        var before = ExpectMsg<StatusInquiry>().Digest;
        actor.Tell(new Effect.Commit([_blocks[0]]));
        ExpectMsg<BatchesExecuted>();

        for (var id = 1; id <= 3; id++)
            actor.Tell(new StatusInquiry(this, id, WithDigest: true), TestActor);
        Clock.Advance(Ms(299));
        ExpectNoMsg(TimeSpan.Zero);
        var passes = time.GetTimestamp();
        Clock.Advance(Ms(1));

        Assert.Equal([1L, 2L, 3L], ReceiveN(3).Cast<StatusInquiry>().Select(answer => answer.Id));
        Assert.Equal(Ms(100), time.GetElapsedTime(passes));
        actor.Tell(new StatusInquiry(this, 4, WithDigest: false), TestActor);
        Assert.Null(ExpectMsg<StatusInquiry>().Digest);
        Assert.NotNull(before);
    }

    /// <summary>Six blocks, of which all but the first return 6 MB.</summary>
    private static IReadOnlyList<Block> BlocksWithLongResults()
    {
        var reads = Enumerable.Repeat(KeyValueCommand.Get("a"u8), 100).ToArray();
        return TestValidators.Four.Blocks(
            6, height => [TestValidators.Batch((ulong)height, 1, height == 1 ? [KeyValueCommand.Put("a"u8, new byte[60_000])] : reads)]);
    }

    private IActorRef Start(Fragile? machine = null) =>
        ActorOfAsTestActorRef<ExecutorActor>(ExecutorActor.Props(Setup(new ReplicatedState(machine ?? new Fragile(), TestValidators.Limits))));

    private ExecutorSetup Setup(ReplicatedState state)
    {
        var genesis = TestValidators.Four.Genesis;
        return Setups.Executor(genesis, state, new MemoryStore(genesis.ChainId)) with { Gateway = TestActor, Counters = _counters, Time = _time };
    }

    private AskQuery QueryAt(long height)
    {
        var unlimited = new SharedCredit(int.MaxValue);
        var reading = new ReadingCredit(() => 100, () => 1, 100, () => 0, unlimited, IPAddress.Loopback);
        reading.TakeQuery();
        return new AskQuery(this, 1, KeyValueCommand.Get("n"u8))
        {
            AtLeast = new Height(height),
            Waiting = new WaitingQueries(reading, unlimited, IPAddress.Loopback),
        };
    }

    /// <summary>A key-value store that throws on a query that is not a valid command.</summary>
    internal sealed class Fragile : IStateMachine
    {
        private readonly KeyValueStore _store = new();

        public int BufferBytes { get; private set; }

        public Action OnDigest { get; init; } = () => { };

        public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result) => _store.Apply(command, result);

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result)
        {
            if (query.SequenceEqual(Bad))
                throw new InvalidOperationException("no such query");
            if (query.SequenceEqual(Huge))
            {
                result.GetSpan(HugeBytes);
                result.Write(new byte[int.MaxValue]);
            }

            BufferBytes = result.GetSpan().Length;
            _store.Query(query, result);
        }

        public void Snapshot(IBufferWriter<byte> destination) => _store.Snapshot(destination);

        public void Restore(ReadOnlySpan<byte> snapshot) => _store.Restore(snapshot);

        public Digest Digest()
        {
            OnDigest();
            return _store.Digest();
        }
    }
}
