using System.Buffers;
using CsCheck;

namespace HotStuff.StateMachine.Tests;

public sealed class StateSnapshotTests
{
    private static readonly Gen<byte[]> Key = Gen.Byte[0, 9].Array[1, 2];
    private static readonly Gen<byte[]> Bytes = Gen.Byte.Array[0, 3];

    // A command, or null for the next piece of the snapshot.
    private static readonly Gen<byte[]?> Step = Gen.OneOf<byte[]?>(
        Gen.Select(Key, Bytes, (key, value) => (byte[]?)KeyValueCommand.Put(key, value)),
        Key.Select(key => (byte[]?)KeyValueCommand.Delete(key)),
        Gen.Const((byte[]?)null));

    [Fact]
    public void A_snapshot_written_during_later_commands_has_the_state_of_its_start() =>
        Gen.Select(Step.Array[0, 60], Step.Array[0, 60], Gen.Int[1, 20]).Sample(
            (before, during, size) =>
            {
                var store = new KeyValueStore();
                foreach (var command in before)
                    Apply(store, command ?? []);
                var whole = Make.Snapshot(store.Snapshot);

                var written = new ArrayBufferWriter<byte>();
                using (var snapshot = store.BeginSnapshot())
                {
                    foreach (var step in during)
                    {
                        if (step is null)
                            snapshot.WriteNext(written, size);
                        else
                            Apply(store, step);
                    }

                    while (snapshot.WriteNext(written, size))
                    {
                    }
                }

                Assert.Equal(whole, written.WrittenSpan.ToArray());
            },
            iter: TestDepth.Of(5_000));

    [Fact]
    public void Thousands_of_keys_in_any_order_are_kept_in_order()
    {
        var store = new KeyValueStore();
        var keys = Enumerable.Range(0, 5_000).Select(i => (byte[])[(byte)(i * 7 % 251), (byte)(i >> 8), (byte)i]).ToList();
        foreach (var key in keys)
            Apply(store, KeyValueCommand.Put(key, [1]));
        foreach (var key in keys.Where((_, i) => i % 10 != 0))
            Apply(store, KeyValueCommand.Delete(key));

        var copy = new KeyValueStore();
        copy.Restore(Make.Snapshot(store.Snapshot));

        Assert.Equal(500, copy.Count);
        Assert.Equal(store.Digest(), copy.Digest());
    }

    [Fact]
    public void A_state_machine_that_only_writes_all_at_once_is_written_in_pieces_too()
    {
        var state = new ReplicatedState(new CountingMachine(), Formats.Default.Limits);
        state.Execute(Make.Batch(1, 1, 3, s => [(byte)s, 7]));
        var whole = Make.Snapshot(state.Snapshot);

        using var snapshot = state.BeginSnapshot();
        state.Execute(Make.Batch(1, 4, 3, s => [(byte)s, 8]));
        var pieces = new List<byte[]>();
        bool hasMore;
        do
        {
            var piece = new ArrayBufferWriter<byte>();
            hasMore = snapshot.WriteNext(piece, 10);
            pieces.Add(piece.WrittenSpan.ToArray());
        }
        while (hasMore);

        Assert.Equal(whole, pieces.SelectMany(piece => piece));
        // The results of a batch are not cut.
        Assert.Single(pieces, piece => piece.Length > 10);
    }

    [Fact]
    public void A_state_is_restored_from_a_stream_with_short_reads()
    {
        var state = new ReplicatedState(new KeyValueStore(), Formats.Default.Limits);
        state.Execute(Make.Batch(1, 1, KeyValueCommand.Put([1], new byte[60_000]), KeyValueCommand.Put([2], [])));
        var whole = Make.Snapshot(state.Snapshot);

        var copy = new ReplicatedState(new KeyValueStore(), Formats.Default.Limits);
        copy.Restore(new Trickle(whole), Make.Chain);

        Assert.Equal(whole, Make.Snapshot(copy.Snapshot));
        Assert.Equal(state.Last?.Id, ReplicatedState.LastBlockOf(new Trickle(whole), Formats.Default.Limits, Make.Chain)?.Id);
        foreach (var length in (int[])[0, 3, 100, 1_000, whole.Length - 1])
            Assert.Throws<InvalidDataException>(() => copy.Restore(new Trickle(whole[..length]), Make.Chain));
        Assert.Equal(whole, Make.Snapshot(copy.Snapshot));
    }

    private static void Apply(KeyValueStore store, byte[] command) => store.Apply(command, new ArrayBufferWriter<byte>());

    // A length field that overstates the data must not cause a large allocation either, so reads stay short.
    private sealed class Trickle(byte[] bytes) : MemoryStream(bytes)
    {
        public override int Read(byte[] buffer, int offset, int count) => base.Read(buffer, offset, Math.Min(count, 777));

        public override int Read(Span<byte> buffer) => base.Read(buffer[..Math.Min(buffer.Length, 777)]);
    }
}
