using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine.Tests;

public sealed class CommandContextTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Each_command_gets_its_position_its_client_and_its_block_time(bool isSigned)
    {
        var formats = Formats.Of(isSigned);
        var machine = new Listener();
        var state = new ReplicatedState(machine, formats.Limits);
        var time = new DateTimeOffset(2030, 1, 2, 3, 4, 5, 678, TimeSpan.Zero);
        var certificate = Block.GenesisCertificate(Make.Chain);
        CommandBatch[] batches = [formats.Batch(1, 1, 2), formats.Batch(2, 1, 1)];

        state.Execute(formats.CreateBlock(
            Make.Chain, Epoch.Genesis, new View(1), new Height(1), new ReplicaId(0), certificate, batches, time: time));
        state.Execute(formats.Batch(1, 2, 2));

        DateTimeOffset? second = isSigned ? DateTimeOffset.UnixEpoch : null;
        Assert.Equal(
            [(1L, 0, Make.Client(1), time), (1L, 1, Make.Client(1), time), (1L, 2, Make.Client(2), time), (2L, 1, Make.Client(1), second)],
            machine.Told.Select(told => (told.Height.Number, told.Position, told.Client, told.Time)));
    }

    [Fact]
    public void Random_bytes_are_deterministic_and_differ_between_commands()
    {
        var context = new CommandContext { Block = new BlockId(Digest.Of("a"u8)), Position = 3 };
        Assert.Equal(Random(context), Random(context with { Client = Make.Client(4) }));
        Assert.Equal(Random(context)[..5], Random(context, 5));
        Assert.NotEqual(Random(context), Random(context with { Position = 4 }));
        Assert.NotEqual(Random(context), Random(context with { Block = new BlockId(Digest.Of("b"u8)) }));
        Assert.Equal(100, Random(context).Chunk(10).Sum(bytes => bytes.Distinct().Count() > 5 ? 10 : 0));
    }

    [Fact]
    public void A_state_machine_without_any_Apply_says_so()
    {
        var state = new ReplicatedState(new Deaf(), Formats.Default.Limits);

        Assert.Contains("Apply", Assert.Throws<NotSupportedException>(() => state.Execute(Make.Batch(1, 1, 1))).Message);
    }

    private static byte[] Random(CommandContext context, int length = 100)
    {
        var bytes = new byte[length];
        context.FillRandom(bytes);
        return bytes;
    }

    private class Deaf : IStateMachine
    {
        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result)
        {
        }

        public void Snapshot(IBufferWriter<byte> destination)
        {
        }

        public void Restore(ReadOnlySpan<byte> snapshot)
        {
        }
    }

    private sealed class Listener : Deaf, IStateMachine
    {
        public List<CommandContext> Told { get; } = [];

        public void Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) => Told.Add(context);
    }
}
