using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

namespace HotStuff.Persistence;

/// <summary>The snapshot store.</summary>
internal sealed class ChainSnapshotStore(Config config) : SnapshotStore
{
    private const int DeletionsInFlight = 256;

    // An epoch may raise the chain's format.
    private static readonly TimeSpan FormatCheckInterval = TimeSpan.FromMinutes(1);

    private readonly StoreClient _store = StoreClient.Of(Context.System, config);
    private readonly Payloads _payloads = Payloads.Of(Context.System, Context.Self.Path.Name, config);
    private readonly RequestOrder _order = new();

    // When the replicas last did not know ReplaceSnapshot.
    private volatile StrongBox<long>? _oldFormatAt;

    public override async Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        await _store.CheckHealthAsync(await base.CheckHealthAsync(cancellationToken), cancellationToken);

    protected override bool AroundReceive(Receive receive, object message)
    {
        switch (message is SaveSnapshot save ? Serialize(save) : message)
        {
            case LoadSnapshot:
                return RecoveryReads.Begin(Sender).Handle(receive, message);
            case SaveSnapshotFailure failure:
                // Akka would clean up by deleting that sequence number, and with it an earlier snapshot that was acknowledged.
                Sender.Tell(failure);
                return true;
            case var other:
                return base.AroundReceive(receive, other);
        }
    }

    protected override async Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        if (!StoreClient.IsValidId(persistenceId))
            return null;
        using var entered = await _order.EnterAsync(persistenceId);
        var info = await SelectAsync(persistenceId, criteria, cancellationToken);
        RecoveryReads.Current.IsSnapshotCurrent = async () => await SelectAsync(persistenceId, criteria, _store.Stopped) == info;
        if (info is null)
            return null;
        var metadata = new SnapshotMetadata(persistenceId, info.Sequence, new DateTime(info.Ticks, DateTimeKind.Utc));
        return new SelectedSnapshot(metadata, _payloads.Read(await new Blobs(_store).DownloadAsync(info, cancellationToken)).Value);
    }

    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        using var entered = await _order.EnterAsync(metadata.PersistenceId);
        // Read before the upload, so that a slow save cannot replace one that began later.
        long? saves = _oldFormatAt is { } seen && _store.Clock.GetElapsedTime(seen.Value) < FormatCheckInterval
            ? null
            : (await new IndexReader(_store, EventIndex.ById, metadata.PersistenceId).EndAsync(cancellationToken)).Saves;
        await new Blobs(_store).UploadAsync(((WireWriter)snapshot).Memory, isKept: true, SubmitAsync, cancellationToken);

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
        using var entered = await _order.EnterAsync(persistenceId);
        await foreach (var chunk in ListAsync(persistenceId, criteria, cancellationToken).Chunk(DeletionsInFlight))
        {
            await Task.WhenAll(chunk.Select(info => _store.SubmitAsync(
                _store.Request(EventOperation.DeleteSnapshot, persistenceId).Number(info.Sequence).Text(info.Upload), cancellationToken)));
        }
    }

    /// <summary>Runs outside the circuit breaker, so that one actor's bad id or snapshot cannot open it for all.</summary>
    private object Serialize(SaveSnapshot save)
    {
        try
        {
            StoreClient.Checked(save.Metadata.PersistenceId, "the persistence id");
            var bytes = _payloads.Write(save.Snapshot);
            StoreClient.RequireAtMost(EventLimits.SnapshotBytes, bytes.Length, "the snapshot");
            return new SaveSnapshot(save.Metadata, bytes);
        }
        catch (Exception rejection)
        {
            return new SaveSnapshotFailure(save.Metadata, rejection);
        }
    }

    /// <summary>Returns false if the chain's format lacks the command.</summary>
    private async Task<bool> TryReplaceAsync(SnapshotMetadata metadata, WireWriter blob, long saves, CancellationToken cancellation)
    {
        var command = _store.Request(EventOperation.ReplaceSnapshot, metadata.PersistenceId).Number(metadata.SequenceNr);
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
            throw new InvalidOperationException("another actor with this persistence id has changed its snapshots meanwhile", rejection);
        }
    }

    /// <summary>Before typed format 3 the replicas keep the snapshot with the later time, so this one's must exceed the other's.</summary>
    private async Task SaveWithLaterTimeAsync(SnapshotMetadata metadata, WireWriter blob, CancellationToken cancellation)
    {
        var (id, sequence) = (metadata.PersistenceId, metadata.SequenceNr);
        var replaced = await SelectAsync(id, new(sequence, DateTime.MaxValue, sequence), cancellation);
        var ticks = Math.Clamp((replaced?.Ticks + 1) ?? 0, metadata.Timestamp.Ticks, DateTime.MaxValue.Ticks);
        var command = _store.Request(EventOperation.SaveSnapshot, id).Number(sequence).Number(ticks).Raw(blob.Span);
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
            var (list, _) = await _store.ReadAsync(_store.Request(EventOperation.Snapshots, id).Number(highest), cancellation);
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
