using Akka.Actor;
using Akka.Persistence;

namespace HotStuff.Persistence;

/// <summary>
/// The part of the snapshot store that runs outside Akka's circuit breaker: each id's queue, serialization, and the replicas' refusals.
/// Inside, one actor could open the breaker for all.
/// </summary>
internal sealed class SnapshotRequests(IActorRef store, Payloads payloads, TimeProvider clock, TimeSpan callTimeout)
{
    // Bounds the queue of an actor that keeps saving faster than the chain stores.
    private const int MaxWaitInTimeouts = 5;

    private readonly RequestOrder _order = new();

    /// <summary>Sends the actor one response. The responses for an id keep the order of its queue.</summary>
    public async Task HandleAsync(object request, IActorRef actor)
    {
        var (id, failure) = Describe(request);
        IDisposable? entered = null;
        try
        {
            // Before the wait, because the actor may change its state.
            request = request is SaveSnapshot save ? Serialize(save) : request;
            var queuedAt = clock.GetTimestamp();
            entered = await _order.EnterAsync(id ?? "");
            if (callTimeout > TimeSpan.Zero && clock.GetElapsedTime(queuedAt) / MaxWaitInTimeouts > callTimeout)
                throw new TimeoutException("the request has waited too long for earlier ones of this persistence id; save fewer snapshots");
            // The circuit breaker bounds this wait.
            var response = await store.Ask<object>(new Admitted(request, actor), Timeout.InfiniteTimeSpan, CancellationToken.None);
            actor.Tell(request is SaveSnapshot { Snapshot: Upload { Refusal: { } cause } } ? failure(cause) : Deserialize(response), store);
        }
        catch (Exception cause)
        {
            actor.Tell(failure(cause), store);
        }
        finally
        {
            entered?.Dispose();
        }
    }

    private static (string? Id, Func<Exception, object> Failure) Describe(object request) => request switch
    {
        SaveSnapshot { Metadata: var metadata } => (metadata.PersistenceId, cause => new SaveSnapshotFailure(metadata, cause)),
        DeleteSnapshot { Metadata: var metadata } => (metadata.PersistenceId, cause => new DeleteSnapshotFailure(metadata, cause)),
        DeleteSnapshots delete => (delete.PersistenceId, cause => new DeleteSnapshotsFailure(delete.Criteria, cause)),
        _ => (((LoadSnapshot)request).PersistenceId, cause => new LoadSnapshotFailed(cause)),
    };

    private SaveSnapshot Serialize(SaveSnapshot save)
    {
        StoreClient.Checked(save.Metadata.PersistenceId, "the persistence id");
        var bytes = payloads.Write(save.Snapshot is StoredItem imported ? imported.Value : save.Snapshot);
        StoreClient.RequireAtMost(EventLimits.SnapshotBytes, bytes.Length, "the snapshot");
        return new SaveSnapshot(save.Metadata, new Upload(bytes.Memory, IsImported: save.Snapshot is StoredItem));
    }

    private object Deserialize(object response) => response is LoadSnapshotResult { Snapshot: { } found } result
        ? new LoadSnapshotResult(new(found.Metadata, payloads.Read((ReadOnlyMemory<byte>)found.Snapshot).Value), result.ToSequenceNr)
        : response;

    /// <summary>A request that has left its queue.</summary>
    internal sealed record Admitted(object Request, IActorRef Actor) : INoSerializationVerificationNeeded;

    /// <summary>A serialized snapshot.</summary>
    internal sealed record Upload(ReadOnlyMemory<byte> Bytes, bool IsImported)
    {
        public StoreException? Refusal { get; set; }
    }
}
