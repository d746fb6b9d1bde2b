using System.Collections.Concurrent;
using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.Persistence.Tests;

/// <summary>At 250 ms each, Akka's default timeouts allow a journal 40 round trips, and a snapshot store 80.</summary>
[Trait("Run", "long")]
public sealed class RoundTripTests
{
    private readonly Tap _link = new(new InMemoryClient(new EventStore()));

    [Fact]
    public async Task A_burst_of_16_MB_and_its_deletion_take_few_round_trips()
    {
        await using var app = new App(_link);
        List<IPersistentEnvelope> burst =
            [.. Enumerable.Range(1, 16_000).Select(i => new AtomicWrite(new Persistent(new byte[1000], i, "a", writerGuid: "writer")))];

        Assert.InRange(await CountAsync<WriteMessagesSuccessful>(app.Journal, asker => new WriteMessages(burst, asker, 1)), 1, 8);
        Assert.InRange(await CountAsync<DeleteMessagesSuccess>(app.Journal, asker => new DeleteMessagesTo("a", 16_000, asker)), 1, 5);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_largest_snapshot_is_saved_and_loaded_in_20_round_trips_each()
    {
        await using var app = new App(_link);
        var save = new SaveSnapshot(new("a", 1, DateTime.UnixEpoch), new byte[(64 << 20) - 100]);

        // The first use of an empty space takes one more, to look for the events of a renamed application.
        Assert.InRange(await CountAsync<SaveSnapshotSuccess>(app.Snapshots, _ => save), 1, 20 + 1);
        Assert.InRange(await CountAsync<LoadSnapshotResult>(app.Snapshots, _ => new LoadSnapshot("a", SnapshotSelectionCriteria.Latest, 1)), 1, 20);
    }

    // Without a synchronization context, a response runs the plugin up to its next wait, so the count does not depend on timing.
    private Task<int> CountAsync<TReply>(IActorRef plugin, Func<IActorRef, object> message) => Task.Run(async () =>
    {
        var (inFlight, roundTrips) = (new ConcurrentQueue<TaskCompletionSource>(), 0);
        _link.Route = async (_, execute) =>
        {
            var response = new TaskCompletionSource();
            inFlight.Enqueue(response);
            await response.Task;
            await execute();
        };
        var reply = plugin.Ask<object>(message, Eventually.Deadline, CancellationToken.None);
        // The snapshot store sends each request to itself once more.
        await plugin.Ask<ActorIdentity>(new Identify(0)).Soon();
        await plugin.Ask<ActorIdentity>(new Identify(0)).Soon();
        for (; !inFlight.IsEmpty; roundTrips++)
        {
            for (var due = inFlight.Count; due > 0 && inFlight.TryDequeue(out var next); due--)
                next.SetResult();
        }

        Assert.IsType<TReply>(await reply);
        return roundTrips;
    });
}
