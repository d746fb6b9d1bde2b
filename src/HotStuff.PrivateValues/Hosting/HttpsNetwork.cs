using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Threading.RateLimiting;
using HotStuff.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HotStuff.PrivateValues;

/// <summary>
/// HTTPS with certificates on both sides. The chain vouches for their fingerprints, so each start creates a new certificate, and there is
/// no key file to protect or renew.
/// </summary>
/// <param name="address">Where to listen.</param>
/// <param name="hostsOf">The hosts at which a member may be reached.</param>
internal sealed class HttpsNetwork(Func<IPEndPoint> address, Func<Source, IReadOnlyList<string>> hostsOf) : IValueNetwork
{
    private const string Route = "/private-values/1";
    private const string ProofHeader = "Host-Grant";
    private const string OffsetHeader = "First-Offset";
    private const int MaxRequestsPerMember = 16;
    private const int MaxConnectionsPerAddress = 256;
    private const int MaxConnections = 4096;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    private readonly X509Certificate2 _certificate = CreateCertificate();
    private readonly Dictionary<(string Member, int Slot), (Contact Contact, HttpClient Client)> _clients = [];
    private readonly PartitionedRateLimiter<string> _requests = LimiterOf(MaxRequestsPerMember, queue: MaxRequestsPerMember);
    private readonly PartitionedRateLimiter<string> _connections = LimiterOf(MaxConnectionsPerAddress, queue: 0);
    private WebApplication? _web;

    public string Fingerprint => field ??= FingerprintOf(_certificate);

