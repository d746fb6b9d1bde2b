using System.Net;
using System.Threading.RateLimiting;
using HotStuff.Client;
using HotStuff.Typed;

namespace PrivateValues;

/// <summary>Serves this member's values to their readers, at <c>GET /ID</c>.</summary>
public sealed class ValueServer(TypedClient chain, ValueStore store, PeerTls tls, ValueOptions options) : IAsyncDisposable
{
    // Each request costs the replicas a query, so each member has its own limit.
    private readonly PartitionedRateLimiter<string> _limiter = PartitionedRateLimiter.Create<string, string>(fingerprint =>
        RateLimitPartition.GetFixedWindowLimiter(fingerprint, _ => new() { PermitLimit = 50, Window = TimeSpan.FromSeconds(1) }));

    private volatile HashSet<string> _fingerprints = [];
    private WebApplication? _server;

    /// <summary>Starts to listen, and returns the contact to publish.</summary>
    public async Task<Contact> StartAsync(CancellationToken cancellation)
    {
        _server = tls.CreateServer(IPEndPoint.Parse(options.Listen), IsAdmitted, RespondAsync);
        await _server.StartAsync(cancellation);
        return new Contact(new Uri(_server.Urls.Single()).Port, tls.Fingerprint);
    }

    /// <summary>Sets who may connect. The chain still decides on each request.</summary>
    public void Admit(IEnumerable<Peer> peers) => _fingerprints = [.. peers.Select(peer => peer.Contact?.Fingerprint).OfType<string>()];

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await _server.DisposeAsync();
        await _limiter.DisposeAsync();
    }

    private bool IsAdmitted(string fingerprint) => _fingerprints.Contains(fingerprint);

    private async Task RespondAsync(HttpContext http)
    {
        var fingerprint = PeerTls.FingerprintOf(http.Connection.ClientCertificate);
        var (status, value) = await FindAsync(http.Request.Path.Value, fingerprint, http.RequestAborted);
        http.Response.StatusCode = (int)status;
        if (value is not null)
            await http.Response.Body.WriteAsync(value.Bytes, http.RequestAborted);
    }

    private async Task<(HttpStatusCode Status, SaltedValue? Value)> FindAsync(string? path, string fingerprint, CancellationToken aborted)
    {
        if (!IsAdmitted(fingerprint) || !Guid.TryParse(path?.TrimStart('/'), out var id))
            return (HttpStatusCode.Forbidden, null);
        using var permit = _limiter.AttemptAcquire(fingerprint);
        if (!permit.IsAcquired)
            return (HttpStatusCode.TooManyRequests, null);
        try
        {
            // The read is linearizable, so even a host that has just returned serves no erased value.
            var row = await chain.ReadAsync(new AuthorizeFetch(id, fingerprint), aborted);
            return store.Read(row.Key, row.Commitment) is { } value ? (HttpStatusCode.OK, value) : (HttpStatusCode.NotFound, null);
        }
        catch (RefusedException)
        {
            return (HttpStatusCode.Forbidden, null);
        }
        catch (HotStuffClientException)
        {
            return (HttpStatusCode.ServiceUnavailable, null);
        }
    }
}
