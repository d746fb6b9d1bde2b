using HotStuff.Consensus;
using static HotStuff.StateMachine.CommandStatus;

namespace HotStuff.StateMachine.Tests;

public sealed class ClientTableTests
{
    private readonly CountingMachine _machine = new();
    private Formats _formats = Formats.Default;
    private ClientTable _table = TableOf(Formats.Default);

    private static ClientTable TableOf(Formats formats) => new(formats.Limits with { ClientWindow = 4, MaxSessions = 3 });

    private void Use(Formats formats) => (_formats, _table) = (formats, TableOf(formats));

    // A client's number is its birth height, so that an eviction does not expire later clients.
    private List<CommandStatus> Run(int client, long first, int count) => Make.Statuses(_table.Execute(
        _formats.CreateBatch(new ClientId((UInt128)client << 88), first, new ReadOnlyMemory<byte>[count]), _machine, new Height(1_000)));

    [Fact]
    public void A_batch_that_comes_again_is_answered_with_the_very_same_results()
    {
        var first = _table.Execute(Make.Batch(1, 1, 3), _machine);
        var again = _table.Execute(Make.Batch(1, 1, 3), _machine);
        Assert.Same(first, again);
        Assert.Equal(3, _machine.Applied.Count);
        Assert.Equal(3, _table.Counters.CommandsExecuted);
        Assert.Equal(3, _table.Counters.DuplicatesSuppressed);
    }

    [Fact]
    public void Overlapping_unsigned_batches_run_only_what_is_new_and_answer_the_rest_as_before()
    {
        Use(Formats.Unsigned);
        var before = Make.Hex(_table.Execute(_formats.Batch(1, 2, 1), _machine));
        var all = Make.Hex(_table.Execute(_formats.Batch(1, 1, 3), _machine));
        Assert.Equal(["1 Executed 0000000000000001", before[0], "3 Executed 0000000000000002"], all);
        Assert.Equal(all, Make.Hex(_table.Execute(_formats.Batch(1, 1, 3), _machine)));
        Assert.Equal(all[1..], Make.Hex(_table.Execute(_formats.Batch(1, 2, 2), _machine)));
        Assert.Equal(3, _machine.Applied.Count);
    }

    [Fact]
    public void The_window_starts_at_the_lowest_unexecuted_sequence_number()
    {
        Assert.Equal([Executed, OutsideWindow], Run(1, 4, 2));
        Assert.Equal([Executed], Run(1, 1, 1));
        Assert.Equal([Executed, OutsideWindow], Run(1, 5, 2));
        Assert.Equal([Executed, Executed], Run(1, 2, 2));
        Assert.Equal([OutsideWindow], Run(1, 10, 1));
        Assert.Equal([Executed], Run(1, 9, 1));
        Assert.Equal(3, _table.Counters.OutsideWindow);
        Assert.Equal(6, _machine.Applied.Count);
    }

    [Fact]
    public void The_window_moves_on_while_a_long_batch_runs() => Assert.All(Run(1, 1, 20), status => Assert.Equal(Executed, status));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_result_is_evicted_once_it_is_a_window_behind_the_highest_executed_command(bool isSigned)
    {
        Use(Formats.Of(isSigned));
        Run(1, 1, 5);
        Assert.Equal([ResultForgotten, Executed, Executed, Executed, Executed], Run(1, 1, 5));
        Run(1, 7, 1);
        Assert.Equal([ResultForgotten, ResultForgotten, ResultForgotten, isSigned ? NumberTaken : Executed], Run(1, 1, 4));
        Assert.Equal(6, _machine.Applied.Count);
    }

