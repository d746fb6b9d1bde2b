using System.Runtime.CompilerServices;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

namespace HotStuff.Persistence;

/// <summary>The snapshot store.</summary>
internal sealed class ChainSnapshotStore : SnapshotStore
{
    private readonly StoreClient _store = StoreClient.Of(Context.System);
    private readonly Payloads _payloads = new(Context.System);
    private readonly RequestOrder _order = new();

    public override async Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        await _store.CheckHealthAsync(await base.CheckHealthAsync(cancellationToken), cancellationToken);

    protected override async Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        using var entered = await _order.EnterAsync(persistenceId);
        if (await ListAsync(persistenceId, criteria, cancellationToken).FirstOrDefaultAsync(cancellationToken) is not { } info)
            return null;
        var bytes = new WireWriter();
        while (bytes.Length < info.Length)
        {
            var query = _store.Request(EventOperation.Download, info.Upload).Number(bytes.Length);
            bytes.Raw((await _store.QueryAsync(query, atLeast: null, cancellationToken)).Rest.Span);
        }

        var metadata = new SnapshotMetadata(persistenceId, info.Sequence, new DateTime(info.Ticks, DateTimeKind.Utc));
        return new SelectedSnapshot(metadata, _payloads.Read(bytes.Memory).Value);
    }

    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        var bytes = _payloads.Write(snapshot);
        StoreClient.RequireAtMost(EventLimits.SnapshotBytes, bytes.Length, "the snapshot");
        var command = _store.Request(EventOperation.SaveSnapshot, metadata.PersistenceId)
            .Number(metadata.SequenceNr).Number(metadata.Timestamp.Ticks);
        using var entered = await _order.EnterAsync(metadata.PersistenceId);
        await _store.SubmitAsync(command, bytes.Memory, isKept: true, cancellationToken);
    }

    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        var latest = metadata.Timestamp == DateTime.MinValue ? DateTime.MaxValue : metadata.Timestamp;
        return DeleteAsync(metadata.PersistenceId, new(metadata.SequenceNr, latest, metadata.SequenceNr), cancellationToken);
    }

    protected override async Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        using var entered = await _order.EnterAsync(persistenceId);
        await foreach (var chunk in ListAsync(persistenceId, criteria, cancellationToken).Chunk(EventLimits.SnapshotsPerList))
        {
            await Task.WhenAll(chunk.Select(info => _store.SubmitAsync(
                _store.Request(EventOperation.DeleteSnapshot, persistenceId).Number(info.Sequence).Text(info.Upload), cancellationToken)));
        }
    }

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
