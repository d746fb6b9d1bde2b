using Akka.Actor;
using Akka.Persistence;

namespace HotStuff.Persistence;

/// <summary>Writes imported data to the chain.</summary>
internal sealed class ImportWriter(ActorSystem system, string journalId, string snapshotStoreId, CancellationToken cancellation)
{
    // Batches are sent one after another, to keep the order. Larger ones would delay the chain's other clients.
    private const int BatchBytes = 256 * 1024;

    private readonly StoreClient _store = StoreClient.Of(system, PluginSections.Journal(system.Settings.Config, journalId));
    private readonly Payloads _payloads =
        Payloads.OfJournal(system, journalId, PluginSections.Journal(system.Settings.Config, journalId));
    private volatile bool _isMarked;

    /// <summary>The replicas check this too, but do not name the event.</summary>
    public static async IAsyncEnumerable<StoredItem> CheckOrderAsync(IAsyncEnumerable<StoredItem> events)
    {
        var highest = new Dictionary<string, long>();
        await foreach (var one in events)
        {
            if (highest.GetValueOrDefault(one.Id) is var previous && one.Sequence <= previous)
                throw new InvalidDataException($"the source has event {one} after number {previous}; the numbers of an id must increase");
            highest[one.Id] = one.Sequence;
            yield return one;
        }
    }

    public async Task<long> EndAsync() => (await new IndexReader(_store, EventIndex.All, "").EndAsync(cancellation)).Position;

    public long History => _store.History;

    public async Task<bool> IsUnfinishedAsync() => (await new ImportMark(_store).ReadAsync(cancellation)).Holder.Length > 0;

    /// <summary>A space with data is marked only before a write, so that a mistaken import does not stop its application.</summary>
    public async Task BeginAsync()
    {
        if ((await new IndexReader(_store, EventIndex.Ids, "").EndAsync(cancellation)).Position == 0)
            await MarkAsync();
    }

    public Task FinishAsync() => TrySubmitAsync(new ImportMark(_store).ClearAsync);

    /// <summary>Returns false if somebody else has written to the space.</summary>
    public async Task<bool> TryAppendAsync(IAsyncEnumerable<StoredItem> events, long offset, ImportStep step)
    {
        await foreach (var (batch, count) in BatchesAsync(events))
        {
            var command = StoreClient.Request(EventOperation.Import, "").Number(offset);
            if (!await TryWriteAsync(timeout => _store.SubmitAsync(command, batch.Memory, isKept: false, timeout)))
                return false;
            offset += count;
            step.Add(count);
        }

        return true;
    }

    public Task<bool> TryRaiseHighestAsync(string id, long highest) => StoreClient.IsValidId(id)
        ? TryWriteAsync(timeout => _store.SubmitAsync(StoreClient.Request(EventOperation.ImportHighest, id).Number(highest), timeout))
        : throw new InvalidDataException($"the persistence id \"{id}\" is not valid text of at most {EventLimits.NameBytes} bytes");

    public async Task SaveAsync(StoredItem snapshot)
    {
        await MarkAsync();
        var save = new SaveSnapshot(new(snapshot.Id, snapshot.Sequence, new DateTime(snapshot.Ticks, DateTimeKind.Utc)), snapshot);
        var store = Akka.Persistence.Persistence.Instance.Apply(system).SnapshotStoreFor(snapshotStoreId);
        if (await store.Ask(save, PluginReader.Timeout, cancellation) is SaveSnapshotFailure { Cause: var cause })
            throw new InvalidDataException($"snapshot {snapshot} could not be stored: {cause.Message}", cause);
    }

    private async IAsyncEnumerable<(WireWriter Batch, int Count)> BatchesAsync(IAsyncEnumerable<StoredItem> events)
    {
        var (batch, count, entries) = (new WireWriter(), 0, 0);
        await foreach (var one in events)
        {
            var (bytes, added) = Encode(one);
            if (count > 0 && (batch.Length + bytes.Length > BatchBytes || entries + added > EventLimits.EntriesPerWrite))
            {
                yield return (batch, count);
                (batch, count, entries) = (new WireWriter(), 0, 0);
            }

            batch.Raw(bytes.Span);
            (count, entries) = (count + 1, entries + added);
        }

        if (count > 0)
            yield return (batch, count);
    }

    private (WireWriter Bytes, int Entries) Encode(StoredItem one)
    {
        try
        {
            var id = StoreClient.Checked(one.Id, "the persistence id");
            var tags = Array.ConvertAll(one.Tags, tag => StoreClient.Checked(tag, "a tag"));
            StoreClient.RequireAtMost(EventLimits.TagsPerEvent, tags.Length, "the event", "tags");
            var payload = _payloads.Write(one.Value, one.Manifest, ImportedEvent.MinPayloadBytes(_store.Space, id, tags));
            var imported = new ImportedEvent(id, one.Sequence, one.Ticks, tags, payload.Memory);
            var bytes = imported.Write();
            StoreClient.RequireAtMost(EventLimits.WriteBytes, bytes.Length, "the event");
            return (bytes, imported.Entries);
        }
        catch (Exception rejection)
        {
            throw new InvalidDataException($"event {one} cannot be stored: {rejection.Message}", rejection);
        }
    }

    private async Task MarkAsync() => _isMarked = _isMarked || await TrySubmitAsync(new ImportMark(_store).SetAsync);

    private async Task<bool> TryWriteAsync(Func<CancellationToken, Task> submit)
    {
        await MarkAsync();
        return await TrySubmitAsync(submit);
    }

    private async Task<bool> TrySubmitAsync(Func<CancellationToken, Task> submit)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(PluginReader.Timeout);
        try
        {
            await submit(timeout.Token);
            return true;
        }
        catch (StoreException rejection) when (rejection.Status == EventStatus.Conflict)
        {
            return false;
        }
        catch (StoreException rejection) when (rejection.Status == EventStatus.Malformed)
        {
            throw new InvalidOperationException(
                "an import needs a chain of --typed-format 3 or later: "
                + $"run hotstuff epoch draft --typed-format {Consensus.ProtocolLimits.LatestTypedFormat}",
                rejection);
        }
        catch (OperationCanceledException silence) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"the chain has not responded for {PluginReader.Timeout}; run the import again later", silence);
        }
    }
}
