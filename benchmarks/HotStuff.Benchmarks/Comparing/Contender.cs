namespace HotStuff.Benchmarks;

/// <summary>A replicated table of auction lots. Each caller has a row of its own. A failed request throws.</summary>
internal abstract class Contender(CancellationToken cancellation) : IAsyncDisposable
{
    public const int Rows = 2000;

    private long _cents = 1;

    public Servers Servers { get; } = new(cancellation);

    protected HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>Returns when the first write is acknowledged.</summary>
    public abstract Task StartAsync();

    /// <summary>Connects the client library, and creates the rows.</summary>
    public abstract Task ConnectAsync();

    public abstract Task WriteAsync(int row);

    /// <summary>A linearizable read.</summary>
    public abstract Task ReadAsync(int row);

    /// <summary>A read that may be stale.</summary>
    public abstract Task QueryAsync(int row);

    public abstract Task WriteByHttpAsync(int row);

    public abstract Task ReadByHttpAsync(int row);

    /// <summary>Connects another client, which reports each new change until it is canceled.</summary>
    public abstract Task SubscribeAsync(int subscriber, Action changed, CancellationToken stop);

    public virtual ValueTask DisposeAsync()
    {
        Http.Dispose();
        Servers.Dispose();
        return default;
    }

    protected static Uri Url(int port, string path = "") => new UriBuilder("http", "127.0.0.1", port, path).Uri;

    protected long NextBid() => Interlocked.Increment(ref _cents);

    protected async Task PostAsync<T>(Uri url, T body)
    {
        using var content = JsonContent.Create(body);
        // Without a length, the body would be sent in chunks.
        await content.LoadIntoBufferAsync(cancellation);
        using var response = await Http.PostAsync(url, content, cancellation);
        response.EnsureSuccessStatusCode();
    }
}
