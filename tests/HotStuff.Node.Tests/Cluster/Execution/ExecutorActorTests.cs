using System.Buffers;
using Akka.Actor;
using Akka.TestKit;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

/// <summary>Execution of committed blocks, with a client that increments one key.</summary>
public sealed class ExecutorActorTests : ActorTests
{
    private readonly MemoryStore _store = new(TestValidators.Four.Genesis.ChainId);
    private readonly TestProbe _snapshots;
    private ProtocolLimits _limits = TestValidators.Limits;
    private bool _hasPeers;
    private bool _storeKeepsBlocks;
    private readonly IReadOnlyList<Block> _blocks = TestValidators.Four.Blocks(6, height => [Counting.Batch(7, height)]);

    public ExecutorActorTests() => _snapshots = CreateTestProbe();

    [Fact]
    public void A_snapshot_is_written_while_blocks_are_executed_and_is_abandoned_for_one_of_higher_rank()
    {
        _limits = TestValidators.Limits with { SnapshotBlocks = 16 };
        // Ranks come from the blocks' digests. The first snapshot must not have the highest.
        var blocks = Enumerable.Range(1, 100)
            .Select(client => TestValidators.Four.Blocks(16 * 40, height => [Counting.Batch((ulong)client, height)]))
            .First(chain => SnapshotRank.Of(chain[15].Id) == 0);
        var actor = Start();
        var (ended, leftOut) = (0, 0);
        Block? inFlight = null;
        foreach (var due in blocks.Chunk(16))
        {
            foreach (var block in due)
                actor.Tell(new Effect.Commit([block]));
            ReceiveN(due.Length);
            if (inFlight is not null && SnapshotRank.Of(due[^1].Id) <= SnapshotRank.Of(inFlight.Id))
            {
                _snapshots.ExpectNoMsg(TimeSpan.Zero);
                leftOut++;
                continue;
            }

            ended += inFlight is null ? 0 : 1;
            inFlight = due[^1];
            Assert.Equal(inFlight, _snapshots.ExpectMsg<SnapshotActor.Piece>().Block);
            Assert.Equal(inFlight, _snapshots.ExpectMsg<SnapshotActor.Piece>().Block);
            if (ended == 0 || leftOut == 0)
                continue;
            _snapshots.Reply(new SnapshotActor.PieceTaken(inFlight.Id, IsOver: true));
            inFlight = null;
        }

        Assert.True(ended > 0 && leftOut > 0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_lagging_executor_executes_every_block_once_and_reads_them_again_only_from_a_store_that_keeps_them(bool keepsBlocks)
    {
        _storeKeepsBlocks = keepsBlocks;
        var blocks = TestValidators.Four.Blocks(200, height => [Counting.Batch(7, height)]);
        var actor = Start();
        _store.Commit(blocks);
        if (!keepsBlocks)
            _store.Prune(new Height(150));

        actor.Tell(new Effect.Commit([.. blocks]));

        // Blocks from the store come four at a time.
        var sums = ReceiveN(keepsBlocks ? 50 : 1).SelectMany(executed => Sums((BatchesExecuted)executed));
        Assert.Equal(Enumerable.Range(1, 200).Select(sum => (long)sum), sums);
    }

    [Fact]
    public void A_start_restores_the_newest_complete_snapshot_and_executes_only_later_blocks()
    {
        var snapshot = SnapshotAt(3);
        _store.Commit([.. _blocks.Take(5)]);
        _store.Snapshots.Write(snapshot.Manifest, new ReadOnlySequence<byte>(snapshot.Contents));
        _store.Prune(new Height(4));
        var actor = Start();
        actor.Tell(new Effect.Commit([_blocks[5]]));
        Assert.Equal([6], Sums(ExpectMsg<BatchesExecuted>()));
    }

    [Fact]
    public void A_restart_from_a_checkpoint_restores_its_snapshot_before_later_blocks_are_executed()
    {
        var snapshot = SnapshotAt(4);
        var actor = Start();
        actor.Tell(new Effect.Commit([_blocks[0]]));
        Assert.Equal([1], Sums(ExpectMsg<BatchesExecuted>()));
        _store.Snapshots.Write(snapshot.Manifest, new ReadOnlySequence<byte>(snapshot.Contents));
        actor.Tell(new Effect.Restart(_blocks[3]));
        actor.Tell(new Effect.Commit([_blocks[4]]));
        Assert.Equal([5], Sums(ExpectMsg<BatchesExecuted>()));
    }

    [Fact]
    public void An_executor_without_state_fetches_a_snapshot_and_continues_with_the_stored_blocks()
    {
        var sync = CreateTestProbe();
        _hasPeers = true;
        _store.Commit([.. _blocks.Take(4)]);
        _store.Prune(new Height(3));
        var actor = Start();
        actor.Tell(new ExecutorActor.SyncReady(sync));
        sync.ExpectMsg<SyncActor.FetchState>();
        // Consensus does not wait for the executor.
        _store.Commit([_blocks[4]]);
        actor.Tell(new Effect.Commit([_blocks[4]]));
        Clock.Advance(StateRecovery.Repetition);
        sync.ExpectMsg<SyncActor.FetchState>();

        var snapshot = SnapshotAt(3);
        _store.Snapshots.Write(snapshot.Manifest, new ReadOnlySequence<byte>(snapshot.Contents));
        actor.Tell(new ReplicaEvent.CheckpointFetched(MessageVerifier.VerifyChain(_blocks[2].Id, [_blocks[2]])!.Value[0]));
        // The first block was executed from the store already.
        actor.Tell(new Effect.Commit([_blocks[4], _blocks[5]]));
        Assert.Equal([6], Sums(ExpectMsg<BatchesExecuted>()));
        Clock.Advance(StateRecovery.Repetition);
        sync.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void An_executor_without_state_takes_no_lost_snapshot_at_a_height_that_the_salvage_has_reused()
    {
        var sync = CreateTestProbe();
        _hasPeers = true;
        _store.Commit([.. _blocks.Take(4)]);
        _store.Prune(new Height(3));
        var actor = Start();
        actor.Tell(new ExecutorActor.SyncReady(sync));
        sync.ExpectMsg<SyncActor.FetchState>();

        var lost = TestValidators.Four.Blocks(4, height => [Counting.Batch(8, height)]);
        var snapshot = SnapshotAfter(lost);
        _store.Snapshots.Write(snapshot.Manifest, new ReadOnlySequence<byte>(snapshot.Contents));
        actor.Tell(new ReplicaEvent.CheckpointFetched(MessageVerifier.VerifyChain(lost[^1].Id, [lost[^1]])!.Value[0]));

        sync.ExpectMsg(new Sync.SyncInput.SnapshotRejected(lost[^1].Id));
        sync.ExpectMsg<SyncActor.FetchState>();
    }

    [Fact]
    public void An_executor_without_snapshot_blocks_or_peers_stops()
    {
        _store.Commit([.. _blocks.Take(5)]);
        _store.Prune(new Height(4));
        Watch(Sys.ActorOf(Props()));
        ExpectMsg<Terminated>();
    }

    [Fact]
    public void Committed_blocks_are_executed_and_their_results_told_to_the_gateway()
    {
        var actor = Start();
        actor.Tell(new Effect.Commit([_blocks[0], _blocks[1]]));
        Assert.Equal([1, 2], Sums(ExpectMsg<BatchesExecuted>()));
        actor.Tell(new Effect.Commit([_blocks[2]]));
        Assert.Equal([3], Sums(ExpectMsg<BatchesExecuted>()));
    }

    [Fact]
    public void Stored_blocks_are_executed_again_at_startup_without_sending_results()
    {
        _store.Commit([.. _blocks.Take(4)]);
        var actor = Start();
        ExpectNoMsg(TimeSpan.Zero);
        actor.Tell(new Effect.Commit([_blocks[4]]));
        Assert.Equal([5], Sums(ExpectMsg<BatchesExecuted>()));
    }

    [Fact]
    public void Blocks_that_commit_while_it_starts_are_executed_once()
    {
        _store.Commit([.. _blocks.Take(2)]);
        var props = Props();
        _store.Commit([_blocks[2], _blocks[3]]);
        var actor = ActorOfAsTestActorRef<ExecutorActor>(props);
        actor.Tell(new Effect.Commit([_blocks[2], _blocks[3]]));
        Assert.Equal([3, 4], Sums(ExpectMsg<BatchesExecuted>()));
    }

    [Fact]
    public void A_lookup_returns_the_results_of_a_batch_or_says_that_it_was_not_executed()
    {
        var actor = Start();
        actor.Tell(new Effect.Commit([_blocks[0], _blocks[1]]));
        ExpectMsg<BatchesExecuted>();

        actor.Tell(new LookUpResults(_blocks[1].Batches[0]), TestActor);
        Assert.Equal([2], Sums(ExpectMsg<BatchesExecuted>()));

        var fresh = Counting.Batch(7, 2, 2);
        actor.Tell(new LookUpResults(fresh), TestActor);
        Assert.Equal(fresh.Key, ExpectMsg<NotExecuted>().Batch);
    }

    [Fact]
    public void A_flood_of_lookups_does_not_delay_the_lookup_of_another_client()
    {
        var scheduler = new QueryScheduler(
            new ReplicatedState(new KeyValueStore(), TestValidators.Limits), Sys.Log, new NodeCounters(), new ResultBacklog(), () => { });
        for (var i = 0; i < 100; i++)
            scheduler.LookUp(Counting.Batch(7, 1), TestActor);
        scheduler.LookUp(Counting.Batch(8, 1), TestActor);

        scheduler.AnswerNext();
        scheduler.AnswerNext();

        Assert.Equal([TestValidators.IdOf(7), TestValidators.IdOf(8)], ReceiveN(2).Cast<NotExecuted>().Select(answer => answer.Batch.Client));
    }

    [Fact]
    public void A_result_is_settled_from_its_own_view_unless_its_commit_has_skipped_a_view_in_which_a_fork_may_be_certified()
    {
        var (actor, blocks) = (Start(), new List<Block>());
        foreach (var (index, view) in new long[] { 1, 2, 3, 6, 7 }.Index())
        {
            // An odd expiry asks for receipts.
            var batch = CommandBatch.Create(TestValidators.Four.Genesis.ChainId, TestValidators.Session(7), index + 1, new Height(20_063), [new byte[1]]);
            var justify = blocks is [.., var parent] ? TestValidators.Four.Certify(parent) : Block.GenesisCertificate(TestValidators.Four.Genesis.ChainId);
            blocks.Add(TestValidators.Four.CreateBlock(view, index + 1, justify, [batch]));
        }

        Assert.Equal([1, 2], SettledAfter(new Effect.Commit([.. blocks[..2]])));
        Assert.Equal([6, 6, 7], SettledAfter(new Effect.Commit([.. blocks[2..]])));
        Assert.Equal([7], SettledAfter(new LookUpResults(blocks[2].Batches[0])));

        long[] SettledAfter(object message)
        {
            actor.Tell(message, TestActor);
            return [.. ExpectMsg<BatchesExecuted>().Results.Select(results => results.Settled.Number)];
        }
    }

    [Fact]
    public void The_executor_reports_the_highest_executed_sequence_number_of_a_client()
    {
        var actor = Start();
        actor.Tell(new Effect.Commit([_blocks[0], _blocks[1]]));
        ExpectMsg<BatchesExecuted>();
        actor.Tell(new AskHighestSequence(TestValidators.IdOf(7)), TestActor);
        Assert.Equal(2, ExpectMsg<HighestSequence>().Sequence);
        actor.Tell(new AskHighestSequence(TestValidators.IdOf(8)), TestActor);
        Assert.Equal(0, ExpectMsg<HighestSequence>().Sequence);
    }

    [Fact]
    public void A_query_is_answered_from_the_state_as_it_is()
    {
        var actor = Start();
        var get = KeyValueCommand.Get("n"u8);
        actor.Tell(new AskQuery(this, 3, get), TestActor);
        var before = ExpectMsg<QueryAnswered>();
        actor.Tell(new Effect.Commit([_blocks[0]]));
        ExpectMsg<BatchesExecuted>();
        actor.Tell(new AskQuery(this, 4, get), TestActor);
        var after = ExpectMsg<QueryAnswered>();
        Assert.Equal((this, 3, Height.Genesis), (before.Asker, before.Id, before.Height));
        Assert.Equal((this, 4, new Height(1)), (after.Asker, after.Id, after.Height));
        Assert.False(before.Result.Span.SequenceEqual(after.Result.Span));
    }

    [Fact]
    public void The_status_tells_height_counts_and_when_wanted_the_digest()
    {
        var actor = Start();
        actor.Tell(new Effect.Commit([.. _blocks.Take(3)]));
        ExpectMsg<BatchesExecuted>();
        actor.Tell(new StatusInquiry(this, 1, WithDigest: false), TestActor);
        var status = ExpectMsg<StatusInquiry>();
        Assert.Equal((new Height(3), 3L, 0L, null), (status.Executed, status.CommandsExecuted, status.DuplicatesSuppressed, status.Digest));

        actor.Tell(new StatusInquiry(this, 1, WithDigest: true), TestActor);
        var state = new ReplicatedState(new KeyValueStore(), TestValidators.Limits);
        foreach (var block in _blocks.Take(3))
            state.Execute(block);
        Assert.Equal(state.Digest(), ExpectMsg<StatusInquiry>().Digest);
    }

    private (SnapshotManifest Manifest, byte[] Contents) SnapshotAt(int height) => SnapshotAfter([.. _blocks.Take(height)]);

    private static (SnapshotManifest Manifest, byte[] Contents) SnapshotAfter(IReadOnlyList<Block> blocks)
    {
        var state = new ReplicatedState(new KeyValueStore(), TestValidators.Limits);
        foreach (var block in blocks)
            state.Execute(block);
        var buffer = new SegmentedBuffer();
        state.Snapshot(buffer);
        return (SnapshotManifest.Of(blocks[^1], buffer.Written, TestValidators.Limits.SnapshotChunkBytes), buffer.Written.ToArray());
    }

    private IActorRef Start() => ActorOfAsTestActorRef<ExecutorActor>(Props());

    private Props Props() => ExecutorActor.Props(Setups.Executor(TestValidators.Four.Genesis, new ReplicatedState(new KeyValueStore(), _limits), _store) with
    {
        Gateway = TestActor,
        Snapshots = _snapshots,
        HasPeers = _hasPeers,
        StoreKeepsBlocks = _storeKeepsBlocks,
    });

    /// <summary>The sums that the commands returned, each equal to its sequence number when every command ran once and in order.</summary>
    private static IReadOnlyList<long> Sums(BatchesExecuted executed) => Counting.Sums(executed.Results);
}
