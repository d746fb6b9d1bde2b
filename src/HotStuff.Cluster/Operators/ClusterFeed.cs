using System.ComponentModel;

namespace HotStuff.Cluster;

/// <summary>
/// The live feed of all replicas. They produce frames only while some node has a viewer. A slow viewer loses frames and delays no others.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ClusterFeed
{
    private readonly Broadcast<FeedFrame> _frames = new(remembered: 0, backlog: 256);

    /// <summary>Whether this node has a viewer.</summary>
    public bool IsWatched => _frames.IsWatched;

    /// <summary>The frames from now on, until cancelled.</summary>
    public IAsyncEnumerable<FeedFrame> WatchAsync(CancellationToken cancellation) => _frames.WatchAsync(0, cancellation);

    internal void Publish(FeedFrame frame) => _frames.Publish(frame);
}
