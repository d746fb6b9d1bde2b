namespace HotStuff.Storage;

/// <summary>Uncommitted block ids by height. Not thread-safe.</summary>
internal sealed class UncommittedIds
{
    private readonly SortedDictionary<Height, List<BlockId>> _byHeight = [];

    public IEnumerable<(Height Height, BlockId Id)> All => _byHeight.SelectMany(at => at.Value, (at, id) => (at.Key, id));

    public bool Contains(Height height, BlockId id) => _byHeight.TryGetValue(height, out var ids) && ids.Contains(id);

    /// <summary>Adds an id, which must be new.</summary>
    public void Add(Height height, BlockId id)
    {
        if (!_byHeight.TryGetValue(height, out var ids))
            _byHeight.Add(height, ids = []);
        ids.Add(id);
    }

    /// <summary>The other blocks at the heights of the committed ones, which can never commit.</summary>
    public IEnumerable<(Height Height, BlockId Id)> Losers(IReadOnlyList<Block> committed)
    {
        foreach (var block in committed)
        {
            if (!_byHeight.TryGetValue(block.Height, out var ids))
                continue;
            foreach (var id in ids)
            {
                if (id != block.Id)
                    yield return (block.Height, id);
            }
        }
    }

    public IReadOnlyList<(Height Height, BlockId Id)> TakeUpTo(Height height)
    {
        List<(Height Height, BlockId Id)> taken = [.. All.TakeWhile(at => at.Height <= height)];
        foreach (var at in taken)
            _byHeight.Remove(at.Height);
        return taken;
    }

    public void Forget(IReadOnlyList<Block> committed)
    {
        foreach (var block in committed)
            _byHeight.Remove(block.Height);
    }
}
