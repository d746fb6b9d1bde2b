using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

namespace HotStuff.Persistence;

/// <summary>The snapshot store. Its calls pass through <see cref="SnapshotRequests"/>, so they get and return bytes.</summary>
internal sealed class ChainSnapshotStore(Config config) : SnapshotStore
{
    private const int DeletionsInFlight = 256;

    // An epoch may raise the chain's format.
    private static readonly TimeSpan FormatCheckInterval = TimeSpan.FromMinutes(1);

    private readonly StoreClient _store = StoreClient.Of(Context.System, config);
    private readonly SnapshotRequests _requests = new(
        Context.Self,
        Payloads.OfSnapshotStore(Context.System, Context.Self.Path.Name, config),
        StoreClient.Of(Context.System, config).Clock,
        config.GetTimeSpan("circuit-breaker.call-timeout"));

    // When the replicas last did not know ReplaceSnapshot.
    private volatile StrongBox<long>? _oldFormatAt;

    public override async Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        await _store.CheckHealthAsync(await base.CheckHealthAsync(cancellationToken), cancellationToken);

    protected override bool AroundReceive(Receive receive, object message)
    {
        switch (message)
        {
            case LoadSnapshot or SaveSnapshot or DeleteSnapshot or DeleteSnapshots:
                _ = _requests.HandleAsync(message, Sender);
                return true;
            case SnapshotRequests.Admitted(var request, var actor):
                return request is LoadSnapshot ? RecoveryReads.Begin(actor).Handle(receive, request) : receive(request);
            case SaveSnapshotFailure failure:
                // Akka would clean up by deleting that sequence number, and with it an earlier snapshot that was acknowledged.
                Sender.Tell(failure);
                return true;
            default:
                return base.AroundReceive(receive, message);
        }
    }

    protected override async Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        if (!StoreClient.IsValidId(persistenceId))
            return null;
        // The journal's own check comes too late if the import ends between the two reads.
        await _store.Import.CheckAsync(hasData: false, cancellationToken);
        var info = await SelectAsync(persistenceId, criteria, cancellationToken);
        RecoveryReads.Current.IsSnapshotCurrent = async () => await SelectAsync(persistenceId, criteria, _store.Stopped) == info;
        if (info is null)
            return null;
        var metadata = new SnapshotMetadata(persistenceId, info.Sequence, new DateTime(info.Ticks, DateTimeKind.Utc));
        return new SelectedSnapshot(metadata, await new Blobs(_store).DownloadAsync(info, cancellationToken));
    }

    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        var upload = (SnapshotRequests.Upload)snapshot;
        // Read before the upload, so that a slow save cannot replace one that began later.
        long? saves = _oldFormatAt is { } seen && _store.Clock.GetElapsedTime(seen.Value) < FormatCheckInterval
            ? null
            : (await new IndexReader(_store, EventIndex.ById, metadata.PersistenceId).EndAsync(cancellationToken)).Saves;
        try
        {
            if (!upload.IsImported)
                await _store.Import.CheckWriteAsync(metadata.PersistenceId, hasData: saves > 0, cancellationToken);
            await new Blobs(_store).UploadAsync(upload.Bytes, isKept: true, SubmitAsync, cancellationToken);
        }
        catch (StoreException refusal)
        {
            upload.Refusal = refusal;
        }

        async Task SubmitAsync(WireWriter blob)
        {
            if (saves is null || !await TryReplaceAsync(metadata, blob, saves.Value, cancellationToken))
                await SaveWithLaterTimeAsync(metadata, blob, cancellationToken);
        }
    }

    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        var latest = metadata.Timestamp == DateTime.MinValue ? DateTime.MaxValue : metadata.Timestamp;
        return DeleteAsync(metadata.PersistenceId, new(metadata.SequenceNr, latest, metadata.SequenceNr), cancellationToken);
    }

    protected override async Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        if (!StoreClient.IsValidId(persistenceId))
            return;
        await _store.Import.CheckWriteAsync(persistenceId, hasData: false, cancellationToken);
        await foreach (var chunk in ListAsync(persistenceId, criteria, cancellationToken).Chunk(DeletionsInFlight))
            await Task.WhenAll(chunk.Select(info => _store.SubmitAsync(Deletion(info), cancellationToken)));

        WireWriter Deletion(SnapshotInfo info) =>
            StoreClient.Request(EventOperation.DeleteSnapshot, persistenceId).Number(info.Sequence).Text(info.Upload);
    }

    /// <summary>Returns false if the chain's format lacks the command.</summary>
    private async Task<bool> TryReplaceAsync(SnapshotMetadata metadata, WireWriter blob, long saves, CancellationToken cancellation)
    {
        var command = StoreClient.Request(EventOperation.ReplaceSnapshot, metadata.PersistenceId).Number(metadata.SequenceNr);
        try
        {
            await _store.SubmitAsync(command.Number(metadata.Timestamp.Ticks).Raw(blob.Span).Number(saves), cancellation);
            return true;
        }
        catch (StoreException rejection) when (rejection.Status == EventStatus.Malformed)
        {
            _oldFormatAt = new(_store.Clock.GetTimestamp());
            return false;
        }
        catch (StoreException rejection) when (rejection.Status == EventStatus.Conflict)
        {
            throw new StoreException(rejection.Status, "another actor with this persistence id has changed its snapshots meanwhile");
        }
    }

    /// <summary>Before typed format 3 the replicas keep the snapshot with the later time, so this one's must exceed the other's.</summary>
    private async Task SaveWithLaterTimeAsync(SnapshotMetadata metadata, WireWriter blob, CancellationToken cancellation)
    {
        var (id, sequence) = (metadata.PersistenceId, metadata.SequenceNr);
        var replaced = await SelectAsync(id, new(sequence, DateTime.MaxValue, sequence), cancellation);
        var ticks = Math.Clamp((replaced?.Ticks + 1) ?? 0, metadata.Timestamp.Ticks, DateTime.MaxValue.Ticks);
        var command = StoreClient.Request(EventOperation.SaveSnapshot, id).Number(sequence).Number(ticks).Raw(blob.Span);
        await _store.SubmitAsync(command, cancellation);
    }

    private ValueTask<SnapshotInfo?> SelectAsync(string id, SnapshotSelectionCriteria criteria, CancellationToken cancellation) =>
        ListAsync(id, criteria, cancellation).FirstOrDefaultAsync(cancellation);

    /// <summary>Newest first, and linearizable: the events after a stale snapshot may have been deleted.</summary>
    private async IAsyncEnumerable<SnapshotInfo> ListAsync(
        string id, SnapshotSelectionCriteria criteria, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (highest, count) = (criteria.MaxSequenceNr, EventLimits.SnapshotsPerList);
        while (count == EventLimits.SnapshotsPerList && highest >= Math.Max(criteria.MinSequenceNr, 0))
        {
            var (list, _) = await _store.ReadAsync(StoreClient.Request(EventOperation.Snapshots, id).Number(highest), cancellation);
            for (count = 0; list.HasMore; count++)
            {
                var info = SnapshotInfo.Read(list);
                highest = info.Sequence - 1;
                if (info.Sequence >= criteria.MinSequenceNr
                    && info.Ticks >= (criteria.MinTimestamp?.Ticks ?? 0) && info.Ticks <= criteria.MaxTimeStamp.Ticks)
                {
                    yield return info;
                }
            }
        }
    }
}
