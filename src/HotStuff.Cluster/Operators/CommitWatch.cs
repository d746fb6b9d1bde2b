using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Detects a stall: commands are pending, but the committed height does not change between checks. Thread-safe.</summary>
internal sealed class CommitWatch(TimeProvider time)
{
    /// <summary>Longer than a leader's machine takes to restart, and than replicas take to agree on a view after a partition.</summary>
    public static readonly TimeSpan Least = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private (Height Committed, long Since)? _waiting;

    /// <summary>The longest normal wait: twice the views of f silent leaders in a row and of the next one.</summary>
    public static TimeSpan Bound(Committee committee, PacemakerSettings views)
    {
        var view = views.StartTimeout > views.BaseTimeout ? views.StartTimeout : views.BaseTimeout;
        var changes = 2 * (committee.MaxFaulty + 1) * view;
        return changes > Least ? changes : Least;
    }

    /// <summary>Records a sample; returns the stall's duration if it exceeds the bound.</summary>
    public TimeSpan? Look(Height committed, long pending, TimeSpan bound)
    {
        lock (_lock)
        {
            if (pending == 0)
                _waiting = null;
            else if (_waiting?.Committed != committed)
                _waiting = (committed, time.GetTimestamp());
            return _waiting is { } waiting && time.GetElapsedTime(waiting.Since) is var waited && waited > bound ? waited : null;
        }
    }
}
