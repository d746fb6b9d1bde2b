using System.Buffers;
using HotStuff.Consensus;
using static HotStuff.StateMachine.CommandStatus;

namespace HotStuff.StateMachine.Tests;

/// <summary>Short commands can have long results, so the bytes that a block makes replicas read and return are bounded.</summary>
public sealed class ReadingCostTests
{
    private const int ValueBytes = 60 * 1024;

    private static readonly byte[] Scan = KeyValueCommand.Scan([], [], KeyValueCommand.MaxScanEntries);

    [Fact]
    [Trait("Run", "long")]
    public void A_block_full_of_scans_reads_no_more_than_can_be_answered()
    {
        var machine = new Measured();
        var state = State(machine);
        state.Execute(Make.Batch(1, 1, [.. Enumerable.Range(0, 4000).Select(i => KeyValueCommand.Put(Key(i), "value"u8))]));
        machine.Bytes = 0;

        state.Execute(Make.Batch(1, 4001, 4000, _ => Scan));

        Assert.InRange(machine.Bytes, 1, 17 * 1024 * 1024);
    }

    [Fact]
    public void Long_reads_of_one_client_leave_others_their_results()
    {
        var state = State(new KeyValueStore());
        state.Execute(Make.Batch(1, 1, KeyValueCommand.Put("long"u8, new byte[ValueBytes])));

        var results = state.Execute(
            Make.Batch(2, 1, 1000, _ => KeyValueCommand.Get("long"u8)),
            Make.Batch(3, 1, 10, _ => KeyValueCommand.Get("long"u8)),
            Make.Batch(4, 1, 1, _ => KeyValueCommand.Increment("n"u8, 1)));

        Assert.Contains(ResultForgotten, Make.Statuses(results[0]));
        Assert.All(Make.Statuses(results[1]), status => Assert.Equal(Executed, status));
        Assert.All(Make.Statuses(results[2]), status => Assert.Equal(Executed, status));
    }

    [Fact]
    public void Short_results_after_long_ones_are_kept()
    {
        var state = State(new KeyValueStore());
        state.Execute(Make.Batch(1, 1, KeyValueCommand.Put("long"u8, new byte[ValueBytes])));

        var batch = Make.Batch(
            1, 2, 1000, sequence => sequence == 1001 ? KeyValueCommand.Increment("n"u8, 1) : KeyValueCommand.Get("long"u8));

        Assert.Equal(Executed, Make.Statuses(state.Execute(batch)[0])[^1]);
        Assert.Equal(Executed, Make.Statuses(state.FindResults(batch)!)[^1]);
    }

    [Fact]
    public void Chains_whose_clients_do_not_sign_keep_the_same_results_as_data_format_1()
    {
        // The results that a replica of data format 1 remembers: as many as fit a block, in order, regardless of the results in between.
        var limits = Formats.Unsigned.Limits with { MaxBlockBytes = 100 * 1024 };
        var random = new Random(1);
        var lengths = Enumerable.Range(0, 300).Select(_ => random.Next(20) == 0 ? random.Next(60_000) : random.Next(3_000)).ToArray();
        var state = new ReplicatedState(new Echo(lengths), limits);
        var batch = Formats.Unsigned.Batch(1, 1, lengths.Length);
        state.Execute(batch);

        var used = 0;
        var expected = lengths.Select(length =>
        {
            var fits = length == 0 || used + 1 + Varint.SizeOf(length) + length <= limits.MaxBlockBytes;
            used += fits ? 1 + Varint.SizeOf(length) + length : 2;
            return fits ? Executed : ResultForgotten;
        });

        Assert.Equal(expected, Make.Statuses(state.FindResults(batch)!));
    }

    private static byte[] Key(int number) => System.Text.Encoding.ASCII.GetBytes($"{number:D5}");

    private static ReplicatedState State(IStateMachine machine) => new(machine, Formats.Default.Limits);

    /// <summary>A store that records how many bytes its results would have taken.</summary>
    private sealed class Measured : IStateMachine
    {
        private readonly KeyValueStore _store = new();

        public long Bytes { get; set; }

        public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result)
        {
            var counted = new Counted(result);
            _store.Apply(command, counted);
            Bytes += counted.IsGivenUp ? counted.Room : counted.Bytes;
        }

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => _store.Query(query, result);

        public void Snapshot(IBufferWriter<byte> destination) => _store.Snapshot(destination);

        public void Restore(ReadOnlySpan<byte> snapshot) => _store.Restore(snapshot);

        public Digest Digest() => _store.Digest();
    }

    private sealed class Counted(IBufferWriter<byte> inner) : IResultWriter
    {
        public long Bytes { get; private set; }

        public bool IsGivenUp { get; private set; }

        public int Room => ((IResultWriter)inner).Room;

        public void GiveUp()
        {
            IsGivenUp = true;
            ((IResultWriter)inner).GiveUp();
        }

        public void Advance(int count)
        {
            Bytes += count;
            inner.Advance(count);
        }

        public Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

        public Span<byte> GetSpan(int sizeHint = 0) => inner.GetSpan(sizeHint);
    }

    /// <summary>Returns results of the given lengths in order, without checking the remaining result budget.</summary>
    private sealed class Echo(int[] lengths) : IStateMachine
    {
        private int _next;

        public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result) => result.Write(new byte[lengths[_next++]]);

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => throw new NotSupportedException();

        public void Snapshot(IBufferWriter<byte> destination)
        {
        }

        public void Restore(ReadOnlySpan<byte> snapshot) => throw new NotSupportedException();

        public Digest Digest() => default;
    }
}
