using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>The last committed block and its descendants.</summary>
internal sealed class BlockTree
{
    private readonly Dictionary<BlockId, Node> _nodes = [];
    private int _nonEmpty;

    /// <summary>Creates a tree.</summary>
    public BlockTree(Block root)
    {
        Root = root;
        _nodes.Add(root.Id, NodeOf(root));
    }

    /// <summary>The last committed block.</summary>
    public Block Root { get; private set; }

    /// <summary>Number of uncommitted blocks.</summary>
    public int Count => _nodes.Count - 1;

    /// <summary>Whether the epoch's closing block is committed.</summary>
    internal bool IsEpochClosed => EpochChange.In(Root) is not null;

    /// <summary>All justifies, including the root's.</summary>
    public IEnumerable<QuorumCertificate> Justifies => _nodes.Values.Select(node => node.Block.Justify);

    /// <summary>Finds a block; null if absent.</summary>
    public Block? Find(BlockId id) => _nodes.GetValueOrDefault(id)?.Block;

    /// <summary>Finds the parent; null if absent.</summary>
    public Block? ParentOf(Block block) => Find(block.Parent);

    /// <summary>Whether height, view, time and justify are consistent with the parent.</summary>
    public static bool Fits(Block block, Block parent) =>
        block.Height == parent.Height.Next
        && block.View > parent.View
        && !(block.Time < parent.Time)
        && (block.Justify.View == parent.View);

    /// <summary>Adds a block that fits a parent in the tree, noting the height that its justify commits.</summary>
    public void Add(Block block, Height? committedByJustify)
    {
        if (_nodes.ContainsKey(block.Id))
            return;

        var parent = _nodes[block.Parent];
        var known = parent.KnownCommitted;
        if (committedByJustify is { } committed && committed > known)
            known = committed;
        _nodes.Add(block.Id, new Node(block, known, EpochChange.In(block) is not null || (block.IsEmpty && parent.IsClosed)));
        if (!block.IsEmpty)
            _nonEmpty++;
    }

    /// <summary>Whether <paramref name="block"/> is or descends from <paramref name="ancestor"/>.</summary>
    public bool Extends(Block block, BlockId ancestor)
    {
        for (var current = block; current is not null; current = ParentOf(current))
        {
            if (current.Id == ancestor)
                return true;
        }

        return false;
    }

    internal bool Extends(BlockId id, BlockId ancestor) => Find(id) is { } block && Extends(block, ancestor);

    /// <summary>The branch of <paramref name="tip"/> above the root, newest first.</summary>
    public IEnumerable<Block> Uncommitted(Block tip)
    {
        for (var current = tip; current is not null && current.Height > Root.Height; current = ParentOf(current))
            yield return current;
    }

    /// <summary>The uncommitted client batches in the branch of <paramref name="tip"/>.</summary>
    internal HashSet<BatchKey> BatchesUpTo(Block tip) =>
        [.. Uncommitted(tip).SelectMany(ancestor => ancestor.Batches, (_, batch) => batch.Key)];

    /// <summary>
    /// Whether the block or an ancestor closes the epoch. If a block with commands is certified above the closing block, the epoch counts
    /// as open again. Stored chains have such blocks, because data format 1 has no epoch changes.
    /// </summary>
    public bool IsClosed(Block block) => _nodes[block.Id].IsClosed;

    /// <summary>
    /// Whether commands await commit on the certified branch or in the current view. Other branches never commit; their commands are
    /// proposed again.
    /// </summary>
    public bool AwaitsCommit(BlockId certified, View current)
    {
        if (_nonEmpty == 0)
            return false;
        return _nodes.Values.Any(node => node.Block.View >= current && !node.Block.IsEmpty && node.Block.Id != Root.Id)
            || (Find(certified) is { } tip && Uncommitted(tip).Any(block => !block.IsEmpty));
    }

    /// <summary>Whether there are uncommitted commands, but none that <see cref="AwaitsCommit"/> waits for.</summary>
    internal bool HasAbandonedCommands(BlockId certified, View current) => _nonEmpty > 0 && !AwaitsCommit(certified, current);

    /// <summary>Whether the ancestry of <paramref name="tip"/> proves all its commands committed, so the cluster may idle.</summary>
    public bool IsSettled(Block tip) => IsSettled(tip, Height.Genesis);

    internal bool IsSettled(Block tip, Height committed)
    {
        var known = _nodes[tip.Id].KnownCommitted;
        known = committed > known ? committed : known;
        for (var current = tip; current.Height > known; current = _nodes[current.Parent].Block)
        {
            if (!current.IsEmpty)
                return false;
            // The blocks below the root are pruned, so it is unknown whether they had commands. Assume that they had, which costs at most
            // one more block.
            if (current.Id == Root.Id)
                return Root.Height.Number - 1 <= known.Number;
        }

        return true;
    }

    /// <summary>
    /// Moves the root and returns the newly committed blocks, oldest first. Returns none for a non-descendant, which the protocol rules
    /// out.
    /// </summary>
    public ImmutableArray<Block> Commit(Block block)
    {
        var path = Uncommitted(block).Reverse().ToImmutableArray();
        if (path.IsEmpty || path[0].Parent != Root.Id)
            return [];

        Root = block;
        Keep(node => Extends(node.Block, block.Id));
        return path;
    }

    /// <summary>Jumps to a higher committed root, keeping its descendants.</summary>
    public void Restart(Block root)
    {
        var above = Find(root.Id) is null
            ? []
            : _nodes.Values.Where(node => node.Block.Id != root.Id && Extends(node.Block, root.Id)).ToList();
        Root = root;
        _nodes.Clear();
        _nodes.Add(root.Id, NodeOf(root));
        foreach (var node in above)
            _nodes.Add(node.Block.Id, node);
        _nonEmpty = above.Count(node => !node.Block.IsEmpty);
    }

    /// <summary>Removes blocks before view <paramref name="since"/>, except the branches of <paramref name="tips"/>.</summary>
    public void Trim(View since, params ReadOnlySpan<BlockId> tips)
    {
        var kept = new HashSet<BlockId> { Root.Id };
        foreach (var tip in tips)
        {
            if (Find(tip) is { } block)
                kept.UnionWith(Uncommitted(block).Select(ancestor => ancestor.Id));
        }

        var before = _nodes.Count;
        Keep(node => kept.Contains(node.Block.Id) || node.Block.View >= since);
        // Blocks that lost their parent are unusable.
        while (_nodes.Count < before)
        {
            before = _nodes.Count;
            Keep(node => node.Block.Id == Root.Id || _nodes.ContainsKey(node.Block.Parent));
        }
    }

    private static Node NodeOf(Block root) => new(root, root.Height, EpochChange.In(root) is not null);

    private void Keep(Func<Node, bool> condition)
    {
        var dropped = _nodes.Values.Where(node => !condition(node)).Select(node => node.Block.Id).ToList();
        foreach (var id in dropped)
            _nodes.Remove(id);
        _nonEmpty = _nodes.Values.Count(node => !node.Block.IsEmpty && node.Block.Id != Root.Id);
    }

    private sealed record Node(Block Block, Height KnownCommitted, bool IsClosed);
}
