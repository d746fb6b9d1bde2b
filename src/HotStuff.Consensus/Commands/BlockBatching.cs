using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>Decides whether a leader holds its commands back, so that fewer and fuller blocks carry the load.</summary>
/// <remarks>
/// A view costs every replica signatures and an fsync, however few commands it carries, and a caller that gets a result usually submits its
/// next command. So while the clients of the last block have not submitted again, leaders first commit that block, and then wait briefly.
/// See docs/internals/commands-and-blocks.md, "Batching".
/// </remarks>
internal sealed class BlockBatching(ReplicaOptions options, BlockTree tree, Outbox outbox)
{
    /// <summary>With fewer commands in flight, the load is light, and latency matters more than CPU time.</summary>
    private const int MinLoad = 32;

    /// <summary>With more commands in flight, blocks are worth their views, and ordering should overlap with execution.</summary>
    private const int MaxLoad = 512;

    private const int MaxLoadBytes = 256 * 1024;

    /// <summary>The client of a smaller batch has few callers, and may not submit again for a long time.</summary>
    private const int MinAwaitedBatch = 8;

    private const int ViewsInWait = 12;
    private const int WaitsInTimeout = 4;

    // The views in which the wait last started and expired. It starts once per view, so that nobody can prolong it.
    private View _startedView;
    private View _expiredView;

    /// <summary>How long a view takes if its leader does not wait; null until that is known.</summary>
    public TimeSpan? ViewLength { get; set; }

    private TimeSpan MaxWait => options.Pacemaker.BaseTimeout / WaitsInTimeout;

    /// <summary>Whether to act as if no commands were ready. The QC of <paramref name="parent"/> must have opened the view.</summary>
    public bool Holds(View view, Block parent, ImmutableArray<CommandSegment> ready)
    {
        // On a wide network, views cost time rather than CPU, and none should go unused.
        if (ViewLength is not { } length || 2 * length > MaxWait || !IsModerateLoad(parent, ready))
            return false;
        // Give up this view only if one empty block commits everything. Otherwise a faulty leader could silence two honest ones.
        if (tree.Uncommitted(parent).Any(block => !block.IsEmpty))
            return parent.Parent == tree.Root.Id && AwaitsClientsOf(parent, ready);
        if (_expiredView == view || !AwaitsClientsOf(tree.Root, ready))
            return false;

        if (_startedView != view)
            outbox.StartTimer(TimerKind.Batch, ViewsInWait * length < MaxWait ? ViewsInWait * length : MaxWait);
        _startedView = view;
        return true;
    }

    public void EndWait(View view) => _expiredView = view;

    // Any batch ends the wait for its client. Waiting for a number of commands would delay arrivals that do not depend on results.
    private static bool AwaitsClientsOf(Block block, ImmutableArray<CommandSegment> ready)
    {
        var returned = ready.Select(segment => segment.Client).ToHashSet();
        var awaited = block.Segments.Where(segment => segment.Count >= MinAwaitedBatch && !returned.Contains(segment.Client));
        // The last few callers are not worth the wait.
        return awaited.Sum(segment => segment.Count) > block.CommandCount / 8;
    }

    // Counts the commands that are ready, in flight or just committed. They must fit into one block, or holding them would add a backlog.
    private bool IsModerateLoad(Block parent, ImmutableArray<CommandSegment> ready)
    {
        var (commands, bytes) = (0, 0);
        foreach (var segment in tree.Uncommitted(parent).Append(tree.Root).SelectMany(block => block.Segments).Concat(ready))
        {
            commands += segment.Count;
            bytes += segment.Encoded.Length;
            if (commands > Math.Min(MaxLoad, options.OwnBlockCommands) || bytes > Math.Min(MaxLoadBytes, options.OwnBlockBytes))
                return false;
        }

        return commands >= MinLoad;
    }
}
