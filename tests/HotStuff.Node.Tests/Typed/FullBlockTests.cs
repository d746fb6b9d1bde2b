using HotStuff.Consensus;

namespace HotStuff.Typed.Tests;

/// <summary>A block of <see cref="Rents"/> is full after about 30 rows of 1,000 letters.</summary>
[Trait("Run", "long")]
public sealed class FullBlockTests
{
    private static readonly ClientGrant Alpha = Machines.Grant("api", authority: 1);
    private static readonly ClientGrant Beta = Machines.Grant("api", authority: 2);
    private static readonly byte[] Wait = [(byte)AnswerKind.Migrating];

    private readonly Rents _rents = new();
    private readonly Blocks _chain;

    public FullBlockTests() =>
        _chain = new(_rents) { Owners = new(new ClientAuthorities([Alpha.Owner, Beta.Owner]), OwnerList.Empty) };

    private int Rows => TableCopy.RowsOf(_rents).Count;

    [Fact]
    public void Commands_beyond_the_limit_of_a_block_run_once_in_later_blocks()
    {
        var waiting = Enumerable.Range(0, 100).Select(number => _chain.Command(new Charge(number))).ToList();
        var first = waiting[0];
        var perBlock = new List<int>();

        for (; waiting.Count > 0 && perBlock.Count < 10; _chain.Next())
        {
            perBlock.Add(waiting.RemoveAll(command => !_chain.Run(command).SequenceEqual(Wait)));
            Assert.Equal("1", Blocks.TextOf(_chain.Run(first)));
        }

        Assert.Equal([29, 29, 29, 13], perBlock);
        Assert.Equal(100, Rows);
    }

    [Fact]
    public void Large_responses_fill_a_block_although_their_commands_write_nothing()
    {
        var responses = Enumerable.Range(0, 5).Select(_ => _chain.Send(new Echo(20_000))).ToList();

        Assert.Equal([false, false, false, false, true], responses.Select(response => response.SequenceEqual(Wait)));
    }

    [Fact]
    public void A_member_that_fills_a_block_leaves_the_others_their_share()
    {
        var next = 0;
        int Admitted(ClientGrant grant) => Enumerable.Range(0, 100).Count(_ => !_chain.Send(new Charge(next++), grant).SequenceEqual(Wait));

        Assert.Equal((42, 14), (Admitted(Alpha), Admitted(Beta)));
        _chain.Next();
        Assert.Equal((42, 14), (Admitted(Beta), Admitted(Alpha)));
    }

    [Fact]
    public void Timers_that_are_due_together_take_several_blocks_and_all_requests_wait_for_them()
    {
        _chain.Send(new Plan(Count: 100, AfterMilliseconds: 1000));
        var (command, query) = (_chain.Command(new Charge(100)), Blocks.Query(new CountRows()));
        var rows = new List<int>();

        for (_chain.Next(1000); _chain.Run(command).SequenceEqual(Wait) && rows.Count < 10; _chain.Next())
        {
            Assert.Equal(Wait, _chain.Run(query));
            Assert.Equal(Wait, _chain.Ask(query));
            Assert.False(((ITimedMachine)_rents).TryRead(new() { Version = 1, TypedFormat = _chain.Format }, query, new System.Buffers.ArrayBufferWriter<byte>()));
            Assert.True(_rents.Due.NeedsTick(DateTimeOffset.FromUnixTimeMilliseconds(_chain.Time), version: 1));
            rows.Add(Rows);
        }

        Assert.Equal([26, 52, 78], rows);
        Assert.Equal("101", Blocks.TextOf(_chain.Run(command)));
    }

    [Fact]
    public void A_timer_that_becomes_due_during_a_backlog_runs_before_the_waiting_command()
    {
        _chain.Send(new Plan(Count: 60, AfterMilliseconds: 1000));
        _chain.Send(new Plan(Count: 1, AfterMilliseconds: 1002, First: 60));
        _chain.Send(new Plan(Count: 1, AfterMilliseconds: 999, First: 61, Repeats: 1));

        Assert.Equal("64", Blocks.TextOf(RetryInNextBlocks(new Charge(100))));
    }

    [Fact]
    public void Periodic_timers_that_never_catch_up_do_not_keep_commands_waiting_forever()
    {
        _chain.Send(new Plan(Count: 100, AfterMilliseconds: 1000, Repeats: 1000));

        Assert.All([-1, -2, -3], number => Assert.Equal(AnswerKind.Answer, (AnswerKind)RetryInNextBlocks(new Charge(number))[0]));
    }

    [Fact]
    public void A_replica_that_restores_a_snapshot_during_a_backlog_reaches_the_same_state()
    {
        var other = new Rents();
        var restored = new Blocks(other) { Owners = _chain.Owners };
        _chain.Send(new Plan(Count: 100, AfterMilliseconds: 1000, Repeats: 1));

        for (var block = 0; block < 10; block++)
        {
            ((IStateMachine)other).Restore(_rents.SnapshotOf());
            var command = _chain.Command(new Charge(-block));
            Assert.Equal(_chain.Next(1000).Run(command), restored.Next(1000).Run(command));
            Assert.Equal(_rents.SnapshotOf(), other.SnapshotOf());
        }

        Assert.DoesNotContain("t", _rents.OwnEntriesOf(), StringComparison.Ordinal);
    }

    private byte[] RetryInNextBlocks(object command)
    {
        var bytes = _chain.Command(command);
        _chain.Next(999);
        return Enumerable.Range(0, 10).Select(_ => _chain.Next().Run(bytes)).First(response => !response.SequenceEqual(Wait));
    }

    public sealed record Charge(int Number, int Repeats = 0) : ICommand<int>;

    public sealed record Plan(int Count, int AfterMilliseconds, int First = 0, int Repeats = 0) : ICommand;

    public sealed record Echo(int Length) : ICommand<string>;

    public sealed record CountRows : IQuery<int>;

    private sealed class Rents : TypedStateMachine
    {
        private readonly Table<(int Number, int Repeats), string> _rows = new("rows");

        internal override int StepBytes => 16 * 1024;

        public int Apply(Charge charge)
        {
            _rows[(charge.Number, charge.Repeats)] = new string('r', 1000);
            if (charge.Repeats > 0)
                Schedule(Now, charge with { Repeats = charge.Repeats - 1 });
            return _rows.Count;
        }

        public void Apply(Plan plan)
        {
            for (var number = plan.First; number < plan.First + plan.Count; number++)
                Schedule(Now.AddMilliseconds(plan.AfterMilliseconds), new Charge(number, plan.Repeats));
        }

        public string Apply(Echo echo) => new('e', echo.Length + _rows.Count);

        public int Query(CountRows count) => _rows.Count;
    }
}
