using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>Estimates the chain's height from replicas' reports, f of which may be false. Thread-safe.</summary>
internal sealed class ChainHeights(Committee committee)
{
    private readonly Lock _lock = new();
    private long[] _stated = new long[committee.Size];
    private Committee _committee = committee;
    private long _before;

    /// <summary>
    /// The highest height that f+1 replicas report reaching, so an honest one has reached it. The previous epoch's height counts only until
    /// a quorum has reported, because a salvage may have rolled the chain back.
    /// </summary>
    public Height Known
    {
        get
        {
            lock (_lock)
            {
                Span<long> ascending = stackalloc long[_stated.Length];
                _stated.CopyTo(ascending);
                ascending.Sort();
                var stated = ascending[^_committee.OneHonest];
                return new Height(ascending[^_committee.Quorum] > 0 ? stated : Math.Max(_before, stated));
            }
        }
    }

    public void State(int position, Height height)
    {
        lock (_lock)
            _stated[position] = Math.Max(_stated[position], height.Number);
    }

    public void Enter(Committee next)
    {
        lock (_lock)
        {
            _before = Known.Number;
            (_stated, _committee) = (new long[next.Size], next);
        }
    }
}
