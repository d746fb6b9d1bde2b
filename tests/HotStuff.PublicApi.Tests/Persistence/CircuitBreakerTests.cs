using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.Persistence.Tests;

/// <summary>While the chain responds, no actor opens a circuit breaker for the others. Here one failure would.</summary>
public sealed class CircuitBreakerTests : IAsyncLifetime
{
    private readonly Tap _link = new(new InMemoryClient(new EventStore(), new() { StorageQuota = 70_000 }));
    private readonly ManualTime _clock = new();
    private readonly App _app;

    public CircuitBreakerTests() => _app = new App(_link, """
        akka.persistence.journal.hotstuff.circuit-breaker { max-failures = 1, reset-timeout = 10m }
        akka.persistence.snapshot-store.hotstuff.circuit-breaker { max-failures = 1, reset-timeout = 10m }
        """, _clock);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _app.DisposeAsync().AsTask();

    [Fact]
    public async Task Actors_recover_and_delete_after_refused_writes()
    {
        var (entity, stale) = (await _app.RecoverAsync("a"), await _app.RecoverAsync("a"));
        await entity.PersistAsync("event");

        Assert.Matches("^failed.*quota", await entity.PersistAsync(new byte[200_000]));
        Assert.StartsWith("failed: another actor", await stale.PersistAsync("stale"));

        Assert.Equal("ok", await (await _app.RecoverAsync("a")).RunAsync(actor => actor.DeleteMessages(1)));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Actors_recover_after_a_refused_snapshot()
    {
        Assert.Contains("quota", await (await _app.RecoverAsync("a")).RunAsync(actor => actor.SaveSnapshot(new byte[200_000])));

        Assert.Null((await _app.RecoverAsync("a")).Snapshot);
    }

    [Fact]
    public async Task An_unreadable_snapshot_fails_only_its_own_actor()
    {
        Assert.True(await _app.SaveAsync("a", 0, day: 1, new Serialized(12345, "", [1])));

        Assert.Contains("12345", (await Assert.ThrowsAnyAsync<Exception>(() => _app.RecoverAsync("a"))).Message);
        Assert.Null((await _app.RecoverAsync("b")).Snapshot);
    }

    [Fact]
    public async Task Saves_wait_outside_the_breaker_for_up_to_five_call_timeouts()
    {
        var resume = new TaskCompletionSource();
        _link.Before = async operation =>
        {
            await resume.Task;
            _clock.Advance(TimeSpan.FromSeconds(operation == EventOperation.ReplaceSnapshot ? 110 : 0));
        };
        var saves = Enumerable.Range(1, 8).Select(number => _app.SaveAsync("a", number, day: 1, $"{number}")).ToList();
        await _app.Snapshots.Ask<ActorIdentity>(new Identify(0)).Soon();

        resume.SetResult();

        Assert.Equal(6, (await Task.WhenAll(saves)).Count(isSaved => isSaved));
        Assert.Equal("6", (await _app.RecoverAsync("a")).Snapshot);
    }

    [Theory]
    [InlineData("End")]
    [InlineData("Delete")]
    public async Task Deletions_of_one_id_do_not_wait_for_each_other(string slow)
    {
        var (resume, seen) = (new TaskCompletionSource(), 0);
        await (await _app.RecoverAsync("a")).PersistAsync("one", "two", "three");
        _link.Before = operation => $"{operation}" == slow && Interlocked.Increment(ref seen) == 1 ? resume.Task : Task.CompletedTask;
        Task[] deletions = [DeleteAsync(1), DeleteAsync(2)];

        await Task.WhenAny(deletions);
        resume.SetResult();
        await Task.WhenAll(deletions);

        Assert.Equal(["three"], (await _app.RecoverAsync("a")).Events);

        Task DeleteAsync(long last) =>
            _app.Journal.Ask<DeleteMessagesSuccess>(asker => new DeleteMessagesTo("a", last, asker), Eventually.Deadline, CancellationToken.None);
    }
}
