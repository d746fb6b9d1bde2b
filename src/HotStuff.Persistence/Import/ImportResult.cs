namespace HotStuff.Persistence;

/// <summary>What an import has found to be equal on both sides, including what earlier attempts copied.</summary>
public sealed class ImportResult
{
    internal ImportResult(long persistenceIds, long events, long taggedEvents, long snapshots, IReadOnlyList<ProjectionOffset> offsets) =>
        (PersistenceIds, Events, TaggedEvents, Snapshots, Offsets) = (persistenceIds, events, taggedEvents, snapshots, offsets);

    /// <summary>The number of ids that have events, snapshots or a highest sequence number.</summary>
    public long PersistenceIds { get; }

    /// <summary>The number of events.</summary>
    public long Events { get; }

    /// <summary>The number of events that have a tag on the chain.</summary>
    public long TaggedEvents { get; }

    /// <summary>The number of snapshots.</summary>
    public long Snapshots { get; }

    /// <summary>The positions on the chain, in the order of <see cref="ImportOptions.Offsets"/>.</summary>
    public IReadOnlyList<ProjectionOffset> Offsets { get; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"both sides have {Events} events and {Snapshots} snapshots of {PersistenceIds} persistence ids; {TaggedEvents} events have tags";
}
