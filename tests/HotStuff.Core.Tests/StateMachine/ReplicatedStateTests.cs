using System.Buffers;
using CsCheck;
using HotStuff.Consensus;

namespace HotStuff.StateMachine.Tests;

[Trait("Run", "long")]
public sealed class ReplicatedStateTests
{
    private static readonly ProtocolLimits Limits = LimitsOf(Formats.Default);

    private static ProtocolLimits LimitsOf(Formats formats) => formats.Limits with { ClientWindow = 64, MaxSessions = 8 };

    private static ReplicatedState NewState(bool isSigned = true) => new(new KeyValueStore(), LimitsOf(Formats.Of(isSigned)));

    private static ReplicatedState Busy(bool isSigned = true)
    {
        var (state, formats) = (NewState(isSigned), Formats.Of(isSigned));
        state.Execute(
            formats.Batch(1, 1, KeyValueCommand.Put("a"u8, "1"u8), KeyValueCommand.Increment("a"u8, 4)),
            formats.Batch(2, 3, KeyValueCommand.Put("b"u8, "2"u8)));
        state.Execute(formats.Batch(1, 1, KeyValueCommand.Put("a"u8, "1"u8)), formats.Batch(2, 1, KeyValueCommand.Get("a"u8)));
        return state;
    }

    [Fact]
    public void Blocks_execute_in_order_of_height_and_no_other()
    {
        var state = NewState();
        state.Execute(Make.Block(1));
        Assert.Throws<InvalidOperationException>(() => state.Execute(Make.Block(1)));
        Assert.Throws<InvalidOperationException>(() => state.Execute(Make.Block(3)));
        Assert.Equal(new Height(1), state.Height);
        Assert.Empty(state.Execute(Make.Block(2)));
        Assert.Equal(new Height(2), state.Height);
    }

    [Fact]
    public void Each_batch_of_a_block_gets_its_results_in_order()
    {
        var state = NewState();
        var results = state.Execute(
            Make.Batch(1, 1, KeyValueCommand.Put("a"u8, "x"u8)),
            Make.Batch(2, 1, KeyValueCommand.Get("a"u8)),
            Make.Batch(1, 1, KeyValueCommand.Put("a"u8, "x"u8)));
        Assert.Equal([Make.Client(1), Make.Client(2), Make.Client(1)], results.Select(r => r.Client));
        Assert.Equal(["1 Executed 00"], Make.Hex(results[0]));
        Assert.Equal(["1 Executed 0178"], Make.Hex(results[1]));
        Assert.Equal(Make.Hex(results[0]), Make.Hex(results[2]));
        Assert.Equal(2, state.CommandsExecuted);
        Assert.Equal(1, state.DuplicatesSuppressed);
        Assert.Equal(2, state.Sessions);
    }

    /// <summary>
    /// A binary of data format 1 treats an epoch change as a client's command. If a quorum runs that binary, more commands are ordered
    /// above the change.
    /// </summary>
    [Fact]
    public void An_epoch_change_with_more_commands_above_it_is_executed_as_an_ordinary_command()
    {
        var change = EpochChange.Create(new Epoch(1), KeyValueCommand.Put("a"u8, "x"u8));
        var (state, first) = (NewState(isSigned: false), NewState(isSigned: false));

        Assert.Empty(state.Execute(change));
        Assert.Empty(state.Execute());
        Assert.Equal(NewState(isSigned: false).Digest(), state.Digest());
        var results = state.Execute(Formats.Unsigned.Batch(1, 1, KeyValueCommand.Get("a"u8)));

        // Execute the change like a binary that knows no epoch changes.
        first.Execute(
            CommandBatch.Create(EpochChange.Client, 1, [KeyValueCommand.Put("a"u8, "x"u8)]), Formats.Unsigned.Batch(1, 1, KeyValueCommand.Get("a"u8)));
        Assert.Equal(["1 Executed 0178"], Make.Hex(Assert.Single(results)));
        Assert.Equal(first.Digest(), state.Digest());
    }

    [Fact]
    public void A_query_is_answered_from_the_state()
    {
        var result = new ArrayBufferWriter<byte>();
        Busy().Query(KeyValueCommand.Get("a"u8), result);
        Assert.Equal("5"u8.ToArray(), KeyValueResult.TryRead(result.WrittenMemory)!.Value.ToArray());
    }

    [Fact]
    public void Empty_blocks_do_not_change_the_digest()
    {
        var state = Busy();
        var before = state.Digest();
        state.Execute();
        state.Execute();
        Assert.Equal(before, state.Digest());
    }

