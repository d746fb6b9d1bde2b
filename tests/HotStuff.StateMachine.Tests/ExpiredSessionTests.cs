using HotStuff.Consensus;
using static HotStuff.StateMachine.CommandStatus;

namespace HotStuff.StateMachine.Tests;

/// <summary>Where clients sign their commands, a session is either remembered or rejected, and never treated as new again.</summary>
public sealed class ExpiredSessionTests
{
    private static readonly ProtocolLimits Limits = new() { ClientWindow = 4, MaxSessions = 3, SignedCommands = true };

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
    public void What_was_forgotten_stays_so_after_a_snapshot()
    {
        for (var client = 1; client <= 4; client++)
            Run(Client(client, birth: 5), 1, height: 10);
        var reader = new CanonicalReader(Make.Snapshot(_table.Snapshot));
        var restored = ClientTable.TryRead(ref reader, Limits, new ClientTableCounters())!;

        Assert.True(reader.AtEnd);
        Assert.Equal(Make.Snapshot(_table.Snapshot), Make.Snapshot(restored.Snapshot));
        Assert.Equal([SessionExpired], Make.Statuses(restored.Execute(Segment(Client(1, birth: 5), 1, "a"), _machine, new Height(11))));
        Assert.Equal(new Execution(new Height(10), Segment(Client(4, birth: 5), 1, "a").BodyDigest), restored.Execute(Segment(Client(4, birth: 5), 1, "a"), _machine, new Height(11)).Execution);
    }

    [Fact]
    public void Results_say_what_ran_and_where_also_when_they_come_again()
    {
        var segment = Segment(Client(1), 1, "a", "b");
        var expected = new Execution(new Height(7), segment.BodyDigest);

        Assert.Equal(expected, _table.Execute(segment, _machine, new Height(7)).Execution);
        Assert.Equal(expected, _table.Execute(segment, _machine, new Height(9)).Execution);
        Assert.Equal(expected, _table.Find(segment)!.Execution);
    }

    [Fact]
    public void Results_that_are_forgotten_do_not_say_what_ran()
    {
        _table.Execute(Segment(Client(1), 1, "a"), _machine, new Height(7));
        for (var sequence = 2; sequence <= 6; sequence++)
            _table.Execute(Segment(Client(1), sequence, "a"), _machine, new Height(8));

        var other = _table.Execute(Segment(Client(1), 1, "x"), _machine, new Height(9));
        Assert.Equal([ResultForgotten], Make.Statuses(other));
        Assert.Equal(default(Execution), other.Execution);
        Assert.Equal(default(Execution), _table.Find(Segment(Client(1), 1, "x"))!.Execution);
    }

    [Fact]
    public void Other_commands_under_the_same_numbers_do_not_run_and_do_not_pass_for_those_that_did()
    {
        var first = _table.Execute(Segment(Client(1), 1, "a", "b"), _machine, new Height(7));

        Assert.Equal(first.Execution, _table.Execute(Segment(Client(1), 1, "a", "x"), _machine, new Height(8)).Execution);
        Assert.Equal([NumberTaken, Executed], Make.Statuses(_table.Execute(Segment(Client(1), 2, "x", "y"), _machine, new Height(9))));
        Assert.Equal(3, _machine.Applied.Count);
    }

    [Fact]
    public void A_table_of_a_chain_whose_clients_do_not_sign_is_written_as_ever()
    {
        var table = new ClientTable(new ProtocolLimits());
        table.Execute(Make.Segment(1, 1, 1), _machine);

        Assert.Equal(
            "01" + "00000001" + "00000001" + "00000000000000000000000000000001" + "0000000000000001" + "0000000000000001"
            + "00000000000000000000000000000001" + "0000000000000001" + "00000001" + "0000000A" + "0008" + "0000000000000000",
            Convert.ToHexString(Make.Snapshot(table.Snapshot)));
    }

    private static ClientId Client(int number, long birth = 0) => new(((UInt128)birth << 88) | (UInt128)number);

    private static CommandSegment Segment(ClientId client, long first, params string[] commands) =>
        CommandSegment.Create(Make.Chain, new Session(client), first, new Height(100), [.. commands.Select(command => (ReadOnlyMemory<byte>)System.Text.Encoding.ASCII.GetBytes(command))]);

    private List<CommandStatus> Run(ClientId client, long first, long height) =>
        Make.Statuses(_table.Execute(Segment(client, first, "a"), _machine, new Height(height)));

    /// <summary>Execution does not check signatures: the voters have done so.</summary>
    private sealed class Session(ClientId client) : IClientSigner
    {
        public ClientId Client => client;

        public ReadOnlyMemory<byte> PublicKey => new byte[SegmentProof.KeySize];

        public Signature Sign(ReadOnlySpan<byte> statement) => new(new byte[SegmentProof.SignatureSize]);
    }
}
