using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using HotStuff.Persistence;

namespace Sharding;

/// <summary>Copies events and the latest snapshots from the default plugins, those of the chain, into an empty database.</summary>
/// <remarks>The actor system must have no event adapters, which would change the events a second time.</remarks>
public static class MoveOut
{
    public static async Task RunAsync(ActorSystem system, string journalId, string snapshotStoreId)
    {
        var plugins = Persistence.Instance.Apply(system);
        var (journal, snapshots) = (plugins.JournalFor(journalId), plugins.SnapshotStoreFor(snapshotStoreId));
        var queries = system.ReadJournalFor<HotStuffReadJournal>(HotStuffReadJournal.Identifier);
        var (self, responses) = Source.ActorRef<object>(16, OverflowStrategy.Fail)
            .Where(response => response is not (WriteMessagesSuccessful or WriteMessagesFailed))
            .ToMaterialized(Sink.Queue<object>(), Keep.Both).Run(system);

        // One write at a time keeps the order.
        await foreach (var one in queries.CurrentAllEvents(Offset.NoOffset()).RunAsAsyncEnumerable(system))
            await WriteAsync(new Persistent(new Tagged(one.Event, one.Tags), one.SequenceNr, one.PersistenceId, timestamp: one.Timestamp));

        await foreach (var id in queries.CurrentPersistenceIds().RunAsAsyncEnumerable(system))
        {
            // A journal learns a highest number only from an event.
            if (await HighestAsync(plugins.JournalFor(""), id) is var highest && highest > await HighestAsync(journal, id))
            {
                await WriteAsync(new Persistent("deleted", highest, id));
                await AskAsync<DeleteMessagesSuccess>(journal, new DeleteMessagesTo(id, highest, self));
            }

            var load = new LoadSnapshot(id, SnapshotSelectionCriteria.Latest, long.MaxValue);
            if (await AskAsync<LoadSnapshotResult>(plugins.SnapshotStoreFor(""), load) is { Snapshot: { } latest })
                await AskAsync<SaveSnapshotSuccess>(snapshots, new SaveSnapshot(latest.Metadata, latest.Snapshot));
        }

        Task WriteAsync(Persistent one) => AskAsync<WriteMessageSuccess>(journal, new WriteMessages([new AtomicWrite(one)], self, 0));

        async Task<long> HighestAsync(IActorRef plugin, string id) =>
            (await AskAsync<RecoverySuccess>(plugin, new ReplayMessages(1, 0, 0, id, self))).HighestSequenceNr;

        async Task<T> AskAsync<T>(IActorRef plugin, object request)
        {
            plugin.Tell(request, self);
            var response = (await responses.PullAsync().WaitAsync(TimeSpan.FromMinutes(2))).Value;
            return response is T expected ? expected : throw new InvalidOperationException($"{request} failed: {response}");
        }
    }
}
