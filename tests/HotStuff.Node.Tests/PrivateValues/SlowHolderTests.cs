namespace HotStuff.PrivateValues.Tests;

public sealed class SlowHolderTests
{
    [Fact]
    public async Task A_reader_leaves_a_slow_holder_for_one_that_has_restarted_meanwhile()
    {
        await using var world = new ValueWorld();
        var (alpha, delta) = (await world.StartAsync("alpha"), await world.StartAsync("delta"));
        var network = new SlowDelta(world, delta.Id);
        var beta = await world.StartAsync("beta", network);
        var value = await alpha.StoreAsync("bill", "beta,delta", length: 1_000_000);
        await alpha.WorkAsync();
        await delta.WorkAsync();
        await world.StopAsync("alpha");

        await beta.WorkAsync();

        Assert.Equal("bill", await beta.OpenAsync(value));
        // Alpha gets its next chance after 30 s. Delta alone would need 15 responses.
        Assert.InRange(network.Responses, 1, 4);
    }

    /// <summary>Each response of delta takes ten seconds, and breaks after 70 kB. Alpha restarts during the first.</summary>
    private sealed class SlowDelta(ValueWorld world, string delta) : IValueNetwork
    {
        private readonly MemoryNetwork _inner = new();

        public int Responses { get; private set; }

        public string Fingerprint => _inner.Fingerprint;

        public Task<Contact> ListenAsync(ValueServer server, CancellationToken cancellation) => _inner.ListenAsync(server, cancellation);

        public async Task<Stream> FetchAsync(Source holder, FetchRequest request, CancellationToken cancellation)
        {
            var response = await _inner.FetchAsync(holder, request, cancellation);
            if (holder.Id != delta)
                return response;
            if (Responses++ == 0)
                await (await world.StartAsync("alpha")).WorkAsync();
            world.Time.Shift += TimeSpan.FromSeconds(10);
            response.SetLength(Math.Min(response.Length, 70_000));
            return response;
        }

        public ValueTask DisposeAsync() => _inner.DisposeAsync();
    }
}
