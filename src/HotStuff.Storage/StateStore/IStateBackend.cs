namespace HotStuff.StateStore;

/// <summary>
/// Where a replica keeps its <see cref="ReplicatedState"/>: on the heap (<see cref="HeapState"/>), or in entries that may have a database
/// (<see cref="StoredState"/>). Called on the executor's thread, unless a member says otherwise.
/// </summary>
internal interface IStateBackend : IDisposable
{
    /// <summary>Runs on any thread after a failure, which <see cref="ThrowIfFailed"/> then throws.</summary>
    Action? Failed { get; set; }

    /// <summary>Describes the last damage that prevented a restore; null if there was none.</summary>
    string? Damage { get; }

    /// <summary>Restores the newest usable state at or below the committed height. Without one, the state stays initial.</summary>
    /// <param name="committed">The height of the store.</param>
    /// <param name="check">
    /// If a saved state is later than its snapshot, this first gets the saved height, and may execute blocks on a copy of the snapshot.
    /// Whatever it does, the saved state stays.
    /// </param>
    void Start(Height committed, Action<Height>? check = null);

    /// <summary>Replaces the state with a stored snapshot; false if the snapshot is absent or damaged.</summary>
    /// <exception cref="InvalidDataException">The snapshot is intact, but the state machine cannot read it.</exception>
    bool TryRestore(SnapshotManifest snapshot);

    /// <summary>Call it after each block, once the block's snapshot, if any, has begun.</summary>
    void AfterBlock(Block block);

    /// <summary>How long the executor should pause before the next block, because the disk is behind.</summary>
    TimeSpan TakePause();

    /// <summary>Begins the snapshot after the last block.</summary>
    SnapshotSource BeginSnapshot(CancellationToken cancellation);

    /// <summary>Saves the state if that spares the next startup a long replay. Call it after all actors have stopped cleanly.</summary>
    void SaveForRestart();

    /// <summary>Null if computing the digest would hold up commands for long.</summary>
    Digest? Digest();

    /// <summary>Throws the first failure of a read or of another thread.</summary>
    void ThrowIfFailed();

    /// <summary>The format of a stored snapshot. Thread-safe.</summary>
    ICheckpointFormat FormatOf(SnapshotManifest snapshot);

    /// <summary>Prefetches the keys of a block that will probably be executed. Thread-safe.</summary>
    void ReadAhead(Block block);

    /// <summary>Deletes unused entries, after a checkpoint of this replica was certified. Thread-safe.</summary>
    void Prune();

    /// <summary>Makes the next startup fall back to a checkpoint. Thread-safe.</summary>
    void Distrust();
}

/// <summary>A snapshot that has begun.</summary>
/// <param name="Snapshot">Writes its bytes.</param>
/// <param name="Thread">
/// The thread on which all calls to the snapshot must run; null for the executor's. A snapshot with a thread may be abandoned, and then
/// throws <see cref="InvalidDataException"/> or <see cref="OperationCanceledException"/>.
/// </param>
internal sealed record SnapshotSource(IStateSnapshot Snapshot, IWorker? Thread);