    [Fact]
    public void The_digest_reflects_the_executed_commands_even_when_the_entries_are_the_same()
    {
        var one = NewState();
        var other = NewState();
        one.Execute(Make.Batch(1, 1, 1));
        other.Execute(Make.Batch(1, 1, 2));
        Assert.NotEqual(one.Digest(), other.Digest());
        Assert.NotEqual(NewState().Digest(), one.Digest());
        other = NewState();
        other.Execute(Make.Batch(2, 1, 1));
        Assert.NotEqual(one.Digest(), other.Digest());
    }

    [Fact]
    public void The_digest_follows_every_execution()
    {
        var state = Busy();
        var seen = new HashSet<Digest> { state.Digest() };
        for (var i = 0; i < 10; i++)
        {
            state.Execute(Make.Batch(5, i + 1, KeyValueCommand.Increment("n"u8, 1)));
            Assert.True(seen.Add(state.Digest()));
        }
    }

    [Fact]
    public void A_restored_snapshot_is_the_same_state()
    {
        var state = Busy();
        var copy = NewState();
        copy.Execute(Make.Batch(7, 1, KeyValueCommand.Put("gone"u8, "after"u8)));
        copy.Digest();
        copy.Restore(Make.Snapshot(state.Snapshot), Make.Chain);
        Assert.Equal(state.Height, copy.Height);
        Assert.Equal(state.Digest(), copy.Digest());
        Assert.Equal(Make.Snapshot(state.Snapshot), Make.Snapshot(copy.Snapshot));

        var again = Make.Batch(1, 1, 2);
        Assert.Equal(Make.Hex(state.Execute(again)[0]), Make.Hex(copy.Execute(again)[0]));
        Assert.Equal(state.Digest(), copy.Digest());
    }

    [Fact]
    public void A_snapshot_of_another_chain_is_refused() =>
        Assert.Throws<InvalidDataException>(() => NewState().Restore([2, 0, 0, 0, 3, 1, 2, 3], Make.Chain));

    [Fact]
    public void Snapshots_are_due_at_the_same_heights_and_equal_byte_for_byte_regardless_of_restores() =>
        Gen.Select(Gen.Int[0, 6].Array[20, 120], Gen.Int[0, 200], Gen.Bool).Sample(
            (sizes, restart, blocksOnly) =>
            {
                var limits = Limits with { SnapshotBlocks = blocksOnly ? 16 : 40, SnapshotBytes = blocksOnly ? int.MaxValue : 600 };
                var (steady, restarted) = (new ReplicatedState(new KeyValueStore(), limits), new ReplicatedState(new KeyValueStore(), limits));
                byte[]? last = null;
                List<Block> since = [];
                for (var i = 0; i < sizes.Length; i++)
                {
                    var block = Make.Block(
                        i + 1, sizes[i] == 0 ? [] : [Make.Batch(sizes[i], 1 + i, KeyValueCommand.Put([(byte)sizes[i]], new byte[10 * sizes[i]]))]);
                    since.Add(block);
                    if (i == restart % sizes.Length)
                    {
                        restarted = new ReplicatedState(new KeyValueStore(), limits);
                        if (last is not null)
                            restarted.Restore(last, Make.Chain);
                        foreach (var again in since.SkipLast(1))
                            restarted.Execute(again);
                    }

                    steady.Execute(block);
                    restarted.Execute(block);
                    Assert.Equal(steady.IsSnapshotDue, restarted.IsSnapshotDue);
                    if (!steady.IsSnapshotDue)
                        continue;
                    last = Make.Snapshot(steady.Snapshot);
                    Assert.Equal(last, Make.Snapshot(restarted.Snapshot));
                    steady.MarkSnapshot();
                    restarted.MarkSnapshot();
                    Assert.False(steady.IsSnapshotDue);
                    since.Clear();
                }

                Assert.NotNull(last);
            },
            iter: TestDepth.Of(200));

