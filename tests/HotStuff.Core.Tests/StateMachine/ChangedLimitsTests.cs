using System.Buffers;
using CsCheck;
using HotStuff.Consensus;

namespace HotStuff.StateMachine.Tests;

/// <summary>The state of a chain whose limits change with its epochs.</summary>
public sealed class ChangedLimitsTests
{
    private static readonly ProtocolLimits First = FirstOf(Formats.Default);

    private static Gen<ProtocolLimits> LimitsAfter(ProtocolLimits first) => Gen.Select(
        Gen.Int[2, 40],
        Gen.Int[1, 4],
        Gen.Int[1, 3],
        (window, sessions, kilobytes) => first with { ClientWindow = window, MaxSessions = sessions, MaxBlockBytes = kilobytes * 1024 });

    // Some batches come too early or twice, and the epoch changes before some of them.
    private static readonly Gen<(int Client, int First, int Count, byte Size, bool IsNext)[]> Steps =
        Gen.Select(Gen.Int[1, 5], Gen.Int[1, 40], Gen.Int[1, 8], Gen.Byte, Gen.Int[0, 7].Select(number => number == 0)).Array[1, 60];

    [Fact]
    public void A_replica_that_goes_from_a_closing_block_to_a_snapshot_of_the_next_epoch_has_the_state_of_the_others()
    {
        var (next, limits) = (new Epoch(1), Formats.Default.Limits);
        var (late, other) = (new ReplicatedState(new KeyValueStore(), limits), new ReplicatedState(new KeyValueStore(), limits));
        var closing = BlockOf(Epoch.Genesis, 1, EpochChange.Create(next, "configuration"u8.ToArray()));
        late.Execute(closing);
        other.Execute(closing);
        other.Execute(Block.Opening(Make.Chain, closing));
        var snapshot = new ArrayBufferWriter<byte>();
        other.Snapshot(snapshot);

        late.Restore(snapshot.WrittenSpan, Make.Chain);
        var block = BlockOf(next, 3, Make.Batch(1, 1, KeyValueCommand.Put("a"u8, "x"u8)));
        late.Execute(block);
        other.Execute(block);

        Assert.Equal(other.Digest(), late.Digest());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Run", "long")]
    public void A_replica_restored_from_a_snapshot_of_any_epoch_continues_like_the_others(bool isSigned) =>
        Gen.Select(Steps, LimitsAfter(FirstOf(Formats.Of(isSigned))).Array[60], Gen.Int[0, 59]).Sample(
            (steps, limits, cut) =>
            {
                var formats = Formats.Of(isSigned);
                var first = FirstOf(formats);
                ProtocolLimits LimitsIn(Epoch epoch) => epoch == Epoch.Genesis ? first : limits[(int)epoch.Number - 1];
                var steady = new ReplicatedState(new CountingMachine(), first) { LimitsIn = LimitsIn };
                var restored = new ReplicatedState(new CountingMachine(), first) { LimitsIn = LimitsIn };
                var epoch = Epoch.Genesis;
                for (var i = 0; i < steps.Length; i++)
                {
                    if (i == cut)
                        restored.Restore(Make.Snapshot(steady.Snapshot), Make.Chain);
                    var step = steps[i];
                    epoch = step.IsNext ? epoch.Next : epoch;
                    var batch = formats.Batch(step.Client, step.First, step.Count, sequence => [step.Size, (byte)sequence]);
                    var block = BlockOf(formats, epoch, i + 1, batch);
                    var results = steady.Execute(block);
                    if (i >= cut)
                        Assert.Equal(results.SelectMany(Make.Hex), restored.Execute(block).SelectMany(Make.Hex));
                    Assert.InRange(steady.Sessions, 0, LimitsIn(epoch).MaxSessions);
                }

                if (cut < steps.Length)
                    Assert.Equal((steady.Digest(), steady.IsSnapshotDue), (restored.Digest(), restored.IsSnapshotDue));
            },
            iter: 2_000);

    [Fact]
    public void The_longest_idle_sessions_are_evicted_at_the_first_block_of_the_epoch()
    {
        var state = StateWith(First with { MaxSessions = 2 });
        state.Execute(Make.Batch(1, 1, 1), Make.Batch(2, 1, 1), Make.Batch(3, 1, 1));
        state.Execute(Make.Batch(1, 2, 1));
        var before = state.Digest();

        state.Execute(BlockOf(new Epoch(1), 3));

        Assert.Equal([2, 0, 1], new[] { 1, 2, 3 }.Select(client => state.HighestExecuted(Make.Client(client))));
        Assert.NotEqual(before, state.Digest());
    }

    [Fact]
    public void A_gap_that_is_wider_than_the_new_window_can_still_be_closed()
    {
        var state = StateWith(First with { ClientWindow = 4 });
        state.Execute(Make.Batch(1, 20, 1));
        state.Execute(BlockOf(new Epoch(1), 2));
        var restored = StateWith(First with { ClientWindow = 4 });
        restored.Restore(Make.Snapshot(state.Snapshot), Make.Chain);

        Assert.Equal(CommandStatus.OutsideWindow, StatusOf(5));
        Assert.All(Enumerable.Range(1, 19), sequence => Assert.Equal(CommandStatus.Executed, StatusOf(sequence)));
        Assert.Equal(CommandStatus.Executed, StatusOf(24));

        CommandStatus StatusOf(long sequence) =>
            Make.Statuses(restored.Execute(BlockOf(new Epoch(1), restored.Height.Number + 1, Make.Batch(1, sequence, 1)))[0]).Single();
    }

    [Fact]
    public void Snapshots_are_due_as_often_as_the_epoch_says()
    {
        var state = StateWith(First with { SnapshotBlocks = 16 });
        state.Execute(BlockOf(new Epoch(1), 1));
        for (var height = 2; height <= 16; height++)
        {
            Assert.False(state.IsSnapshotDue);
            state.Execute(BlockOf(new Epoch(1), height));
        }

        Assert.True(state.IsSnapshotDue);
    }

    private static ProtocolLimits FirstOf(Formats formats) =>
        formats.Limits with { ClientWindow = 20, MaxSessions = 4, MaxBlockBytes = 1024, MaxCommandBytes = 16 };

    private static ReplicatedState StateWith(ProtocolLimits second) =>
        new(new CountingMachine(), First) { LimitsIn = epoch => epoch == Epoch.Genesis ? First : second };

    private static Block BlockOf(Epoch epoch, long height, params CommandBatch[] batches) => BlockOf(Formats.Default, epoch, height, batches);

    private static Block BlockOf(Formats formats, Epoch epoch, long height, params CommandBatch[] batches) => formats.CreateBlock(
        Make.Chain, epoch, new View(height), new Height(height), new ReplicaId(0), Block.GenesisCertificate(Make.Chain), batches);
}
