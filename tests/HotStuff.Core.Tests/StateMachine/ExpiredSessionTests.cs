using HotStuff.Consensus;
using static HotStuff.StateMachine.CommandStatus;

namespace HotStuff.StateMachine.Tests;

/// <summary>Where clients sign their commands, a session is either remembered or rejected, and never treated as new again.</summary>
public sealed class ExpiredSessionTests
{
    private static readonly ProtocolLimits Limits = Formats.Default.Limits with { ClientWindow = 4, MaxSessions = 3 };

    private readonly CountingMachine _machine = new();
    private readonly ClientTable _table = new(Limits);

    [Fact]
    public void A_forgotten_client_never_has_its_old_command_run_a_second_time()
    {
        Assert.Equal([Executed], Run(Client(1, birth: 5), 1, height: 10));
        for (var other = 2; other <= 4; other++)
            Assert.Equal([Executed], Run(Client(other, birth: 5), 1, height: 10));

        Assert.Equal([SessionExpired], Run(Client(1, birth: 5), 1, height: 11));
        Assert.Equal([SessionExpired], Run(Client(1, birth: 5), 2, height: 11));
        Assert.Equal(4, _machine.Applied.Count);
        Assert.Equal(2, _table.Counters.SessionExpired);
    }

    [Fact]
    public void Only_a_session_born_after_the_forgotten_ones_and_not_in_the_future_is_opened()
    {
        for (var client = 1; client <= 4; client++)
            Run(Client(client, birth: client), 1, height: 10);

        Assert.Equal([SessionExpired], Run(Client(5, birth: 0), 1, height: 10));
        Assert.Equal([SessionExpired], Run(Client(5, birth: 1), 1, height: 10));
        Assert.Equal([SessionExpired], Run(Client(5, birth: 11), 1, height: 10));
        Assert.Equal([Executed], Run(Client(5, birth: 2), 1, height: 10));
        Assert.Equal([Executed], Run(Client(6, birth: 11), 1, height: 11));
    }

    [Fact]
    public void Evicted_sessions_stay_expired_after_a_snapshot()
    {
        for (var client = 1; client <= 4; client++)
            Run(Client(client, birth: 5), 1, height: 10);
        var reader = new CanonicalReader(Make.Snapshot(_table.Snapshot));
        var restored = ClientTable.TryRead(ref reader, Limits, new ClientTableCounters())!;

        Assert.True(reader.AtEnd);
        Assert.Equal(Make.Snapshot(_table.Snapshot), Make.Snapshot(restored.Snapshot));
        Assert.Equal([SessionExpired], Make.Statuses(restored.Execute(Batch(Client(1, birth: 5), 1, "a"), _machine, new Height(11))));
        Assert.Equal(new Execution(new Height(10), Batch(Client(4, birth: 5), 1, "a").BodyDigest), restored.Execute(Batch(Client(4, birth: 5), 1, "a"), _machine, new Height(11)).Execution);
    }

    [Fact]
    public void Results_name_the_executed_commands_and_height_also_on_a_retry()
    {
        var batch = Batch(Client(1), 1, "a", "b");
        var expected = new Execution(new Height(7), batch.BodyDigest);

        Assert.Equal(expected, _table.Execute(batch, _machine, new Height(7)).Execution);
        Assert.Equal(expected, _table.Execute(batch, _machine, new Height(9)).Execution);
        Assert.Equal(expected, _table.Find(batch)!.Execution);
    }

    [Fact]
    public void Forgotten_results_do_not_name_the_executed_commands()
    {
        _table.Execute(Batch(Client(1), 1, "a"), _machine, new Height(7));
        for (var sequence = 2; sequence <= 6; sequence++)
            _table.Execute(Batch(Client(1), sequence, "a"), _machine, new Height(8));

        var other = _table.Execute(Batch(Client(1), 1, "x"), _machine, new Height(9));
        Assert.Equal([ResultForgotten], Make.Statuses(other));
        Assert.Equal(default(Execution), other.Execution);
        Assert.Equal(default(Execution), _table.Find(Batch(Client(1), 1, "x"))!.Execution);
    }

    [Fact]
    public void Different_commands_with_used_sequence_numbers_neither_run_nor_pass_for_the_executed_ones()
    {
        var first = _table.Execute(Batch(Client(1), 1, "a", "b"), _machine, new Height(7));

        Assert.Equal(first.Execution, _table.Execute(Batch(Client(1), 1, "a", "x"), _machine, new Height(8)).Execution);
        Assert.Equal([NumberTaken, Executed], Make.Statuses(_table.Execute(Batch(Client(1), 2, "x", "y"), _machine, new Height(9))));
        Assert.Equal(3, _machine.Applied.Count);
    }

    [Fact]
    public void A_table_of_a_chain_whose_clients_do_not_sign_has_a_stable_encoding()
    {
        var table = new ClientTable(Formats.Unsigned.Limits);
        table.Execute(Formats.Unsigned.Batch(1, 1, 1), _machine);

        Assert.Equal(
            "01" + "00000001" + "00000001" + "00000000000000000000000000000001" + "0000000000000001" + "0000000000000001"
            + "00000000000000000000000000000001" + "0000000000000001" + "00000001" + "0000000A" + "0008" + "0000000000000000",
            Convert.ToHexString(Make.Snapshot(table.Snapshot)));
    }

    private static ClientId Client(int number, long birth = 0) => new(((UInt128)birth << 88) | (UInt128)number);

    private static CommandBatch Batch(ClientId client, long first, params string[] commands) =>
        Formats.Default.CreateBatch(client, first, [.. commands.Select(command => (ReadOnlyMemory<byte>)System.Text.Encoding.ASCII.GetBytes(command))]);

    private List<CommandStatus> Run(ClientId client, long first, long height) =>
        Make.Statuses(_table.Execute(Batch(client, first, "a"), _machine, new Height(height)));
}
