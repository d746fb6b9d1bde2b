using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using HotStuff.Consensus;

namespace HotStuff.StateMachine.Tests;

/// <summary>The Merkle tree over the entries of a snapshot.</summary>
public sealed class EntryTreeTests
{
    private const long Start = 1000;

    // Around the sizes at which leaf groups end and levels are complete.
    public static TheoryData<int> Sizes => [0, 1, 2, 3, 5, 63, 64, 65, 127, 128, 129, 200, 64 * 5, (64 * 5) + 1, 1000];

    [Theory]
    [MemberData(nameof(Sizes))]
    [Trait("Run", "long")]
    public void Present_keys_have_inclusion_proofs_and_absent_keys_have_absence_proofs(int count)
    {
        var store = Store(count);
        var (tree, open) = Build(store);

        Assert.Equal(count, tree.Count);
        Assert.Equal(RootOf([.. Enumerable.Range(0, count).Select(LeafOf)]), tree.Root);
        for (var i = 0; i < count; i++)
        {
            var entry = Assert.Single(tree.Prove(KeyOf(i), open));
            Assert.Equal((i, $"value {i}"), (entry.Position, Encoding.UTF8.GetString(entry.Value!.Value.Span)));
            Assert.Equal(tree.Root, entry.RootAmong(count));
        }

        // Keys between two, before the first and after the last.
        for (var i = -1; i < count; i++)
        {
            var beside = tree.Prove(Encoding.UTF8.GetBytes(i < 0 ? "a" : $"{Name(i)}+"), open);
            Assert.Equal(new[] { i, i + 1 }.Where(at => at >= 0 && at < count), beside.Select(entry => entry.Position));
            Assert.All(beside, entry =>
            {
                Assert.Null(entry.Value);
                Assert.Equal(tree.Root, entry.RootAmong(count));
            });
        }
    }

    [Fact]
    public void A_modified_Merkle_path_does_not_give_the_root()
    {
        var (tree, open) = Build(Store(100));
        var entry = tree.Prove(KeyOf(99), open)[0];

        Assert.Equal(tree.Root, entry.RootAmong(100));
        Assert.NotEqual(tree.Root, (entry with { Position = 98 }).RootAmong(100));
        Assert.NotEqual(tree.Root, (entry with { Key = KeyOf(98) }).RootAmong(100));
        Assert.NotEqual(tree.Root, (entry with { ValueDigest = Digest.Of("other"u8) }).RootAmong(100));
        Assert.Null((entry with { Path = entry.Path[1..] }).RootAmong(100));
        Assert.Null((entry with { Path = entry.Path.Add(default) }).RootAmong(100));
        Assert.Null((entry with { Position = 100 }).RootAmong(100));
        Assert.Null((entry with { Position = -1 }).RootAmong(100));
    }

    [Fact]
    public void The_tree_is_found_in_the_snapshot_of_the_whole_state()
    {
        var state = new ReplicatedState(Store(10), Formats.Default.Limits);
        var snapshot = new ArrayBufferWriter<byte>();
        state.Snapshot(snapshot);
        var start = ReplicatedState.FindMachine(Stream(snapshot.WrittenMemory, 0), default, _ => Formats.Default.Limits);

        using var builder = new EntryTreeBuilder(new KeyValueStore(), Stream(snapshot.WrittenMemory, start), start);
        var tree = builder.Read(int.MaxValue)!;

        Assert.Equal(Build(Store(10)).Tree.Root, tree.Root);
        var entry = Assert.Single(tree.Prove(KeyOf(7), at => Stream(snapshot.WrittenMemory, at)));
        Assert.Equal("value 7", Encoding.UTF8.GetString(entry.Value!.Value.Span));
    }

    [Fact]
    public void Entries_out_of_order_make_no_tree()
    {
        using var builder = new EntryTreeBuilder(new Unordered(), System.IO.Stream.Null, 0);

        Assert.Throws<InvalidDataException>(() => builder.Read(3));
    }

    private static (EntryTree Tree, Func<long, Stream> Open) Build(KeyValueStore store)
    {
        var snapshot = new ArrayBufferWriter<byte>();
        store.Snapshot(snapshot);
        var bytes = snapshot.WrittenMemory;
        using var builder = new EntryTreeBuilder(store, Stream(bytes, 0), Start);
        EntryTree? tree;
        do
            tree = builder.Read(10);
        while (tree is null);
        return (tree, position => Stream(bytes, position - Start));
    }

    private static MemoryStream Stream(ReadOnlyMemory<byte> bytes, long start) =>
        MemoryMarshal.TryGetArray(bytes[(int)start..], out var part)
            ? new MemoryStream(part.Array!, part.Offset, part.Count, writable: false)
            : throw new ArgumentException("not of an array", nameof(bytes));

    private static KeyValueStore Store(int count)
    {
        var store = new KeyValueStore();
        for (var i = 0; i < count; i++)
            store.Apply(KeyValueCommand.Put(KeyOf(i), Encoding.UTF8.GetBytes($"value {i}")), new ArrayBufferWriter<byte>());
        return store;
    }

    private static string Name(int entry) => $"key {entry:d5}";

    private static byte[] KeyOf(int entry) => Encoding.UTF8.GetBytes(Name(entry));

    private static byte[] LeafOf(int entry) =>
        [0, 9, .. KeyOf(entry), .. Digest.Of(Encoding.UTF8.GetBytes($"value {entry}")).ToArray()];

    /// <summary>As RFC 6962 defines it, from the top.</summary>
    private static Digest RootOf(byte[][] leaves)
    {
        if (leaves.Length < 2)
            return Digest.Of(leaves.Length == 0 ? [] : leaves[0]);
        var left = 1;
        while (2 * left < leaves.Length)
            left *= 2;
        return Digest.Of([1, .. RootOf(leaves[..left]).ToArray(), .. RootOf(leaves[left..]).ToArray()]);
    }

    private sealed class Unordered : IProvableState
    {
        public IEnumerable<SnapshotEntry> ReadEntries(Stream snapshot, bool isWhole) =>
            [new("b"u8.ToArray(), default, 1), new("a"u8.ToArray(), default, 2)];
    }
}
