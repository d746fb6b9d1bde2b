using HotStuff.Cluster;

namespace HotStuff.Web.Tests;

/// <summary>A local server, a fake node behind it, and an HTTP client.</summary>
internal sealed class ServerUnderTest : IAsyncDisposable
{
    public const string Token = "correct-horse-battery-staple";

    private readonly WebServer _server;
    private readonly string? _tokenFile;

    private ServerUnderTest(WebServer server, FakeNode node, string? tokenFile)
    {
        _server = server;
        _tokenFile = tokenFile;
        Node = node;
        Client = new HttpClient(new SocketsHttpHandler { UseCookies = false, UseProxy = false }) { BaseAddress = server.Address };
        if (server.GeneratedTokenFile is { } generated)
            Client.DefaultRequestHeaders.Authorization = new("Bearer", File.ReadAllText(generated));
    }

    public FakeNode Node { get; }

    /// <summary>Sends the token only if the server has generated it.</summary>
    public HttpClient Client { get; }

    public static async Task<ServerUnderTest> StartAsync(
        IHotStuffClient? gateway = null, string host = "127.0.0.1", bool withToken = false, TimeProvider? time = null)
    {
        var node = SampleNode.Create();
        var file = withToken ? WriteToken() : null;
        var settings = new HttpSettings(Enabled: true, host, Port: 0, Gateway: gateway is not null, file);
        var server = await WebServer.StartAsync(
            settings, HttpFiles.Load(settings), node, PeerPorts.Next(), gateway, time ?? TimeProvider.System);
        return new ServerUnderTest(server, node, file);
    }

    /// <summary>Sends a request with arbitrary headers.</summary>
    public Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, params (string Name, string Value)[] headers) => SendAsync(method, path, null, headers);

    public async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, byte[]? body, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(method, path);
        if (body is not null)
            request.Content = new ByteArrayContent(body);
        foreach (var (name, value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        return await Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>Sends a request to which the node never responds, and returns the server's response after its timeout.</summary>
    public async Task<HttpResponseMessage> WaitInVainAsync(ManualTime time, HttpMethod method, string path)
    {
        var answer = SendAsync(method, path);
        await Eventually.Holds(() => Node.TimesAsked > 0);
        time.Advance(TimeSpan.FromSeconds(2));
        return await answer;
    }

    public static string WriteToken(string token = Token, UnixFileMode mode = UnixFileMode.UserRead | UnixFileMode.UserWrite)
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, token + "\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(file, mode);
        return file;
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _server.DisposeAsync();
        await Node.DisposeAsync();
        if (_tokenFile is not null)
            File.Delete(_tokenFile);
    }
}
