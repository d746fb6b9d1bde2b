using System.Net;

namespace HotStuff.PrivateValues.Tests;

/// <summary>What the simulator's links replace.</summary>
[Trait("Run", "long")]
public sealed class HttpsTests
{
    [Fact]
    public async Task A_value_arrives_over_connections_that_break_before_it_has_passed()
    {
        await using var world = new ValueWorld();
        var network = new Breaking(bytes: 100_000);
        var (alpha, beta) = (await world.StartAsync("alpha", OnLoopback()), await world.StartAsync("beta", network));
        var text = string.Join(' ', Enumerable.Range(0, 60_000));
        var value = await alpha.StoreAsync(text, "beta");
        await alpha.WorkAsync();

        Assert.Equal(text, await beta.OpenAsync(value));
        Assert.Equal(4, network.Requests);
    }

    private static HttpsNetwork OnLoopback() => new(() => new IPEndPoint(IPAddress.Loopback, 0), _ => ["127.0.0.1"]);

    private sealed class Breaking(int bytes) : IValueNetwork
    {
        private readonly HttpsNetwork _inner = OnLoopback();

        public int Requests { get; private set; }

        public string Fingerprint => _inner.Fingerprint;

        public Task<Contact> ListenAsync(ValueServer server, CancellationToken cancellation) => _inner.ListenAsync(server, cancellation);

        public async Task<Stream> FetchAsync(Source holder, FetchRequest request, CancellationToken cancellation)
        {
            Assert.InRange(++Requests, 1, 10);
            await using var response = await _inner.FetchAsync(holder, request, cancellation);
            var start = new byte[bytes];
            return new MemoryStream(start, 0, await response.ReadAtLeastAsync(start, bytes, throwOnEndOfStream: false, cancellation));
        }

        public ValueTask DisposeAsync() => _inner.DisposeAsync();
    }
}
