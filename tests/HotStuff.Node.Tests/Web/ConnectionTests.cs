using System.Net;
using System.Net.Sockets;

namespace HotStuff.Web.Tests;

/// <summary>Callers that open connections and stay silent, or keep them busy.</summary>
[Trait("Run", "long")]
public sealed class ConnectionTests
{
    [Fact]
    public async Task Health_and_all_else_are_served_while_silent_connections_fill_the_port()
    {
        await using var server = await ServerUnderTest.StartAsync();
        var silent = new List<Socket>();
        try
        {
            for (var i = 0; i < HttpConnections.MaxConnections + 50; i++)
            {
                silent.Add(new Socket(SocketType.Stream, ProtocolType.Tcp));
                await silent[^1].ConnectAsync(IPAddress.Loopback, server.Client.BaseAddress!.Port);
            }

            using var bound = new CancellationTokenSource(TimeSpan.FromSeconds(20));
            foreach (var path in (string[])["/healthz", "/api/v1/node"])
            {
                using var answer = await server.Client.GetAsync(path, bound.Token);
                Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
            }
        }
        finally
        {
            silent.ForEach(socket => socket.Dispose());
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Health_is_served_while_requests_keep_all_other_connections_busy()
    {
        await using var gateway = new StuckGateway();
        await using var server = await ServerUnderTest.StartAsync(gateway);
        var waiting = Enumerable.Range(0, HttpConnections.MaxRequests).Select(_ => server.SendAsync(HttpMethod.Get, "/kv/a")).ToList();
        await gateway.Full.WaitAsync(TimeSpan.FromSeconds(60));

        using var refused = await server.SendAsync(HttpMethod.Get, "/api/v1/node");
        using var health = await server.SendAsync(HttpMethod.Get, "/healthz");

        Assert.Equal((HttpStatusCode.ServiceUnavailable, HttpStatusCode.OK), (refused.StatusCode, health.StatusCode));
        Assert.Contains("\"mayHaveRun\":false", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        gateway.Answer();
        foreach (var answer in await Task.WhenAll(waiting))
            answer.Dispose();
        using var served = await server.SendAsync(HttpMethod.Get, "/api/v1/node");
        Assert.Equal(HttpStatusCode.OK, served.StatusCode);
    }

    [Theory]
    [InlineData("/healthz")]
    [InlineData("/readyz")]
    [InlineData("/api/v1/node")]
    [InlineData("/api/v1/blocks?n=5")]
    [InlineData("/metrics")]
    public async Task GET_routes_also_support_HEAD(string path)
    {
        await using var server = await ServerUnderTest.StartAsync();

        using var get = await server.SendAsync(HttpMethod.Get, path);
        using var head = await server.SendAsync(HttpMethod.Head, path);

        Assert.Equal(get.StatusCode, head.StatusCode);
        Assert.Equal(get.Content.Headers.ContentType, head.Content.Headers.ContentType);
        Assert.Empty(await head.Content.ReadAsByteArrayAsync());
    }

    /// <summary>Replicas that do not answer before a test says so.</summary>
    private sealed class StuckGateway : FakeGateway
    {
        private readonly TaskCompletionSource _full = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource<CommandResult> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _waiting;

        /// <summary>Completes when the maximum number of requests is pending.</summary>
        public Task Full => _full.Task;

        public void Answer() =>
            _answer.TrySetResult(new CommandResult(1, CommandStatus.Executed, new byte[] { (byte)KeyValueStatus.NotFound }));

        public override ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default)
        {
            if (Interlocked.Increment(ref _waiting) == HttpConnections.MaxRequests)
                _full.SetResult();
            return new(_answer.Task);
        }
    }
}