    [Fact]
    public void A_new_client_too_far_ahead_opens_no_session()
    {
        Assert.Equal([OutsideWindow, OutsideWindow], Run(1, 5, 2));
        Assert.Equal(0, _table.Sessions);
        Assert.Equal(2, _table.Counters.OutsideWindow);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_least_recently_active_session_is_evicted(bool isSigned)
    {
        Use(Formats.Of(isSigned));
        Run(1, 1, 1);
        Run(2, 1, 1);
        Run(3, 1, 1);
        Run(1, 1, 1); // a duplicate is activity too
        Run(4, 1, 1);
        Assert.Equal(3, _table.Sessions);
        Assert.Equal(1, _table.Counters.SessionsEvicted);

        var runs = _machine.Applied.Count;
        Run(1, 1, 1);
        Run(3, 1, 1);
        Run(4, 1, 1);
        Assert.Equal(runs, _machine.Applied.Count);
        // An evicted unsigned session looks new.
        Assert.Equal([isSigned ? SessionExpired : Executed], Run(2, 1, 1));
        Assert.Equal(isSigned ? runs : runs + 1, _machine.Applied.Count);
    }

    [Fact]
    public void An_evicted_session_leaves_no_results_behind()
    {
        for (var client = 1; client <= 100; client++)
            Run(client, 1, 2);
        var sizeOfThree = _table.KeptBytes;
        Run(101, 1, 2);
        Assert.Equal(sizeOfThree, _table.KeptBytes);
    }

    [Fact]
    public void Results_together_stay_within_their_bound_and_the_oldest_go_first()
    {
        var table = new ClientTable(Formats.Default.Limits with { MaxBlockBytes = 1024, MaxCommandBytes = 64 });
        for (var client = 1; client <= 500; client++)
        {
            table.Execute(Make.Batch(client, 1, 1, _ => [200]), _machine);
            Assert.InRange(table.KeptBytes, 1, table.MaxKeptBytes);
        }

        Assert.Equal([ResultForgotten], Make.Statuses(table.Execute(Make.Batch(1, 1, 1), _machine)));
        Assert.Equal([Executed], Make.Statuses(table.Execute(Make.Batch(500, 1, 1), _machine)));
        Assert.Equal(500, _machine.Applied.Count);
    }

    [Fact]
    public void A_snapshot_that_has_begun_keeps_results_that_the_table_forgets_meanwhile()
    {
        var table = new ClientTable(Formats.Default.Limits with { ClientWindow = 4 });
        var (atOnce, inPieces) = (new System.Buffers.ArrayBufferWriter<byte>(), new System.Buffers.ArrayBufferWriter<byte>());
        for (var first = 1; first <= 3; first++)
            table.Execute(Make.Batch(1, first, 1), _machine);
        table.Snapshot(atOnce);

        using var snapshot = table.BeginSnapshot();
        for (var first = 4; snapshot.WriteNext(inPieces, 1); first++)
            table.Execute(Make.Batch(1, first, 1), _machine);

        Assert.Equal(atOnce.WrittenSpan, inPieces.WrittenSpan);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Results_that_are_larger_than_a_block_are_all_answered_and_in_part_remembered(bool isSigned)
    {
        var formats = Formats.Of(isSigned);
        var table = new ClientTable(formats.Limits with { MaxBlockBytes = 1024, MaxCommandBytes = 64 });
        var batch = formats.Batch(1, 1, 10, sequence => [(byte)(sequence == 6 ? 0 : 250)]);
        var results = table.Execute(batch, _machine);
        Assert.Equal(10, _machine.Applied.Count);
        Assert.All(Make.List(results), result => Assert.Equal(CountingMachine.ResultOf(result.Sequence - 1, [(byte)(result.Sequence == 6 ? 0 : 250)]), result.Result.ToArray()));

        var again = table.Execute(batch, _machine);
        Assert.Equal([Executed, Executed, Executed, ResultForgotten, ResultForgotten, Executed], Make.Statuses(again)[..6]);
        Assert.InRange(again.Encoded.Length, 1, 1024 + (2 * 10));
        List<CommandStatus> part = isSigned ? [NumberTaken, NumberTaken, NumberTaken] : [ResultForgotten, ResultForgotten, Executed];
        Assert.Equal(part, Make.Statuses(table.Execute(formats.Batch(1, 4, 3), _machine)));
        Assert.Equal(10, _machine.Applied.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Results_of_every_length_round_trip(bool isSigned)
    {
        var formats = Formats.Of(isSigned);
        var table = new ClientTable(formats.Limits);
        byte[][] commands = [.. Enumerable.Range(0, 256).Select(i => new[] { (byte)i })];
        string[] expected =
            [.. commands.Select((command, i) => $"{i + 1} Executed {Convert.ToHexString(CountingMachine.ResultOf(i, command))}")];
        var results = table.Execute(formats.Batch(1, 1, commands), _machine);
        Assert.Equal(expected, Make.Hex(results));
        Assert.Equal(expected, Make.Hex(BatchResults.TryRead(results.Client, 1, 256, results.Encoded)!));
        var part = isSigned ? Enumerable.Range(101, 101).Select(i => $"{i} NumberTaken ") : expected[100..201];
        Assert.Equal(part, Make.Hex(table.Execute(formats.Batch(1, 101, 101), _machine)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Commands_sent_in_reverse_order_all_run(bool isSigned)
    {
        var formats = Formats.Of(isSigned);
        var table = new ClientTable(formats.Limits with { ClientWindow = 1000 });
        for (var sequence = 1000; sequence >= 1; sequence--)
            table.Execute(formats.Batch(1, sequence, 1), _machine);
        Assert.Equal(1000, _machine.Applied.Count);

        var all = Make.Hex(table.Execute(formats.Batch(1, 1, 1000), _machine));
        Assert.Equal(Enumerable.Range(1, 1000).Select(i => isSigned ? $"{i} NumberTaken " : $"{i} Executed {1000 - i:X16}"), all);
        Assert.Equal(1000, _machine.Applied.Count);
    }

    [Fact]
    public void A_client_whose_first_command_comes_last_loses_nothing()
    {
        var table = new ClientTable(Formats.Default.Limits with { ClientWindow = 1000 });
        for (var sequence = 2; sequence <= 1000; sequence++)
            table.Execute(Make.Batch(1, sequence, 1), _machine);
        for (var sequence = 2; sequence <= 1000; sequence++)
            table.Execute(Make.Batch(1, sequence, 1), _machine);
        Assert.Equal(999, _machine.Applied.Count);

        Assert.Equal([Executed], Make.Statuses(table.Execute(Make.Batch(1, 1, 1), _machine)));
        Assert.Equal([Executed, OutsideWindow], Make.Statuses(table.Execute(Make.Batch(1, 2000, 2), _machine)));
    }
}
