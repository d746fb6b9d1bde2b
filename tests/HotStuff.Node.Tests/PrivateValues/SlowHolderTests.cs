namespace HotStuff.PrivateValues.Tests;

[Trait("Run", "long")]
public sealed class SlowHolderTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_reader_leaves_a_slow_holder_for_one_that_has_restarted_or_delivered_another_value_meanwhile(bool restarts)
    {
        await using var world = new ValueWorld();
        var (alpha, delta) = (await world.StartAsync("alpha"), await world.StartAsync("delta"));
        var network = new SlowDelta(world, delta.Id);
        var beta = await world.StartAsync("beta", network);
        var value = await alpha.StoreAsync("bill", "beta,delta", length: 1_000_000);
        await alpha.WorkAsync();
        await delta.WorkAsync();
        if (restarts)
            await world.StopAsync("alpha");
        network.Meanwhile = async () => await (restarts
            ? (await world.StartAsync("alpha")).WorkAsync()
            : beta.OpenAsync(await alpha.StoreAsync("note", "beta")));

        await beta.WorkAsync();

        Assert.Equal("bill", await beta.OpenAsync(value));
        // Alpha gets its next chance after 30 s. Delta alone would need 15 responses.
        Assert.InRange(network.Responses, 1, 4);
    }

    [Fact]
    public async Task A_reader_leaves_a_slow_sender_for_a_reader_that_has_got_the_value_meanwhile()
    {
        await using var world = new ValueWorld();
        var (alpha, delta) = (await world.StartAsync("alpha"), await world.StartAsync("delta"));
        var timers = new ManualTime();
        world.Time.Timers = timers;
        var network = new Trickling(world, timers, delta.Id) { Meanwhile = alpha.WorkAsync };
        var beta = await world.StartAsync("beta", network);
        var value = await delta.StoreAsync("bill", "alpha,beta", length: 3_000_000);
        await delta.WorkAsync();

        await (await beta.Holder.HoldingOfAsync(delta.Id, CancellationToken.None)).FetchAsync([value.Id], isDamaged: false, CancellationToken.None);

        Assert.Equal("bill", await beta.OpenAsync(value));
        Assert.InRange(world.Time.Shift, TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(60));
    }

    [Fact]
    public async Task A_host_refills_a_lost_value_that_a_caller_was_fetching_during_the_check_and_has_given_up()
    {
        await using var world = new ValueWorld();
        var (alpha, _) = (await world.StartAsync("alpha"), await world.StartAsync("beta"));
        var value = await alpha.StoreAsync("passport", "beta", length: 20_000);
        await world.SettleAsync();
        await world.StopAsync("beta");
        Directory.Delete(world.PathOf("beta"), recursive: true);
        var beta = await world.StartAsync("beta");
        var holding = await beta.Holder.HoldingOfAsync(alpha.Id, CancellationToken.None);
        using (holding.Claims.Take([value.Id], CancellationToken.None))
            await world.SettleAsync();

        await world.SettleAsync();

        Assert.Equal(["alpha", "beta"], world.PlacesOf("passport"));
    }

    [Fact]
    public async Task A_host_refills_a_lost_value_that_was_revoked_during_the_check_and_is_granted_again()
    {
        await using var world = new ValueWorld();
        var (alpha, _) = (await world.StartAsync("alpha"), await world.StartAsync("beta"));
        var value = await alpha.StoreAsync("passport", "beta");
        await world.SettleAsync();
        await world.StopAsync("beta");
        Directory.Delete(world.PathOf("beta"), recursive: true);
        // Gamma's host is down, so beta must keep the value for it.
        await world.StartAsync("gamma");
        await world.StopAsync("gamma");
        await world.StartAsync("delta");
        await alpha.SendAsync(new ValueWorld.Pass(value.Id, "beta", "gamma"));
        await world.StartAsync("beta");
        await world.SettleAsync();

        await alpha.SendAsync(new ValueWorld.Pass(value.Id, "delta", "beta"));
        await world.SettleAsync();

        Assert.Equal(["alpha", "beta"], world.PlacesOf("passport"));
    }

    [Fact]
    public async Task A_value_is_reported_while_its_transfer_lasts_and_no_longer_once_it_has_arrived()
    {
        await using var world = new ValueWorld();
        var (network, timers) = (new Stalling { IgnoresDeadlines = true }, new ManualTime());
        var (alpha, beta) = (await world.StartAsync("alpha"), await world.StartAsync("beta", network));
        var value = await alpha.StoreAsync("bill", "beta");
        await alpha.WorkAsync();
        var holding = await beta.Holder.HoldingOfAsync(alpha.Id, CancellationToken.None);
        world.Time.Timers = timers;

        var fetch = holding.FetchAsync([value.Id], isDamaged: false, CancellationToken.None);
        await Eventually.Holds(() =>
        {
            timers.Advance(TimeSpan.FromSeconds(15));
            return beta.Problems.Contains("its transfer is slow", StringComparison.Ordinal);
        });

        world.Time.Timers = TimeProvider.System;
        network.End.SetResult();
        await fetch.Soon();
        await beta.WorkAsync();
        Assert.Equal(("bill", ""), (await beta.OpenAsync(value), beta.Problems));
    }

    [Fact]
    public async Task A_slow_transfer_leaves_no_value_whose_erasure_another_host_of_the_member_has_confirmed_meanwhile()
    {
        await using var world = new ValueWorld();
        world.Nodes[1] = new NodePlace("b.example", TestAuthorities.OwnerOf("beta"), HasLeft: false);
        var network = new Stalling();
        var (alpha, first) = (await world.StartAsync("alpha"), await world.StartAsync("beta@1", network));
        var second = await world.StartAsync("beta");
        await world.SettleAsync();
        var value = await alpha.StoreAsync("passport", "beta");
        var holding = await first.Holder.HoldingOfAsync(alpha.Id, CancellationToken.None);
        var fetch = holding.FetchAsync([value.Id], isDamaged: false, CancellationToken.None);
        await network.Asked.Task.Soon();
        await second.Client.EraseAsync(value);

        await new ShelfCheck(first.Holder, holding).CleanAsync(CancellationToken.None).Soon();

        Assert.False(holding.Claims.Has(value.Id));
        Assert.Empty((await fetch.Soon()).Downloaded);
        Assert.Equal(["alpha"], world.PlacesOf("passport"));
    }

    /// <summary>Stands for a holder that sends just enough to meet each deadline.</summary>
    private sealed class Stalling : IValueNetwork
    {
        private readonly MemoryNetwork _inner = new();

        public bool IgnoresDeadlines { get; init; }

        public TaskCompletionSource Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource End { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Fingerprint => _inner.Fingerprint;

        public Task<Contact> ListenAsync(ValueServer server, CancellationToken cancellation) => _inner.ListenAsync(server, cancellation);

        public async Task<Stream> FetchAsync(Source holder, FetchRequest request, CancellationToken cancellation)
        {
            Asked.TrySetResult();
            await End.Task.WaitAsync(IgnoresDeadlines ? CancellationToken.None : cancellation);
            return await _inner.FetchAsync(holder, request, CancellationToken.None);
        }

        public ValueTask DisposeAsync() => _inner.DisposeAsync();
    }

    /// <summary>Each read from one member takes five seconds, and ends when the reader waits again. The response never breaks.</summary>
    private sealed class Trickling(ValueWorld world, ManualTime timers, string slow) : IValueNetwork
    {
        private readonly MemoryNetwork _inner = new();

        public required Func<Task> Meanwhile { get; init; }

        public string Fingerprint => _inner.Fingerprint;

        public Task<Contact> ListenAsync(ValueServer server, CancellationToken cancellation) => _inner.ListenAsync(server, cancellation);

        public async Task<Stream> FetchAsync(Source holder, FetchRequest request, CancellationToken cancellation)
        {
            await Meanwhile();
            await using var response = await _inner.FetchAsync(holder, request, cancellation);
            var copy = holder.Id == slow ? new Drops(world, timers) : new MemoryStream();
            await response.CopyToAsync(copy, cancellation);
            copy.Position = 0;
            return copy;
        }

        public ValueTask DisposeAsync() => _inner.DisposeAsync();

        private sealed class Drops(ValueWorld world, ManualTime timers) : MemoryStream
        {
            public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
            {
                var before = world.Time.TimersCreated;
                await Eventually.Holds(() =>
                {
                    timers.Advance(TimeSpan.FromSeconds(5));
                    return world.Time.TimersCreated > before;
                });
                world.Time.Shift += TimeSpan.FromSeconds(5);
                return await base.ReadAsync(buffer[..Math.Min(buffer.Length, 70_000)], CancellationToken.None);
            }
        }
    }

    /// <summary>Each response of delta takes ten seconds, and breaks after 70 kB. Until the first, alpha is unreachable.</summary>
    private sealed class SlowDelta(ValueWorld world, string delta) : IValueNetwork
    {
        private readonly MemoryNetwork _inner = new();

        public int Responses { get; private set; }

        /// <summary>Runs during the first response.</summary>
        public Func<Task> Meanwhile { get; set; } = () => Task.CompletedTask;

        public string Fingerprint => _inner.Fingerprint;

        public Task<Contact> ListenAsync(ValueServer server, CancellationToken cancellation) => _inner.ListenAsync(server, cancellation);

        public async Task<Stream> FetchAsync(Source holder, FetchRequest request, CancellationToken cancellation)
        {
            if (holder.Id != delta && Responses == 0)
                throw new TransferException("is unreachable");
            var response = await _inner.FetchAsync(holder, request, cancellation);
            if (holder.Id != delta)
                return response;
            if (Responses++ == 0)
                await Meanwhile();
            world.Time.Shift += TimeSpan.FromSeconds(10);
            response.SetLength(Math.Min(response.Length, 70_000));
            return response;
        }

        public ValueTask DisposeAsync() => _inner.DisposeAsync();
    }
}
