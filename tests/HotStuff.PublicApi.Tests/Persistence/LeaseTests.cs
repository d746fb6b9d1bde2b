using Akka.Coordination;
using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.Persistence.Tests;

/// <summary>With the default times, a lease is renewed every 5 s, trusted for 35 s, and taken over after 40 s.</summary>
[Trait("Run", "long")]
public sealed class LeaseTests
{
    private readonly InMemoryClient _chain = new(new EventStore());
    private readonly ManualTime _clock = new();

    [Fact]
    public async Task A_cut_off_holder_reports_the_loss_before_a_watching_contender_takes_over_at_its_first_try()
    {
        var (link, losses) = (new Tap(_chain), 0);
        await using App one = new(link, clock: _clock), other = new(_chain, "akka.coordination.lease.hotstuff.heartbeat-timeout = 11s", _clock);
        var holder = one.Lease("same");
        Assert.True(await holder.Acquire(_ => Interlocked.Increment(ref losses)));
        var (impatient, patient) = (other.Lease("same"), other.Lease("patient"));
        link.Before = _ => new TaskCompletionSource().Task;

        Advance(34);
        Assert.Equal((true, 0), (holder.CheckLease(), losses));
        Advance(1);
        Assert.False(holder.CheckLease());
        await Eventually.Holds(() => losses == 1);
        Advance(4);
        Assert.False(await impatient.Acquire());
        Advance(1);
        Assert.True(await patient.Acquire());
        Assert.False(await impatient.Acquire());
        var unanswered = holder.Acquire();
        Advance(15);
        await Assert.ThrowsAsync<LeaseTimeoutException>(unanswered.Soon);
    }

    [Fact]
    public async Task A_release_frees_the_lease_once_and_only_for_its_holder()
    {
        var link = new Tap(_chain);
        await using var app = new App(link, clock: _clock);
        var (first, second) = (app.Lease("first"), app.Lease("second"));
        Assert.True(await first.Acquire() && await first.Release() && await first.Acquire());

        await _chain.SubmitAsync(link.Requests.Single(request => request.Operation == EventOperation.Release).Bytes);
        await second.Release();

        Assert.False(await second.Acquire());
        await first.Release();
        Assert.False(first.CheckLease());
        Assert.True(await second.Acquire());
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(Latest.Format)]
    public async Task Calls_take_effect_in_their_order_although_the_first_is_slow(int format)
    {
        _chain.TypedFormat = format;
        var (link, resume) = (new Tap(_chain), new TaskCompletionSource());
        await using var app = new App(link, clock: _clock);
        var (mine, other) = (app.Lease("mine"), app.Lease("other"));
        link.Before = operation => operation == EventOperation.Acquire ? resume.Task : Task.CompletedTask;

        var calls = Task.WhenAll(mine.Acquire(), mine.Release());
        resume.SetResult();
        await calls.Soon();

        Assert.True(await other.Acquire());
    }

    [Theory]
    [InlineData(2, 5)]
    [InlineData(3, 0)]
    [InlineData(Latest.Format, 0)]
    public Task An_acquire_that_runs_after_its_release_does_not_keep_the_lease(int format, int seconds) => Task.Run(async () =>
    {
        _chain.TypedFormat = format;
        var link = new Tap(_chain);
        await using var app = new App(link, clock: _clock);
        Assert.True(await app.Lease("mine").Acquire() && await app.Lease("mine").Release());

        await _chain.SubmitAsync(link.Requests.Single(request => request.Operation == EventOperation.Acquire).Bytes);
        Advance(seconds);

        Assert.True(await app.Lease("other").Acquire());
    });

    [Theory]
    [InlineData(CallerKind.Scheduler)]
    [InlineData(CallerKind.Context)]
    public async Task A_lease_that_a_stopped_actor_has_used_serves_others_and_is_renewed(CallerKind kind)
    {
        var resume = new TaskCompletionSource();
        var link = new Tap(_chain) { Before = _ => resume.Task };
        await using var app = new App(link, clock: _clock);

        var calls = StoppedCaller.Start(kind, () => Task.WhenAll(app.Lease("job").Acquire(), app.Lease("job").Release()));
        resume.SetResult();
        await calls.Soon();

        Assert.True(await app.Lease("job").Acquire().Soon());
        Advance(5);
        await Eventually.Holds(() => link.Count(EventOperation.Renew) == 1);
    }

    // Without a synchronization context, continuations run inside Advance, so that virtual time cannot outrun them.
    [Fact]
    public Task Renewals_keep_a_lease_and_holders_never_overlap_while_replicas_pause() => Task.Run(async () =>
    {
        var (link, random, changes) = (new Tap(_chain), new Random(5), 0);
        await using var app = new App(link, clock: _clock);
        Lease[] leases = [app.Lease("a"), app.Lease("b"), app.Lease("c")];
        var last = leases[0];
        await last.Acquire();
        Advance(200);
        Assert.True(last.CheckLease());
        link.Before = link.After = _ => random.Next(2) == 0 ? Task.CompletedTask : Task.Delay(TimeSpan.FromSeconds(random.Next(1, 30)), _clock);

        for (var second = 0; second < 20_000; second++)
        {
            var lease = leases[random.Next(leases.Length)];
            _ = random.Next(300) switch { 0 => lease.Release(), < 25 => lease.Acquire(), _ => null };
            Advance(1);
            var holders = Array.FindAll(leases, one => one.CheckLease());
            Assert.InRange(holders.Length, 0, 1);
            if (holders is [var holder] && holder != last)
                (last, changes) = (holder, changes + 1);
        }

        Assert.InRange(changes, 10, int.MaxValue);
    });

    private void Advance(int seconds) => _clock.Advance(TimeSpan.FromSeconds(seconds));
}
