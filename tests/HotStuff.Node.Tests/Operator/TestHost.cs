using System.Net.Sockets;

namespace HotStuff.Operator.Tests;

/// <summary>A command host on a port of its own, with a fake node behind it.</summary>
internal sealed class TestHost : IAsyncDisposable
{
    private readonly CommandHost _host;

    private TestHost(CommandHost host, ManualTime time, FakeNode node, FakeLog log)
    {
        _host = host;
        Time = time;
        Node = node;
        Log = log;
    }

    /// <summary>The host's time, which stands still until a test moves it.</summary>
    public ManualTime Time { get; }

    public FakeNode Node { get; }

    public FakeLog Log { get; }

    public int Port => _host.LocalEndPoint.Port;

    public int Connections => _host.Connections;

    public static async Task<TestHost> StartAsync(Func<CommandHostOptions, CommandHostOptions>? configure = null)
    {
        var (node, log) = (new FakeNode(), new FakeLog());
        var time = new ManualTime();
        var options = new CommandHostOptions { Host = "127.0.0.1", Port = 0, TimeProvider = time };
        return new TestHost(await CommandHost.StartAsync(configure?.Invoke(options) ?? options, OperatorPalettes.Catalog, new OperatorContext(node, log, node.Kill)), time, node, log);
    }

    public Task<CommandClient> ConnectAsync(string? token = null, CommandSecurity? security = null) =>
        CommandClient.ConnectAsync(new CommandEndpoint("127.0.0.1", Port, token, security));

    /// <summary>A connection on which a test can send arbitrary bytes.</summary>
    public async Task<NetworkStream> ConnectRawAsync()
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync("127.0.0.1", Port);
        return new NetworkStream(socket, ownsSocket: true);
    }

    public Task EndOfConnectionsAsync() => Eventually.Holds(() => Connections == 0);

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        await Node.DisposeAsync();
    }
}
