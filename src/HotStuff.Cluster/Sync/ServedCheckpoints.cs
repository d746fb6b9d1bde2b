using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Checkpoints that peers are fetching. They and the blocks above them are not pruned: checkpoints can follow each other faster than a
/// large state crosses the network. Thread-safe.
/// </summary>
/// <remarks>
/// A faulty peer could ask for ever. So a checkpoint stays only until the later blocks may take about as much disk space as the state.
/// </remarks>
internal sealed class ServedCheckpoints(TimeProvider time)
{
    /// <summary>How often a fetching replica repeats its interest, because it asks for nothing while it copies its own pages.</summary>
    public static readonly TimeSpan Reminder = TimeSpan.FromSeconds(5);

    private const int LeastLaterCheckpoints = 4;

    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Dictionary<Height, (long Asked, long Left)> _served = [];

    /// <summary>Notes a request for a checkpoint of pages. The size of its state is asked for only the first time.</summary>
    public void Note(Height checkpoint, ProtocolLimits limits, Func<long> stateBytes)
    {
        lock (_gate)
        {
            var left = _served.TryGetValue(checkpoint, out var known)
                ? known.Left
                : LeastLaterCheckpoints + (stateBytes() / limits.SnapshotBytes);
            _served[checkpoint] = (time.GetTimestamp(), left);
        }
    }

    /// <summary>Notes a request for a whole snapshot. Each takes as much disk space as the state, so only one is kept at a time.</summary>
    public void NoteWhole(Height checkpoint, ProtocolLimits limits)
    {
        lock (_gate)
        {
            if (_served.Count == 0 || _served.ContainsKey(checkpoint))
                Note(checkpoint, limits, () => 0);
        }
    }

    /// <summary>Notes a request for the blocks above a height, which follows the fetch of a checkpoint.</summary>
    public void NoteBlocks(Height above)
    {
        lock (_gate)
        {
            foreach (var (height, (_, left)) in _served.Where(served => served.Key <= above).ToList())
                _served[height] = (time.GetTimestamp(), left);
        }
    }

    /// <summary>The heights to keep. Call it once for each certified checkpoint.</summary>
    public IReadOnlyList<Height> Keep()
    {
        lock (_gate)
        {
            foreach (var (height, (asked, left)) in _served.ToList())
            {
                if (left == 0 || time.GetElapsedTime(asked) > Silence)
                    _served.Remove(height);
                else
                    _served[height] = (asked, left - 1);
            }

            return [.. _served.Keys];
        }
    }
}
