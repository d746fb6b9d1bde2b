using Akka.Coordination;

namespace HotStuff.Persistence.Tests;

/// <summary>With the default times, a lease is renewed every 5 s, trusted for 35 s, and taken over after 40 s.</summary>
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
