using System.Net;
using System.Net.Sockets;
using System.Text;

namespace HotStuff.Web.Tests;

/// <summary>Health as load balancers and orchestrators ask for it.</summary>
[Trait("Run", "long")]
public sealed class ProbeTests
{
    [Theory]
    // HAProxy by default, and with http-check.
    [InlineData("OPTIONS {path} HTTP/1.0\n\n")]
    [InlineData("OPTIONS {path} HTTP/1.1\nHost: replicas\nConnection: close\n\n")]
    // F5 and others that speak HTTP/1.0, and name no host.
    [InlineData("GET {path} HTTP/1.0\n\n")]
    [InlineData("HEAD {path} HTTP/1.0\n\n")]
    // Cloud load balancers and kubelet: the host is an IP address.
    [InlineData("GET {path} HTTP/1.1\nHost: 10.0.0.7:8080\nConnection: close\n\n")]
    [InlineData("GET {path} HTTP/1.1\nHost: [fd00::7]:8080\nConnection: close\n\n")]
    // Varnish and F5 with HTTP/1.1: the host is empty.
    [InlineData("GET {path} HTTP/1.1\nHost: \nConnection: close\n\n")]
    // Envoy names its own cluster.
    [InlineData("GET {path} HTTP/1.1\nHost: hotstuff_replicas\nConnection: close\n\n")]
    // Through a proxy: an absolute URL, and perhaps another host.
    [InlineData("GET http://10.0.0.7:8080{path} HTTP/1.1\nHost: 10.0.0.7:8080\nConnection: close\n\n")]
    [InlineData("GET http://replica.example{path} HTTP/1.1\nHost: balancer.example\nX-Forwarded-For: 192.0.2.7\nConnection: close\n\n")]
    [InlineData("GET {path}/?from=balancer HTTP/1.1\nHost: localhost\nConnection: close\n\n")]
    public async Task Every_way_to_ask_for_health_is_answered(string request)
    {
        await using var server = await ServerUnderTest.StartAsync();

        foreach (var path in (string[])["/healthz", "/readyz"])
            Assert.Equal(200, await AskAsync(server, request.Replace("{path}", path, StringComparison.Ordinal)));
        server.Node.Pause();
        Assert.Equal(503, await AskAsync(server, request.Replace("{path}", "/readyz", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Only_health_routes_accept_such_probe_requests()
    {
        await using var server = await ServerUnderTest.StartAsync();

        Assert.Equal(403, await AskAsync(server, "OPTIONS /api/v1/node HTTP/1.0\n\n"));
        Assert.Equal(403, await AskAsync(server, "GET http://replica.example/api/v1/node HTTP/1.1\nHost: localhost\nConnection: close\n\n"));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_idle_connection_of_a_load_balancer_serves_its_next_request_after_more_than_a_minute()
    {
        await using var server = await ServerUnderTest.StartAsync();
        using var connection = await ConnectAsync(server);
        await using var stream = new NetworkStream(connection);
        using var reader = new StreamReader(stream);

        for (var request = 0; request < 2; request++)
        {
            if (request > 0)
                await Task.Delay(TimeSpan.FromSeconds(65));
            await stream.WriteAsync("HEAD /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
            Assert.Equal("HTTP/1.1 200 OK", await reader.ReadLineAsync());
            while (await reader.ReadLineAsync() is { Length: > 0 })
            {
            }
        }
    }

    private static async Task<int> AskAsync(ServerUnderTest server, string request)
    {
        using var connection = await ConnectAsync(server);
        await using var stream = new NetworkStream(connection);
        await stream.WriteAsync(Encoding.ASCII.GetBytes(request.Replace("\n", "\r\n", StringComparison.Ordinal)));
        using var reader = new StreamReader(stream);
        var answer = await reader.ReadToEndAsync().WaitAsync(TimeSpan.FromSeconds(20));
        return int.Parse(answer.Split(' ')[1], System.Globalization.CultureInfo.InvariantCulture);
    }

    private static async Task<Socket> ConnectAsync(ServerUnderTest server)
    {
        var connection = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await connection.ConnectAsync(IPAddress.Loopback, server.Client.BaseAddress!.Port);
        return connection;
    }
}