    [Theory]
    [Trait("Run", "long")]
    [InlineData(true)]
    [InlineData(false)]
    public void A_damaged_snapshot_is_rejected_or_restored_exactly_and_never_in_part(bool isSigned)
    {
        // Each state has one encoding: an accepted snapshot is written back byte for byte, and a rejected one changes nothing.
        var good = Make.Snapshot(Busy(isSigned).Snapshot);
        Gen.Select(Gen.Int[0, good.Length - 1], Gen.Byte, Gen.Int[-2, 2]).Sample(
            (position, value, grow) =>
            {
                var bytes = good.ToArray();
                bytes[position] = value;
                bytes = grow < 0 ? bytes[..^-grow] : [.. bytes, .. new byte[grow]];

                var state = NewState(isSigned);
                state.Execute(Formats.Of(isSigned).Batch(9, 1, KeyValueCommand.Put("k"u8, "v"u8)));
                var before = Make.Snapshot(state.Snapshot);
                var accepted = true;
                try
                {
                    state.Restore(bytes, Make.Chain);
                }
                catch (InvalidDataException)
                {
                    accepted = false;
                }

                Assert.Equal(accepted ? bytes : before, Make.Snapshot(state.Snapshot));
                // A snapshot that is only truncated or extended is invalid. If a length field is changed to match, it may describe another
                // state.
                Assert.False(accepted && grow != 0 && value == good[position]);
            },
            iter: TestDepth.Of(5_000));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Random_bytes_and_other_versions_are_no_snapshot(bool isSigned)
    {
        var tableVersion = (byte)(isSigned ? 2 : 1);
        var state = Busy(isSigned);
        var before = Make.Snapshot(state.Snapshot);
        Assert.Throws<InvalidDataException>(() => state.Restore([], Make.Chain));
        Assert.Throws<InvalidDataException>(() => state.Restore([3, .. before[1..]], Make.Chain));
        Gen.Byte.Array[0, 60].Sample(
            bytes => Assert.Throws<InvalidDataException>(() => NewState(isSigned).Restore([2, 0, 0, 0, 0, tableVersion, .. bytes, 9], Make.Chain)),
            iter: 5_000);
        Assert.Equal(before, Make.Snapshot(state.Snapshot));
    }

    [Fact]
    public void A_snapshot_beyond_the_limits_is_refused()
    {
        var bytes = Make.Snapshot(Busy().Snapshot);
        Assert.Throws<InvalidDataException>(() => new ReplicatedState(new KeyValueStore(), Limits with { MaxSessions = 1 }).Restore(bytes, Make.Chain));

        var gap = NewState();
        gap.Execute(Make.Batch(1, 40, 1));
        bytes = Make.Snapshot(gap.Snapshot);
        ReplicatedState WithWindow(int width) => new(new KeyValueStore(), Limits with { ClientWindow = width });
        Assert.Throws<InvalidDataException>(() => WithWindow(39).Restore(bytes, Make.Chain));
        WithWindow(40).Restore(bytes, Make.Chain);
    }

    [Fact]
    public void Executing_commands_allocates_for_batches_and_not_for_commands()
    {
        const int Commands = 4_000;
        var store = new KeyValueStore();
        var state = new ReplicatedState(store, Formats.Default.Limits);
        var put = KeyValueCommand.Put("key"u8, "value"u8);
        var height = 3;
        // Once the store's change feed is full, the store reuses its memory.
        var (large, results) = (KeyValueCommand.Put("key"u8, new byte[30_000]), new System.Buffers.ArrayBufferWriter<byte>());
        for (var i = 0; i < 2_500; i++)
            ((IStateMachine)store).Apply(default, large, results);
        for (var i = 0; i < 3; i++)
            state.Execute(Make.Batch(1, 1 + (i * Commands), Commands), Make.Batch(2, 1 + (i * Commands), Commands, _ => put));

        // The results themselves take 2 and 3 bytes a command.
        Assert.InRange(Least(i => [Make.Batch(1, 1 + ((3 + i) * Commands), Commands)]), 1, (2 * Commands) + 1_000);
        Assert.InRange(Least(i => [Make.Batch(2, 1 + ((3 + i) * Commands), Commands, _ => put)]), 1, (3 * Commands) + 1_000);
        Assert.InRange(Least(_ => [Make.Batch(2, 1 + (7 * Commands), Commands, _ => put)]), 1, 200);
        Assert.Equal(16 * Commands, state.CommandsExecuted);

        // The minimum over five blocks: a concurrent garbage collection is counted as a few kilobytes.
        long Least(Func<int, CommandBatch[]> batches)
        {
            var least = long.MaxValue;
            for (var i = 0; i < 5; i++)
            {
                var block = Make.Block(height += 1, batches(i));
                var before = GC.GetAllocatedBytesForCurrentThread();
                state.Execute(block);
                least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
            }

            return least;
        }
    }
}
