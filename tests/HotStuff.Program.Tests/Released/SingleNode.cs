using Akka.Configuration;
using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.Web;

namespace HotStuff.Released.Tests;

/// <summary>A replica that is a chain of its own, with its HTTP port.</summary>
public sealed class SingleNode : IAsyncLifetime
{
    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false });
    private ReplicaSigner? _signer;
    private ReplicaNode? _node;
    private WebServer? _server;

    /// <summary>Asks its HTTP port.</summary>
    public HttpClient Client => _client;

    /// <inheritdoc/>
    public async Task InitializeAsync()
    {
        var (genesis, keys) = KeyGenerator.Create("single", 1, address: PortPlan.From(FreePorts.BasePort(1)).Local);
        _signer = keys[0].CreateSigner();
        var config = ConfigurationFactory.ParseString(
            "hotstuff { log-level = off, durability = memory, ops.enabled = off, http.gateway = on }");
        var settings = NodeSettings.From(config.WithFallback(NodeConfiguration.Reference));
        _node = await ReplicaNode.StartAsync(settings, genesis, _signer, new KeyValueStore(), []);
        _server = await WebServer.StartAsync(settings.Http, HttpFiles.Load(settings.Http), _node, CancellationToken.None);
        _client.BaseAddress = _server.Address;
        _client.DefaultRequestHeaders.Authorization = new("Bearer", await File.ReadAllTextAsync(_server.GeneratedTokenFile!));
    }

    /// <summary>Gives the key <c>colour</c> a value.</summary>
    public async Task PutAsync()
    {
        using var answer = await _client.PutAsync("/kv/colour", new ByteArrayContent("green"u8.ToArray()));
        answer.EnsureSuccessStatusCode();
    }

    /// <inheritdoc/>
    public async Task DisposeAsync()
    {
        _client.Dispose();
        if (_server is not null)
            await _server.DisposeAsync();
        if (_node is not null)
            await _node.StopAsync();
        _signer?.Dispose();
    }
}
