using System.Runtime.CompilerServices;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>How much a member may have in consensus, and which of its sessions goes next.</summary>
public sealed class BatchQueueTests
{
    private static readonly Payer Hostile = new("hostile");
    private static readonly Payer Honest = new("honest");

    private readonly ManualTime _time = new();
    private readonly List<(CommandBatch Batch, bool IsRetry)> _ordered = [];
    private readonly Accounts _accounts;
    private readonly BatchQueue _queue;
    private ulong _sessions;
    private long _sequence;

    public BatchQueueTests()
    {
        _accounts = new Accounts(_time);
        _queue = new BatchQueue(_accounts, _time, arrived => _ordered.AddRange(arrived.Batches.Select(one => (one, arrived.IsRetry))))
        {
            Limits = ChainOptions.Default.Limits with { MaxBlockCommands = 8 },
        };
    }

    [Fact]
    public void Many_sessions_of_one_member_leave_room_for_another_member()
    {
        var room = new PendingLimit(maxCommands: 100, maxBytes: long.MaxValue / 4);
        while (room.TryTake(Hostile, BatchOf(Session(Hostile))))
            Assert.InRange(_sessions, 1ul, 200ul);

        Assert.All(Enumerable.Range(0, 50), _ => Assert.True(room.TryTake(Honest, BatchOf(Session(Honest)))));
    }

    [Fact]
    public void A_flood_has_six_blocks_in_consensus_while_another_member_is_active_and_more_afterwards()
    {
        var honest = Submit(Session(Honest));
        _time.Advance(TimeSpan.FromSeconds(1));
        var flood = Submit(Session(Hostile), batches: 200);
        Assert.InRange(_ordered.Count - 1, 6 * 8, (6 * 8) + 1);

        End(honest);
        _time.Advance(TimeSpan.FromSeconds(10));
        End(flood[..48]);
        Assert.Equal(201, _ordered.Count);
    }

    [Fact]
    public void A_flood_of_tiny_batches_behind_a_proxy_alternates_with_another_session()
    {
        var flood = Submit(Session(Honest), batches: 3_000);
        var honest = Submit(Session(Honest)).Single();
        Assert.Equal(1_024, _ordered.Count);

        End(flood[..2]);

        Assert.NotNull(honest.AdmittedAt);
    }

    [Fact]
    public void Expensive_commands_are_ordered_no_faster_than_they_are_executed()
    {
        var batches = Submit(Session(Honest, milliseconds: 100), batches: 10);
        Assert.Equal(3, _ordered.Count);

        End(batches[..1]);
        Assert.Equal([1L, 2L, 3L, 4L], _ordered.Select(one => one.Batch.FirstSequence));
    }

    [Fact]
    public void A_member_does_not_wait_for_the_expensive_commands_of_another()
    {
        for (var i = 0; i < 5; i++)
            Submit(Session(Hostile, milliseconds: 200), batches: 10);

        Assert.All(Submit(Session(Honest, milliseconds: 10), batches: 5), batch => Assert.NotNull(batch.AdmittedAt));
    }

    [Fact]
    public void A_cheap_session_does_not_wait_for_the_expensive_commands_of_its_own_member()
    {
        Submit(Session(Honest, milliseconds: 1000), batches: 10);

        Assert.All(Submit(Session(Honest), batches: 5), batch => Assert.NotNull(batch.AdmittedAt));
    }

    [Fact]
    public void The_sessions_of_a_member_share_its_execution_time_by_cost()
    {
        var expensive = Submit(Session(Honest, milliseconds: 200), batches: 20);
        var cheap = Submit(Session(Honest, milliseconds: 50), batches: 20);
        for (var i = 0; _ordered.Count < 20; i++)
            End(expensive.Concat(cheap).Where(batch => batch.Batch == _ordered[i].Batch));

        Assert.InRange(cheap.Count(batch => batch.AdmittedAt is not null), 14, 17);
    }

