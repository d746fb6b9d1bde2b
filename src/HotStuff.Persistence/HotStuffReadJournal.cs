using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace HotStuff.Persistence;

/// <summary>Akka's eight standard queries. Offsets are <see cref="Sequence"/> numbers in the chain's order, so none is skipped.</summary>
public sealed class HotStuffReadJournal : IPersistenceIdsQuery, ICurrentPersistenceIdsQuery, IEventsByPersistenceIdQuery,
    ICurrentEventsByPersistenceIdQuery, IEventsByTagQuery, ICurrentEventsByTagQuery, IAllEventsQuery, ICurrentAllEventsQuery
{
    /// <summary>The plugin id for <c>ReadJournalFor</c>.</summary>
    public const string Identifier = "akka.persistence.query.journal.hotstuff";

    private readonly StoreClient _store;
    private readonly Payloads _payloads;
    private readonly EventAdapters _adapters;

    internal HotStuffReadJournal(ExtendedActorSystem system, Config config)
    {
        var (persistence, journal) = (Akka.Persistence.Persistence.Instance.Apply(system), config.GetString("write-plugin"));
        journal = string.IsNullOrEmpty(journal) ? system.Settings.Config.GetString("akka.persistence.journal.plugin") : journal;
        _store = StoreClient.Of(system, config, PluginSections.Journal(system.Settings.Config, journal));
        _payloads = new Payloads(system);
        _adapters = persistence.AdaptersFor(journal);
    }

    /// <inheritdoc/>
    public Source<string, NotUsed> PersistenceIds() => Ids(isLive: true);

    /// <inheritdoc/>
    public Source<string, NotUsed> CurrentPersistenceIds() => Ids(isLive: false);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> EventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        Events(Reader(EventIndex.ById, persistenceId, isLive: true), Math.Max(fromSequenceNr, 1), toSequenceNr);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        Events(Reader(EventIndex.ById, persistenceId), Math.Max(fromSequenceNr, 1), toSequenceNr);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> EventsByTag(string tag, Offset? offset) =>
        Events(Reader(EventIndex.ByTag, StoreClient.Checked(tag, "the tag"), isLive: true), After(offset));

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset? offset) =>
        Events(Reader(EventIndex.ByTag, StoreClient.Checked(tag, "the tag")), After(offset));

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> AllEvents(Offset? offset) => Events(Reader(EventIndex.All, "", isLive: true), After(offset));

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentAllEvents(Offset? offset) => Events(Reader(EventIndex.All, ""), After(offset));

    private static long After(Offset? offset) => offset switch
    {
        null or NoOffset => 1,
        Sequence sequence => Math.Clamp(sequence.Value, 0, long.MaxValue - 1) + 1,
        FromEnd { Count: > 0 and <= EventLimits.Rewind } last => -last.Count,
        _ => throw new ArgumentException(
            $"the offset is {offset}; allowed: NoOffset, Sequence, or FromEnd with up to {EventLimits.Rewind} events", nameof(offset)),
    };

    // With the buffer, a stream completes after its last element without waiting for more demand.
    private static Source<IndexEntry, NotUsed> Entries(IndexReader reader, long first, long last) =>
        Source.From(() => reader.ReadAsync(first, last)).SelectMany(page => page).Buffer(16, OverflowStrategy.Backpressure);

    private IndexReader Reader(EventIndex index, string name, bool isLive = false) => new(_store, index, name, isLive);

    private Source<string, NotUsed> Ids(bool isLive) =>
        Entries(Reader(EventIndex.Ids, "", isLive), 1, long.MaxValue).Select(entry => entry.Id);

    private Source<EventEnvelope, NotUsed> Events(IndexReader reader, long first, long last = long.MaxValue) =>
        Entries(reader, first, last).SelectMany(entry =>
        {
            var (record, (value, manifest)) = (entry.Record, _payloads.Read(entry.Record.Payload));
            var offset = StoredOffsets.Of(record.Offset, entry.History);
            return _adapters.Get(value.GetType()).FromJournal(value, manifest).Events.Select(adapted =>
                new EventEnvelope(offset, entry.Id, entry.Sequence, adapted, record.Ticks, record.Tags));
        });
}

internal sealed class ReadJournalProvider(ExtendedActorSystem system, Config config) : IReadJournalProvider
{
    public IReadJournal GetReadJournal() => new HotStuffReadJournal(system, config);
}
