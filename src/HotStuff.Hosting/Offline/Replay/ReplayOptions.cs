using HotStuff.StateMachine;

namespace HotStuff.Offline;

/// <summary>How an <see cref="OfflineState"/> executes blocks.</summary>
internal sealed record ReplayOptions
{
    /// <summary>As much as the unwritten changes of a replica with its state on disk.</summary>
    public const long DefaultMaxMemoryBytes = 64 * 1024 * 1024;

    public WorkProgress Progress { get; init; } = WorkProgress.None;

    public bool IgnoresChecksums { get; init; }

    /// <summary>No block after this one is executed; null for all.</summary>
    public BlockBound? Until { get; init; }

    /// <summary>Called when the state of a backup is loaded, before its blocks are executed.</summary>
    public Action<ReplicatedState>? Loaded { get; init; }

    /// <summary>Entries beyond this size move to the temporary directory.</summary>
    public long MaxMemoryBytes { get; init; } = DefaultMaxMemoryBytes;
}
