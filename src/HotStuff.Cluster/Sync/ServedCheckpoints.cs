using HotStuff.Consensus;
using HotStuff.States;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Checkpoints of pages that peers are fetching. They and the blocks above them are not pruned: such checkpoints follow each other faster
/// than a large state crosses the network. Thread-safe.
/// </summary>
/// <remarks>
/// A faulty peer could ask for ever. So a checkpoint stays only until the later blocks may take about as much disk space as the state.
/// </remarks>
internal sealed class ServedCheckpoints(TimeProvider time)
{
    private const int LeastLaterCheckpoints = 4;

    // A peer copies its own pages without a request, and it needs the blocks after its last one.
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Dictionary<Height, (long Asked, long Left)> _served = [];

    public void Note(SnapshotManifest manifest, ProtocolLimits limits)
    {
        var stateBytes = manifest.Size / Page.IndexBytes * Page.MaxBytes;
        lock (_gate)
        {
            var left = _served.TryGetValue(manifest.Height, out var known)
                ? known.Left
                : LeastLaterCheckpoints + (stateBytes / limits.SnapshotBytes);
            _served[manifest.Height] = (time.GetTimestamp(), left);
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