    public async Task<Contact> ListenAsync(ValueServer server, CancellationToken cancellation)
    {
        // It has none of the application's routes, settings and loggers.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton<IHostLifetime, NoLifetime>();
        builder.WebHost.UseKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = MaxConnections;
            kestrel.Limits.MaxRequestBodySize = FetchRequest.MaxBytes;
            kestrel.Limits.MaxResponseBufferSize = 4 * Commitment.ChunkBytes;
            kestrel.Limits.KeepAliveTimeout = kestrel.Limits.RequestHeadersTimeout = IdleTimeout;
            kestrel.Listen(address(), listener =>
            {
                listener.Protocols = HttpProtocols.Http1;
                listener.Use(next => connection => LimitAsync(connection, next));
                listener.UseHttps(_certificate, https =>
                {
                    https.ClientCertificateMode = ClientCertificateMode.RequireCertificate;
                    https.ClientCertificateValidation = (certificate, _, _) => server.IsAdmitted(FingerprintOf(certificate));
                    https.OnAuthenticate = (_, tls) => tls.CertificateChainPolicy = OfflinePolicy();
                });
            });
        });
        _web = builder.Build();
        _web.Run(async http =>
        {
            if (await RespondAsync(http, server) is { } status)
                http.Response.StatusCode = status;
        });
        await _web.StartAsync(cancellation);
        return new Contact(new Uri(_web.Urls.First()).Port, Fingerprint);
    }

    public async Task<Stream> FetchAsync(Source holder, FetchRequest request, CancellationToken cancellation)
    {
        if (hostsOf(holder) is not [var host, ..])
            throw new TransferException($"has no known validator: set {PrivateValueOptions.Section}:Hosts:{holder.Name}");
        var place = HostNames.WithPort(host, holder.Contact.Port);
        using var message = new HttpRequestMessage(HttpMethod.Post, $"https://member{Route}");
        message.Content = new ByteArrayContent(request.ToBytes());
        message.Headers.Add(ProofHeader, Convert.ToHexString(request.Proof));
        message.Headers.Add(OffsetHeader, request.Offset.ToString(CultureInfo.InvariantCulture));
        try
        {
            var response = await ClientOf(holder).SendAsync(message, HttpCompletionOption.ResponseHeadersRead, cancellation);
            if (response.StatusCode == HttpStatusCode.OK)
                return new BufferedStream(await response.Content.ReadAsStreamAsync(cancellation), 64 * 1024);
            response.Dispose();
            throw new TransferException(response.StatusCode == HttpStatusCode.Forbidden
                ? $"at {place} does not take this host for one of its member's (status 403)"
                : $"at {place} responds with status {(int)response.StatusCode}");
        }
        catch (HttpRequestException failure)
        {
            throw new TransferException($"is not reachable at {place} ({failure.HttpRequestError})");
        }
        catch (ObjectDisposedException)
        {
            throw new TransferException("has published another contact");
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_web is not null)
        {
            // Transfers are not awaited, because their readers try again.
            await _web.StopAsync(new CancellationToken(canceled: true));
            await _web.DisposeAsync();
        }

        lock (_clients)
        {
            foreach (var (_, client) in _clients.Values)
                client.Dispose();
        }

        await _requests.DisposeAsync();
        await _connections.DisposeAsync();
        _certificate.Dispose();
    }

    private static PartitionedRateLimiter<string> LimiterOf(int permits, int queue) => PartitionedRateLimiter.Create<string, string>(
        key => RateLimitPartition.GetConcurrencyLimiter(key, _ => new() { PermitLimit = permits, QueueLimit = queue }));

    private static string FingerprintOf(X509Certificate? certificate) =>
        Convert.ToHexStringLower(certificate?.GetCertHash(HashAlgorithmName.SHA256) ?? []);

    // Otherwise .NET could download from addresses that a peer has put into its certificate.
    private static X509ChainPolicy OfflinePolicy() => new()
    {
        DisableCertificateDownloads = true,
        RevocationMode = X509RevocationMode.NoCheck,
        TrustMode = X509ChainTrustMode.CustomRootTrust,
    };

    private static X509Certificate2 CreateCertificate()
    {
        var now = TimeProvider.System.GetUtcNow();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=private-values", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(-1), now.AddYears(10));
        // TLS on Windows cannot use a key unless it was imported.
        return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
    }

    private async Task LimitAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        using var permit = _connections.AttemptAcquire($"{(connection.RemoteEndPoint as IPEndPoint)?.Address}");
        if (permit.IsAcquired)
            await next(connection);
    }

    /// <summary>Returns the status of a failure, or null.</summary>
    private async Task<int?> RespondAsync(HttpContext http, ValueServer server)
    {
        if (http.Request is not { Method: "POST", Path.Value: Route })
            return StatusCodes.Status404NotFound;
        using var body = new MemoryStream();
        await http.Request.Body.CopyToAsync(body, http.RequestAborted);
        var fingerprint = FingerprintOf(http.Connection.ClientCertificate);
        if (FetchRequest.TryRead(body.ToArray()) is not { } request || !server.IsAdmitted(fingerprint, request.Reader))
            return StatusCodes.Status403Forbidden;
        var (proof, offset) = ($"{http.Request.Headers[ProofHeader]}", $"{http.Request.Headers[OffsetHeader]}");
        request = request with
        {
            Proof = proof.Length % 2 == 0 && proof.All(char.IsAsciiHexDigit) ? Convert.FromHexString(proof) : [],
            Offset = int.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out var skipped) ? skipped : 0,
        };
        // By member, because a member can publish any number of certificates, one after the other.
        using var permit = await _requests.AcquireAsync(request.Reader, cancellationToken: http.RequestAborted);
        if (!permit.IsAcquired)
            return StatusCodes.Status429TooManyRequests;
        try
        {
            var isServed = await server.RespondAsync(fingerprint, request, http.Response.Body, http.RequestAborted);
            return isServed ? null : StatusCodes.Status403Forbidden;
        }
        catch (HotStuffException) when (!http.Response.HasStarted)
        {
            return StatusCodes.Status503ServiceUnavailable;
        }
    }

    private HttpClient ClientOf(Source holder)
    {
        lock (_clients)
        {
            if (_clients.TryGetValue((holder.Id, holder.Slot), out var known) && known.Contact == holder.Contact)
                return known.Client;
            known.Client?.Dispose();
            var handler = new SocketsHttpHandler
            {
                AllowAutoRedirect = false,
                UseProxy = false,
                UseCookies = false,
                ActivityHeadersPropagator = null,
                MaxConnectionsPerServer = MaxRequestsPerMember,
                PooledConnectionIdleTimeout = IdleTimeout / 2,
                ConnectTimeout = IdleTimeout,
                ConnectCallback = (_, cancellation) => ConnectAsync(holder, cancellation),
            };
            handler.SslOptions.LocalCertificateSelectionCallback = (_, _, _, _, _) => _certificate;
            handler.SslOptions.RemoteCertificateValidationCallback = (_, own, _, _) => FingerprintOf(own) == holder.Contact.Fingerprint;
            handler.SslOptions.CertificateChainPolicy = OfflinePolicy();
            var client = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
            _clients[(holder.Id, holder.Slot)] = (holder.Contact, client);
            return client;
        }
    }

    private async ValueTask<Stream> ConnectAsync(Source holder, CancellationToken cancellation)
    {
        foreach (var host in hostsOf(holder))
        {
            using var deadline = new Deadline(ConnectTimeout, TimeProvider.System, cancellation);
            try
            {
                return await HostRuntime.Default.ConnectAsync(host, holder.Contact.Port, deadline.Token);
            }
            catch (Exception failure) when (failure is SocketException or IOException or OperationCanceledException)
            {
                cancellation.ThrowIfCancellationRequested();
            }
        }

        throw new SocketException((int)SocketError.HostUnreachable);
    }

    /// <summary>The default lifetime would handle the signals of the application's process.</summary>
    private sealed class NoLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
