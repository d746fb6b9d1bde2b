namespace HotStuff;

/// <summary>Code paths that only faults reach; see <see cref="HostRuntime.Reached"/>.</summary>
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
}
