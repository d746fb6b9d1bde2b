using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// The <see cref="MerkleTree"/> over a snapshot on disk. Entries form leaf groups of <see cref="PageEntries"/>. Memory holds only the
/// levels above these groups, about 2 bytes per entry. A group is reread and hashed on demand.
/// </summary>
internal sealed class EntryTree(IProvableState state, int count, IReadOnlyList<EntryTree.Page> pages)
{
    /// <summary>A power of two, so that a leaf group is a complete subtree.</summary>
    public const int PageEntries = 64;

    private readonly Page[] _pages = [.. pages];
    private readonly List<Digest[]> _levels = MerkleTree.LevelsOver([.. pages.Select(page => page.Root)]);

    public int Count => count;

    /// <summary>The Merkle root, which is equal for equal states.</summary>
    public Digest Root => Count == 0 ? MerkleTree.Empty : _levels[^1][0];

    /// <summary>Proves a key's value, or its absence by up to two neighbours. The callback opens the snapshot at an offset.</summary>
    /// <exception cref="InvalidDataException">The snapshot is no longer readable.</exception>
    public IReadOnlyList<EntryProof> Prove(ReadOnlyMemory<byte> key, Func<long, Stream> open)
    {
        var at = PageOf(key);
        if (at < 0)
            return Count == 0 ? [] : [Read(0, open).Prove(0)];
        var page = Read(at, open);
        var before = page.LastUpTo(key.Span);
        if (page.Entries[before].Key.Span.SequenceEqual(key.Span))
            return [page.Prove(before, withValue: true)];
        return before + 1 < page.Entries.Length ? [page.Prove(before), page.Prove(before + 1)]
            : at + 1 < _pages.Length ? [page.Prove(before), Read(at + 1, open).Prove(0)]
            : [page.Prove(before)];
    }

    /// <summary>The last leaf group that starts at or before the key; negative if none.</summary>
    private int PageOf(ReadOnlyMemory<byte> key)
    {
        var order = Comparer<Page>.Create((first, second) => first.FirstKey.AsSpan().SequenceCompareTo(second.FirstKey));
        var at = Array.BinarySearch(_pages, new Page(0, key.ToArray(), default), order);
        return at < 0 ? ~at - 1 : at;
    }

    private OpenPage Read(int page, Func<long, Stream> open)
    {
        using var snapshot = open(_pages[page].Start);
        SnapshotEntry[] entries = [.. state.ReadEntries(snapshot, isWhole: page == 0).Take(PageEntries)];
        var digests = Array.ConvertAll(entries, entry => Digest.Of(entry.Value.Span));
        var levels = MerkleTree.LevelsOver(LeavesOf(entries, digests));
        return entries.Length > 0 && levels[^1][0] == _pages[page].Root
            ? new OpenPage(this, page, entries, digests, levels)
            : throw new InvalidDataException($"The entries of page {page} of the snapshot have changed.");
    }

    private static Digest[] LeavesOf(SnapshotEntry[] entries, Digest[] values) =>
        [.. entries.Zip(values, (entry, value) => MerkleTree.Leaf(entry.Key.Span, value))];

    /// <summary>A leaf group: consecutive entries, with their offset in the snapshot.</summary>
    internal readonly record struct Page(long Start, byte[] FirstKey, Digest Root);

    private sealed record OpenPage(EntryTree Tree, int Number, SnapshotEntry[] Entries, Digest[] Values, List<Digest[]> Levels)
    {
        /// <summary>The last entry at or before the key. One must exist.</summary>
        public int LastUpTo(ReadOnlySpan<byte> key)
        {
            var last = 0;
            while (last + 1 < Entries.Length && Entries[last + 1].Key.Span.SequenceCompareTo(key) <= 0)
                last++;
            return last;
        }

        public EntryProof Prove(int entry, bool withValue = false) => new(
            (Number * PageEntries) + entry,
            Entries[entry].Key,
            withValue ? Entries[entry].Value : default(ReadOnlyMemory<byte>?),
            Values[entry],
            [.. MerkleTree.PathFrom(entry, Levels), .. MerkleTree.PathFrom(Number, Tree._levels)]);
    }
}

/// <summary>Builds an <see cref="EntryTree"/> in one incremental pass over a snapshot.</summary>
/// <remarks>Reads the state machine's data, which <see cref="EntryTree.Prove"/> later finds at offset <paramref name="start"/>.</remarks>
internal sealed class EntryTreeBuilder(IProvableState state, Stream snapshot, long start) : IDisposable
{
    private readonly long _start = start;
    private readonly IEnumerator<SnapshotEntry> _entries = state.ReadEntries(snapshot, isWhole: true).GetEnumerator();
    private readonly List<EntryTree.Page> _pages = [];
    private readonly List<Digest> _leaves = new(EntryTree.PageEntries);
    private (long Start, byte[] FirstKey) _page = (start, []);
    private ReadOnlyMemory<byte> _last;
    private int _count;

    /// <summary>Reads up to <paramref name="max"/> entries; returns the tree when done.</summary>
    /// <exception cref="InvalidDataException">The snapshot is unreadable or unsorted.</exception>
    public EntryTree? Read(int max)
    {
        for (var i = 0; i < max; i++)
        {
            if (!_entries.MoveNext())
            {
                EndPage(0);
                return new EntryTree(state, _count, _pages);
            }

            Add(_entries.Current);
        }

        return null;
    }

    public void Dispose()
    {
        _entries.Dispose();
        snapshot.Dispose();
    }

    private void Add(SnapshotEntry entry)
    {
        if (_count > 0 && _last.Span.SequenceCompareTo(entry.Key.Span) >= 0)
            throw new InvalidDataException($"Entry {_count} of the snapshot is out of order.");
        if (_leaves.Count == 0)
            _page.FirstKey = entry.Key.ToArray();
        _last = entry.Key;
        _leaves.Add(MerkleTree.Leaf(entry.Key.Span, Digest.Of(entry.Value.Span)));
        _count = checked(_count + 1);
        if (_leaves.Count == EntryTree.PageEntries)
            EndPage(_start + entry.End);
    }

    private void EndPage(long next)
    {
        if (_leaves.Count > 0)
            _pages.Add(new EntryTree.Page(_page.Start, _page.FirstKey, MerkleTree.LevelsOver([.. _leaves])[^1][0]));
        _leaves.Clear();
        _page = (next, []);
    }
}
