using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Builds an <see cref="EntryTree"/> in one incremental pass over a snapshot.</summary>
/// <remarks>Reads the state machine's part, which <see cref="EntryTree.Prove"/> finds again at <paramref name="start"/>.</remarks>
internal sealed class EntryTreeBuilder(IProvableState state, Stream snapshot, long start) : IDisposable
{
    private readonly long _start = start;
    private readonly IEnumerator<SnapshotEntry> _entries = state.ReadEntries(snapshot, isWhole: true).GetEnumerator();
    private readonly List<EntryTree.Page> _pages = [];
    private readonly List<Digest> _leaves = new(EntryTree.PageEntries);
    private (long Start, byte[] FirstKey) _page = (start, []);
    private ReadOnlyMemory<byte> _last;
    private int _count;

    /// <summary>Reads up to <paramref name="most"/> entries; returns the tree when done.</summary>
    /// <exception cref="InvalidDataException">The snapshot is unreadable or unsorted.</exception>
    public EntryTree? Read(int most)
    {
        for (var i = 0; i < most; i++)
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
            throw new InvalidDataException($"Entry {_count} of the snapshot is not above the one before.");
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
