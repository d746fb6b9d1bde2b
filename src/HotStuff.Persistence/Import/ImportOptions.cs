using Akka.Persistence.Query;

namespace HotStuff.Persistence;

/// <summary>Names the plugins from which <see cref="HotStuffImport"/> copies. The actor system must have their settings.</summary>
public sealed class ImportOptions
{
    /// <summary>The plugin id of the old journal, such as <c>akka.persistence.journal.sql</c>.</summary>
    public required string Journal { get; init; }

    /// <summary>The plugin id of the old snapshot store; null if the application has none.</summary>
    public required string? SnapshotStore { get; init; }

    /// <summary>
    /// The plugin id of the old read journal, which must have <c>CurrentAllEvents</c>. With null, the events are copied id by id, without
    /// their tags.
    /// </summary>
    public required string? ReadJournal { get; init; }

    /// <summary>
    /// Persistence ids in addition to those that the read journal lists. Most read journals omit an id whose events are all deleted, or
    /// that has only snapshots, and Akka has no other way to find it. An id that the source does not know fails the import.
    /// </summary>
    public required IEnumerable<string> PersistenceIds { get; init; }

    /// <summary>
    /// Confirms that the ids come from the database. Otherwise the import fails if the old journal's offsets have gaps that the known ids
    /// do not explain, or if <see cref="PersistenceIds"/> is empty although events were deleted or there is a snapshot store.
    /// </summary>
    public bool PersistenceIdsAreComplete { get; init; }

    /// <summary>
    /// The tags that the application queries, in addition to those of <see cref="Offsets"/>. Each must have an event. Other tags are copied
    /// only if <c>CurrentAllEvents</c> reports them, which many read journals do not, and Akka has no way to list tags.
    /// </summary>
    public required IReadOnlyCollection<string> Tags { get; init; }

    /// <summary>The plugin id of the journal on the chain. Each old journal needs one with a space of its own.</summary>
    public string TargetJournal { get; init; } = "akka.persistence.journal.hotstuff";

    /// <summary>The plugin id of the snapshot store on the chain.</summary>
    public string TargetSnapshotStore { get; init; } = "akka.persistence.snapshot-store.hotstuff";

    /// <summary>The positions to translate.</summary>
    public IReadOnlyList<ProjectionOffset> Offsets { get; init; } = [];

    /// <summary>
    /// Called for each id whose deleted events no snapshot replaces. The import fails unless it returns true, which confirms that the actor
    /// does not need those events, or keeps its snapshots in a store that stays. Calls do not overlap.
    /// </summary>
    public Func<string, bool>? AllowMissingSnapshot { get; init; }

    /// <summary>Called at the start and end of each step, and about once a second in between. Calls do not overlap.</summary>
    public Action<ImportProgress>? Progress { get; init; }
}

/// <summary>The position of a projection.</summary>
/// <param name="tag">The tag of its query; null for <c>AllEvents</c>.</param>
/// <param name="offset">The offset that it passes to the query to continue.</param>
public sealed class ProjectionOffset(string? tag, Offset offset)
{
    /// <summary>The tag of its query; null for <c>AllEvents</c>.</summary>
    public string? Tag { get; } = tag;

    /// <summary>The offset that it passes to the query to continue.</summary>
    public Offset Offset { get; } = offset ?? throw new ArgumentNullException(nameof(offset));
}
