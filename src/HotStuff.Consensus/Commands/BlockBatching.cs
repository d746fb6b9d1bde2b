using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>Decides whether a leader holds its commands back, so that fewer and fuller blocks carry the load.</summary>
/// <remarks>
/// A view costs every replica signatures and an fsync, however few commands it carries, and a caller that gets a result usually submits its
/// next command. So while the clients of the last block have not submitted again, leaders first commit that block, and then wait briefly.
/// They wait only for <see cref="PromptClients"/>. A hostile client can earn that status, so the waits also have a budget.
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

    /// <summary>The budget for each wait. The batches of busy web servers arrive within two or three views of each other.</summary>
    private const int ViewsInMeanHold = 3;

    private readonly PromptClients _prompt = new(MaxLoad);
    private TimeSpan? _viewLength;
    private TimeSpan _now;

    // The views in which the wait last started and ended. It starts once per view, so that nobody can prolong it.
    private View _startedView;
    private View _expiredView;
    private TimeSpan _startedAt;

    // When the timer of the current wait expires; null while no command is held.
    private TimeSpan? _deadline;

    // The time for which this leader has held commands, less its budget. It shortens the next wait.
    private TimeSpan _spent;

    private TimeSpan MaxWait => options.Pacemaker.BaseTimeout / WaitsInTimeout;

    /// <summary>Sets the steady time of the next event, and how long a view takes if its leader does not wait, if known.</summary>
    public void SetTiming(TimeSpan now, TimeSpan? viewLength)
    {
        (_now, _viewLength) = (now, viewLength);
        _prompt.Note(tree.Root);
    }

    /// <summary>Whether to act as if no commands were ready. The QC of <paramref name="parent"/> must have opened the view.</summary>
    public bool Holds(View view, Block parent, ImmutableArray<CommandBatch> ready)
    {
        _prompt.Note(tree.Root);
        // On a wide network, views cost time rather than CPU, and none should go unused.
        if (_viewLength is { } length && 2 * length <= MaxWait && IsModerateLoad(parent, ready))
        {
            // Give up this view only if one empty block commits everything. Otherwise a faulty leader could silence two honest ones.
            if (tree.Uncommitted(parent).Any(block => !block.IsEmpty))
                return parent.Parent == tree.Root.Id && AwaitsClientsOf(parent, ready);
            if (_expiredView != view && AwaitsClientsOf(tree.Root, ready))
                return Waits(view, length, hasCommands: !ready.IsEmpty);
        }

        if (_startedView == view)
            EndWait(view);
        return false;
    }

    public void EndWait(View view)
    {
        if (_deadline > _now)
            _spent -= _deadline.Value - _now;
        (_expiredView, _deadline) = (view, null);
    }

    private bool Waits(View view, TimeSpan length, bool hasCommands)
    {
        if (_startedView != view)
        {
            (_startedView, _startedAt, _deadline) = (view, _now, null);
            _spent = Max(TimeSpan.Zero, _spent - (ViewsInMeanHold * length));
        }

        // Until the first command arrives, waiting delays nobody.
        if (!hasCommands || _deadline is not null)
            return true;
        var left = (ViewsInWait * length < MaxWait ? ViewsInWait * length : MaxWait) - Max(_spent, _now - _startedAt);
        if (left <= TimeSpan.Zero)
            return false;
        // Paid in advance, so that no way of leaving the view makes a wait free. EndWait refunds the rest.
        _spent += left;
        _deadline = _now + left;
        outbox.StartTimer(TimerKind.Batch, left);
        return true;
    }

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    // Any batch ends the wait for its client. Waiting for a number of commands would delay arrivals that do not depend on results.
    private bool AwaitsClientsOf(Block block, ImmutableArray<CommandBatch> ready)
    {
        var returned = ready.Select(batch => batch.Client).ToHashSet();
        var awaited = block.Batches.Where(batch =>
            batch.Count >= MinAwaitedBatch && _prompt.Contains(batch.Client) && !returned.Contains(batch.Client));
        // The last few callers are not worth the wait.
        return awaited.Sum(batch => batch.Count) > block.CommandCount / 8;
    }

    // Counts the commands that are ready, in flight or just committed. They must fit into one block, or holding them would add a backlog.
    private bool IsModerateLoad(Block parent, ImmutableArray<CommandBatch> ready)
    {
        var (commands, bytes) = (0, 0);
        foreach (var batch in tree.Uncommitted(parent).Append(tree.Root).SelectMany(block => block.Batches).Concat(ready))
        {
            commands += batch.Count;
            bytes += batch.Encoded.Length;
            if (commands > Math.Min(MaxLoad, options.OwnBlockCommands) || bytes > Math.Min(MaxLoadBytes, options.OwnBlockBytes))
                return false;
        }

        return commands >= MinLoad;
    }
}
