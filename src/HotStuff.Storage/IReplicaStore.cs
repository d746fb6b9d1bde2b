namespace HotStuff.Storage;

/// <summary>Storage for the <see cref="SafetyRecord"/>.</summary>
internal interface ISafetyStore
{
    /// <summary>Loads the last record; null if none.</summary>
    /// <exception cref="StoreException">Unreadable or of another chain. The node must not sign.</exception>
    SafetyRecord? LoadRecord();
}

/// <summary>Block storage. Reads may run concurrently with writes.</summary>
internal interface IBlockStore
{
    /// <summary>Finds a block; null if absent.</summary>
    Block? Find(BlockId id);

    /// <summary>Finds a committed block; null if absent or pruned.</summary>
    Block? FindCommitted(Height height);

    /// <summary>Last committed height, initially 0.</summary>
    Height CommittedHeight { get; }

    /// <summary>Oldest retained committed height after genesis; above <see cref="CommittedHeight"/> if none.</summary>
    Height OldestHeight { get; }

    /// <summary>Stores uncommitted blocks without an fsync.</summary>
    void Put(IReadOnlyList<Block> blocks);

    /// <summary>
    /// Stores and commits the blocks following <see cref="CommittedHeight"/>, oldest first. Does not fsync: certificates restore lost
    /// commits.
    /// </summary>
    void Commit(IReadOnlyList<Block> blocks);

    /// <summary>Blocks above <see cref="CommittedHeight"/>, by height, for rebuilding the tree.</summary>
    IReadOnlyList<Block> Uncommitted();

    /// <summary>Deletes committed blocks below a height, never the last. Takes linear time and allows concurrent writes.</summary>
    void Prune(Height below);

    /// <summary>
    /// Makes a checkpointed block the only committed one, keeping higher blocks. Atomic and durable like
    /// <see cref="IReplicaStore.Persist"/>.
    /// </summary>
    /// <exception cref="ArgumentException">The block is not above the last committed one.</exception>
    void Restart(Block root);
}

/// <summary>Storage for evidence of protocol violations.</summary>
internal interface IEvidenceStore
{
    /// <summary>Maximum entries per culprit and epoch. <see cref="DoubleProcess"/> has its own count, which a restart resets.</summary>
    const int MaxPerReplica = 100;

    /// <summary>All evidence, oldest first.</summary>
    IReadOnlyList<Evidence> Evidence { get; }

    /// <summary>
    /// Stores evidence without an fsync. False beyond <see cref="MaxPerReplica"/>, and for a duplicate: the same kind and culprit in the
    /// same epoch and view, or with the same two processes.
    /// </summary>
    bool Keep(Evidence evidence);
}

/// <summary>A replica's stores, combined for atomic writes.</summary>
internal interface IReplicaStore : ISafetyStore, IBlockStore, IEvidenceStore, IDisposable
{
    /// <summary>The proofs of all known epoch changes, starting with the one that ended epoch 0.</summary>
    IReadOnlyList<Handover> Handovers => [];

    /// <summary>Appends the next handover, durable with the next fsync.</summary>
    /// <exception cref="NotSupportedException">The store lacks epoch support.</exception>
    void Keep(Handover handover) => throw new NotSupportedException("this store does not support epoch changes");

    /// <summary>
    /// Writes record and blocks atomically, with the configured <see cref="Durability"/>. Send dependent messages only afterwards.
    /// </summary>
    void Persist(SafetyRecord record, params ReadOnlySpan<Block> blocks);

    /// <summary>Certificate stored with the last committed block, or null.</summary>
    QuorumCertificate? LastCertificate => null;

    /// <summary>Commits blocks with the last one's optional certificate.</summary>
    void Commit(IReadOnlyList<Block> blocks, QuorumCertificate? certificate) => Commit(blocks);

    /// <summary>
    /// Whether the store last closed cleanly with a trusted record (<see cref="TrustRecord"/>), which is therefore up to date.
    /// </summary>
    bool WasStoppedCleanly => false;

    /// <summary>
    /// Sets whether recovery found the record up to date. Defaults to <see cref="WasStoppedCleanly"/>, so stopping during recovery cannot
    /// make a stale record trusted.
    /// </summary>
    void TrustRecord(bool isLatest)
    {
    }

    /// <summary>
    /// Whether the store has replaced one that may be lost, and its replica has not recovered since. Whatever it stores meanwhile, it lacks
    /// what the replica signed before. A change is as durable as <see cref="Persist"/>.
    /// </summary>
    bool IsBlank { get; set; }

    /// <summary>Makes all earlier writes as durable as <see cref="Persist"/>.</summary>
    void Flush()
    {
    }

    /// <summary>Snapshots, as durable as <see cref="Persist"/>.</summary>
    ISnapshotStore Snapshots { get; }
}

/// <summary>Durability level of writes.</summary>
internal enum Durability
{
    /// <summary>Fsynced to disk: survives power loss.</summary>
    Fsync,

    /// <summary>Not fsynced: survives process crashes, but not power loss.</summary>
    Os,

    /// <summary>Volatile, for tests and comparisons with diskless implementations.</summary>
    Memory,
}

/// <summary>A storage failure. The one-line message gives cause, location and remedy.</summary>
internal sealed class StoreException : HotStuffException
{
    /// <summary>With a message.</summary>
    public StoreException(string message)
        : base(message)
    {
    }

    /// <summary>With a message and cause.</summary>
    public StoreException(string message, Exception inner)
        : base(message, inner)
    {
    }

    /// <summary>Whether the directory is wrong or inaccessible, rather than corrupt.</summary>
    public bool IsWrongDirectory { get; init; }

    /// <summary>Whether only the entries of the state are damaged, which the next startup repairs.</summary>
    internal bool IsDamagedState { get; init; }

    /// <summary>Whether an offline replay of a block has produced something else than its stored checksum says.</summary>
    internal bool IsDifferentReplay { get; init; }

    /// <summary>Whether the data may be intact, but this machine cannot read it now.</summary>
    internal bool IsLocal { get; init; }

    /// <summary>How the data is damaged, without the remedy, which suits only a replica of a running chain.</summary>
    internal string? Damage { get; init; }
}

/// <summary>Opens stores by <see cref="Durability"/>.</summary>
internal static class ReplicaStores
{
    /// <summary>Opens or creates a store, given any epoch's limits. <see cref="Durability.Memory"/> needs no directory.</summary>
    /// <exception cref="StoreException">The store cannot be opened, or belongs to another chain.</exception>
    public static IReplicaStore Open(string? directory, Durability durability, ChainId chain, ProtocolLimits limits) =>
        Open(directory, durability, chain, replica: null, limits);

    /// <summary>Opens or creates a store and binds it permanently to <paramref name="replica"/>, unless null.</summary>
    /// <exception cref="StoreException">The store cannot be opened, or belongs to another chain or replica.</exception>
    public static IReplicaStore Open(string? directory, Durability durability, ChainId chain, ReplicaId? replica, ProtocolLimits limits) =>
        (durability, directory) switch
        {
            (Durability.Memory, _) => new MemoryStore(chain),
            (_, null or "") => throw new StoreException(
                $"Durability {durability} needs a data directory: name one, or use durability Memory."),
            _ => RocksDbStore.Open(directory, chain, replica, limits, durability),
        };
}
