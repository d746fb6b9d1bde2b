using System.Buffers;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.StateStore.Tests;

[Trait("Run", "long")]
public sealed class PageTests
{
    private static readonly Comparer<byte[]> Order = Comparer<byte[]>.Create((first, second) => first.AsSpan().SequenceCompareTo(second));

    [Fact]
    [Trait("Run", "long")]
    public void An_updated_index_is_the_one_that_the_definition_gives_whatever_the_keys_and_their_history()
    {
        var largest = 0;
        for (var seed = 0; seed < 40; seed++)
        {
            var random = new Random(seed);
            // A small alphabet gives keys that are prefixes of each other, and bytes that differ in their first or last bit.
            byte[] letters = [.. ((byte[])[0, 255, 1, 128, 127]).Take(random.Next(1, 6))];
            var (longestKey, longestValue) = (random.Next(2, 12), random.GetItems<int>([30, 600, 6_000], 1)[0]);
            var database = new MemoryDisk().Open("entries");
            var (model, index) = (new SortedDictionary<byte[], byte[]>(Order), new List<Page>());
            for (var step = 0; step < 25; step++)
            {
                var changed = new SortedSet<byte[]>(Order);
                for (var i = random.Next(1, step % 5 == 0 ? 300 : 8); i > 0; i--)
                    changed.Add(random.GetItems(letters, random.Next(1, longestKey)));
                changed.UnionWith(model.Keys.Where(_ => step > 18 && random.Next(3) == 0));
                using var batch = database.Begin([]);
                foreach (var key in changed)
                {
                    model.Remove(key);
                    if (random.Next(10) < (step > 18 ? 9 : 2))
                        batch.Delete(key);
                    else
                        batch.Put(key, model[key] = random.GetItems<byte>([1, 2], random.Next(longestValue)));
                }

                batch.Commit();
                // As if two write batches had made the changes, so that their ranges overlap.
                var ranges = changed.GroupBy(_ => random.Next(2)).SelectMany(keys => keys.Chunk(1 + (seed % 3)))
                    .Select(keys => new ChangedRange(keys[0], keys[^1]));
                index = IndexOf(database, (index, ranges.OrderBy(range => range.First, Order)));
                Assert.True(Describe(ByDefinition([.. model])) == Describe(index), $"seed {seed}, step {step}");
                Assert.Equal(Describe(index), Describe(IndexOf(database, earlier: null)));
                largest = Math.Max(largest, index.Count);
            }
        }

        Assert.InRange(largest, 300, int.MaxValue);
    }

    [Fact]
    public void The_index_of_a_known_state_has_known_bytes()
    {
        var database = new MemoryDisk().Open("entries");
        using var batch = database.Begin([]);
        batch.Put("a"u8, new byte[4_090]);
        batch.Put("ba"u8, "1"u8);
        batch.Put("bb"u8, "2"u8);
        batch.Commit();

        var written = new ArrayBufferWriter<byte>();
        using var snapshot = new PageIndexSnapshot(database, null);
        Assert.False(snapshot.WriteNext(written, int.MaxValue));

        Assert.Equal(
            $"0161000a00000ffe{Digest.Of([1, .. "a"u8, 0xfa, 0x1f, .. new byte[4_090]])}"
            + $"02626100100000000a{Digest.Of([2, .. "ba"u8, 1, .. "1"u8, 2, .. "bb"u8, 1, .. "2"u8])}",
            Convert.ToHexStringLower(written.WrittenSpan));
    }

    [Fact]
    public void A_checkpoint_reads_only_the_pages_of_changed_keys()
    {
        using var replica = new StateReplica(new MemoryDisk(), StateReplica.Paged);
        replica.Start(isOnDisk: true);
        foreach (var keys in Enumerable.Range(0, 10_000).Chunk(1_000))
            replica.Commit(keys.Select(key => KeyValueCommand.Put(BitConverter.GetBytes(key), new byte[100])));
        replica.Checkpoint();
        replica.Commit(KeyValueCommand.Put(BitConverter.GetBytes(7), []), KeyValueCommand.Delete(BitConverter.GetBytes(5_000)));
        var reads = 0;
        replica.Disk.Reads = name => reads += name == "live" ? 0 : 1;

        replica.Checkpoint();

        // A page has at most 38 such entries. One that has shrunk is read again if it joins its neighbour.
        Assert.InRange(reads, 2, 4 * 40);
    }

    [Fact]
    public void Checkpoints_of_a_growing_state_do_not_get_slower_although_more_keys_change_than_there_are_pages()
    {
        using var replica = new StateReplica(new MemoryDisk(), StateReplica.Paged);
        replica.Start(isOnDisk: true);
        foreach (var keys in Enumerable.Range(0, 4_000).Chunk(1_000))
        {
            var reads = 0;
            replica.Disk.Reads = name => reads += name == "live" ? 0 : 1;
            replica.Commit(keys.Select(key => KeyValueCommand.Put([(byte)(key >> 8), (byte)key], new byte[100])));

            replica.Checkpoint();

            Assert.InRange(reads, 1_000, 1_100);
        }
    }

    private static List<Page> IndexOf(IEntryDatabase database, (IEnumerable<Page>, IEnumerable<ChangedRange>)? earlier)
    {
        var written = new ArrayBufferWriter<byte>();
        using var snapshot = new PageIndexSnapshot(database, earlier);
        while (snapshot.WriteNext(written, 100))
        {
        }

        return [.. Page.ReadAll(new MemoryStream(written.WrittenSpan.ToArray()))];
    }

    private static string Describe(IEnumerable<Page> pages) =>
        string.Join('\n', pages.Select(page => $"{Convert.ToHexString(page.Start)} {page.Bits} {page.Length} {page.Digest}"));

    /// <summary>A reference implementation of the definition in docs/internals/state-storage.md.</summary>
    private static IEnumerable<Page> ByDefinition(KeyValuePair<byte[], byte[]>[] entries)
    {
        if (entries.Length == 0)
            return [];
        var (first, last) = (BitsOf(entries[0].Key), BitsOf(entries[^1].Key));
        var common = first.AsSpan().CommonPrefixLength(last);
        if (entries.Length > 1 && entries.Sum(entry => KeyValueFields.SizeOf(entry.Key) + KeyValueFields.SizeOf(entry.Value)) > 4096)
        {
            var cut = Array.FindIndex(entries, entry => BitsOf(entry.Key)[common] == '1');
            return [.. ByDefinition(entries[..cut]), .. ByDefinition(entries[cut..])];
        }

        var bytes = new ArrayBufferWriter<byte>();
        foreach (var field in entries.SelectMany(entry => (byte[][])[entry.Key, entry.Value]))
            KeyValueFields.Write(bytes, field);
        return [new Page([.. entries[0].Key.Take((common / 9) + 1)], common, bytes.WrittenCount, Digest.Of(bytes.WrittenSpan))];
    }

    private static string BitsOf(byte[] key) => string.Concat(key.Select(part => $"1{part:b8}")) + "0";
}