    [Fact]
    public void A_repeated_batch_is_ordered_again_only_if_it_was_already_admitted()
    {
        var batches = Submit(Session(Honest, milliseconds: 300), batches: 2);

        _queue.Add(batches[1]);
        _queue.Add(batches[0]);

        Assert.Equal([1L, 1L], _ordered.Select(one => one.Batch.FirstSequence));
    }

    [Fact]
    public void Retries_that_consensus_delays_do_not_block_a_first_submission()
    {
        var expensive = Session(Honest, milliseconds: 1000);
        Submit(expensive, batches: 2, isRetry: true);
        Submit(expensive);

        Assert.Equal([true, false], _ordered.Select(one => one.IsRetry));
    }

    [Fact]
    public void A_retry_that_this_gateway_takes_over_does_not_count_as_lost_while_it_waits()
    {
        var expensive = Session(Honest, milliseconds: 1000);
        var (first, retry) = (Submit(expensive), Submit(expensive, isRetry: true).Single());
        _queue.TakeOver(retry);
        _time.Advance(TimeSpan.FromSeconds(5));
        _queue.RemoveIfLost(retry);
        _ordered.Clear();

        End(first);

        Assert.Equal((retry.Batch, false), Assert.Single(_ordered));
    }

    [Fact]
    public void A_lost_batch_leaves_the_window_once_after_five_seconds_however_often_it_is_repeated()
    {
        var batches = Submit(Session(Honest, milliseconds: 300), batches: 3);
        for (var second = 0; second < 5; second++)
        {
            Assert.Null(batches[1].AdmittedAt);
            _queue.Add(batches[0]);
            _time.Advance(TimeSpan.FromSeconds(1));
            _queue.RemoveIfLost(batches[0]);
            _queue.AdmitWaiting();
        }

        End(batches[..1]);
        Assert.Equal([true, true, false], batches.Select(batch => batch.AdmittedAt is not null));
    }

    [Fact]
    [Trait("Run", "long")]
    public void Abandoned_batches_hold_no_memory_while_the_chain_is_stalled()
    {
        var expensive = Session(Hostile, milliseconds: 1000);
        var kept = Submit(expensive, batches: 20);

        var abandoned = Enumerable.Range(0, 10_000).Select(_ => SubmitAndAbandon(expensive)).ToList();

        GC.Collect();
        Assert.DoesNotContain(abandoned, one => one.Batch.IsAlive);
        Assert.InRange(abandoned.Count(one => one.Entry.IsAlive), 0, 1100);
        kept.ForEach(batch => End([batch]));
        Assert.Equal(kept.Select(batch => batch.Batch), _ordered.Select(one => one.Batch));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private (WeakReference Batch, WeakReference Entry) SubmitAndAbandon(GatewayClient session)
    {
        var batch = Submit(session).Single();
        BatchQueue.Remove(batch);
        return (new WeakReference(batch.Batch), new WeakReference(batch.Place!.Value.Entry));
    }

    private GatewayClient Session(Payer member, double milliseconds = 0)
    {
        var session = new GatewayClient(new ClientId(++_sessions));
        session.Measure(commands: 1000, seconds: milliseconds);
        _accounts.Sessions[session.Id] = new(member, Settled: 0);
        return session;
    }

    private CommandBatch BatchOf(GatewayClient session) => CommandBatch.Create(session.Id, ++_sequence, [new byte[1]]);

    private List<GatewayBatch> Submit(GatewayClient session, int batches = 1, bool isRetry = false)
    {
        var all = Enumerable.Range(0, batches)
            .Select(_ => new GatewayBatch(BatchOf(session), session, default, _time.GetTimestamp()) { IsRetry = isRetry }).ToList();
        all.ForEach(_queue.Add);
        return all;
    }

    private void End(IEnumerable<GatewayBatch> batches)
    {
        batches.ToList().ForEach(BatchQueue.Remove);
        _queue.AdmitWaiting();
    }
}
