namespace HotStuff.Offline;

/// <summary>How an <see cref="OfflineState"/> executes blocks.</summary>
internal sealed record ReplayOptions
{
    /// <summary>As much as the unwritten changes of a replica with its state on disk.</summary>
    public const long DefaultMaxMemoryBytes = 64 * 1024 * 1024;

    public WorkProgress Progress { get; init; } = WorkProgress.None;

    public bool IgnoresChecksums { get; init; }

    /// <summary>Entries beyond this size move to the temporary directory.</summary>
    public long MaxMemoryBytes { get; init; } = DefaultMaxMemoryBytes;
}
