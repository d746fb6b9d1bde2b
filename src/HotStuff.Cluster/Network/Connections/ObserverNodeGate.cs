using HotStuff.Consensus;

namespace HotStuff.Network;

/// <summary>Decides which frames of observer nodes may enter a mailbox, before they are decoded. Thread-safe.</summary>
internal sealed class ObserverNodeGate(TimeProvider time)
{
    /// <summary>More than the longest request, which is one for pages of a snapshot.</summary>
    public const int MaxFrameBytes = 80 * 1024;

    /// <summary>The frames per second that the observers share. It exceeds the rate at which their requests are served.</summary>
    public const int SharedPerSecond = 256;

    /// <summary>The further frames per second of each observer, for its handshakes and a full window of requests.</summary>
    public const int OwnPerSecond = 80;

    private readonly WindowBudget<ReplicaId> _frames = new(long.MaxValue, TimeSpan.FromSeconds(1), time);

    /// <summary>Whether an observer may send such a frame. It may only authenticate and ask: nothing that it claims counts.</summary>
    public static bool Allows(string manifest, int bytes) => bytes <= MaxFrameBytes
        && manifest is Manifests.Hello or Manifests.LinkProof or Manifests.Inquiry or Manifests.Checksums
            or Manifests.BlockRequest or Manifests.RangeRequest or Manifests.SnapshotRequest;

    /// <summary>Counts a frame; false if its sender has used up its part of this second.</summary>
    public bool TryCount(ReplicaId observer, ObserverNodes observers) =>
        _frames.TrySpend(observer, OwnPerSecond + (SharedPerSecond / observers.Parts));
}
