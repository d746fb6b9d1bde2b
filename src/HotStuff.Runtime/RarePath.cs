namespace HotStuff;

/// <summary>Code paths that only faults reach, or that a fallback would hide; see <see cref="HostRuntime.Reached"/>.</summary>
internal enum RarePath
{
    BlocksFetched,
    RangesFetched,
    SnapshotFetched,
    PagesFetched,
    MissingStateFetched,
    SnapshotRestored,
    StateResumed,
    DamagedStateDistrusted,
    SnapshotAbandoned,
    ExecutionPaused,
    LaneRepaired,
    OldRecordDetected,
    EpochJoinedAtCheckpoint,
    SessionExpired,
    SlowReaderDisconnected,
    PagePushed,
}
