using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>Estimates the chain's height from replicas' reports, f of which may be false. Thread-safe.</summary>
internal sealed class ChainHeights(Committee committee)
{
    private readonly Lock _lock = new();
    private long[] _reported = new long[committee.Size];
    private Committee _committee = committee;
    private long _start;

    /// <summary>
    /// The highest height that f+1 replicas report reaching, so an honest one has reached it. At least the start of the epoch.
    /// </summary>
    public Height Known
    {
        get
        {
            lock (_lock)
            {
                Span<long> ascending = stackalloc long[_reported.Length];
                _reported.CopyTo(ascending);
                ascending.Sort();
                return new Height(Math.Max(_start, ascending[^_committee.MinWitnesses]));
            }
        }
    }

    /// <summary>The limits that name the history of these heights; null in epoch 0.</summary>
    public ProtocolLimits? History { get; private set; }

    public void Report(int position, Height height)
    {
        lock (_lock)
            _reported[position] = Math.Max(_reported[position], height.Number);
    }

    /// <summary>
    /// Enters an epoch at its certified start height. Earlier reports are void: a salvage may have rolled the chain back.
    /// </summary>
    public void Enter(Committee next, Height start, ProtocolLimits? history = null)
    {
        lock (_lock)
        {
            (_start, History) = (start.Number, history);
            (_reported, _committee) = (new long[next.Size], next);
        }
    }
}
