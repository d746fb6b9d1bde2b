using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using HotStuff.Client;
using HotStuff.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.OpenApi;

namespace HotStuff.Web;

/// <summary>
/// A node's HTTP port: live page, health, metrics, read-only API and optional command gateway. <see cref="AccessRule"/> guards it.
/// </summary>
internal sealed class WebServer : IAsyncDisposable
{
    internal const int RoomForHeaders = 64 * 1024;

    // Exceeds load balancers' idle timeouts of up to ten minutes, because a request fails on a closing connection.
    // HttpConnections evicts idle connections when needed.
    private static readonly TimeSpan KeepAlive = TimeSpan.FromSeconds(620);

    // How long a shutdown waits for open requests. It is short, because live feeds never end by themselves.
    private static readonly TimeSpan StopBound = TimeSpan.FromSeconds(1);

    private readonly WebApplication _application;
    private readonly MetricsExport _metrics;
    private readonly IHotStuffClient? _gateway;
    private readonly HttpFiles _files;

    private WebServer(WebApplication application, MetricsExport metrics, IHotStuffClient? gateway, HttpFiles files, Uri address)
    {
        _application = application;
        _metrics = metrics;
        _gateway = gateway;
        _files = files;
        Address = address;
    }

    /// <summary>The live page's URL.</summary>
    public Uri Address { get; }

    internal IEnumerable<string> LocalEndPoints => _application.Urls.Select(url => url.Split("://")[^1]);

    /// <summary>Null if the settings name the token, or the gateway is off.</summary>
    internal string? GeneratedTokenFile => _files.Generated?.File;

    internal NodeMetrics? Metrics => _metrics.Metrics;

    /// <summary>Takes ownership of preloaded files.</summary>
    internal static Task<WebServer> StartAsync(
        HttpSettings settings, HttpFiles files, IOperatedNode node, CancellationToken cancellation) => StartAsync(
        settings,
        files,
        node,
        settings.Port == 0 ? node.Description.Address.Ports.Http : settings.Port,
        settings.Gateway ? GatewayEndpoints.Connect(node, files.Credentials) : null,
        TimeProvider.System,
        cancellation);

    /// <summary>Takes ownership of the files and the optional gateway. Tests may pass port 0 for any free port.</summary>
    internal static async Task<WebServer> StartAsync(
        HttpSettings settings,
        HttpFiles files,
        IOperatedNode node,
        int port,
        IHotStuffClient? gateway,
        TimeProvider time,
        CancellationToken cancellation = default)
    {
        ExpiryMetric.Fill(node.Expiries, files.Expirable);
        settings = settings with { Port = port };
        if (gateway is not null)
            files = files.WithToken(node.DataDirectory);
        var application = await CreateAsync(settings, files, $"{node.Self}", node.Genesis.Limits.MaxCommandBytes, time, cancellation);
        var observer = new NodeObserver(node, time);
        var feed = new LiveFeed(node, observer, time, application.Lifetime.ApplicationStopping);
        var metrics = new MetricsExport(new NodeMetrics(node, observer, () => feed.Watchers));
        PageFiles.Map(application);
        ApiEndpoints.Map(application, node, observer, feed);
        node.OwnClients.Gateway.Watch(gateway is null ? null : new ClientHealth(gateway));
        application.Lifetime.ApplicationStopping.Register(() => node.OwnClients.Gateway.Watch(client: null));
        if (gateway is not null)
            new GatewayEndpoints(gateway, () => node.Configuration).Map(application);
        else
            GatewayEndpoints.MapOff(application);
        return await ListenAsync(application, settings, files, metrics, gateway, cancellation);
    }

    /// <summary>Serves only the metrics of the process. Takes ownership of the files.</summary>
    internal static async Task<WebServer> StartForSeedAsync(HttpSettings settings, HttpFiles files, CancellationToken cancellation)
    {
        var application = await CreateAsync(settings, files, "seed", maxCommandBytes: 0, TimeProvider.System, cancellation);
        return await ListenAsync(application, settings, files, new MetricsExport(metrics: null), gateway: null, cancellation);
    }

    /// <summary>Creates an application with connection limits and access control, but no routes.</summary>
    private static async Task<WebApplication> CreateAsync(
        HttpSettings settings, HttpFiles files, string name, int maxCommandBytes, TimeProvider time, CancellationToken cancellation)
    {
        var addresses = await ResolveAsync(settings.Host, settings.Port, cancellation);
        var connections = new HttpConnections(time);
        var application = Build(maxCommandBytes, addresses, settings.Port, files.Certificate, connections);
        application.UseExceptionHandler();
        application.UseStatusCodePages();
        application.Use(ReadAsGet);
        application.UseRouting();
        application.Use(connections.ServeAsync);
        application.Use(new AccessRule(files.Token, files.ReadToken, settings.Host, $"hotstuff-{name}").InvokeAsync);
        return application;
    }

    private static async Task<WebServer> ListenAsync(
        WebApplication application,
        HttpSettings settings,
        HttpFiles files,
        MetricsExport metrics,
        IHotStuffClient? gateway,
        CancellationToken cancellation)
    {
        metrics.Map(application, "/metrics");
        application.MapOpenApi("/openapi.json");
        var address = new UriBuilder(files.Certificate is null ? Uri.UriSchemeHttp : Uri.UriSchemeHttps, settings.Host, settings.Port).Uri;
        var server = new WebServer(application, metrics, gateway, files, address);
        try
        {
            await application.StartAsync(cancellation);
        }
        catch (Exception exception)
        {
            await server.DisposeAsync();
            if (Causes.Find<SocketException>(exception) is { } cause)
                throw ListenProblem.Of("http", "host", settings.Host, settings.Port, cause);
            throw;
        }

        return server;
    }

    /// <summary>Stops serving.</summary>
    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync();
        await _application.DisposeAsync();
        _metrics.Dispose();
        if (_gateway is not null)
            await _gateway.DisposeAsync();
        _files.Generated?.Dispose();
        _files.Credentials?.Dispose();
        _files.Certificate?.Dispose();
    }

    /// <summary>Builds a bare host without configuration sources, logging or control of the process lifetime.</summary>
    private static WebApplication Build(
        int maxCommandBytes, IReadOnlyList<IPAddress> addresses, int port, CertificateFile? certificate, HttpConnections connections)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ApplicationName = "hotstuff" });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            // An absolute request target overrides the Host header (RFC 9112, 3.2.2).
            kestrel.AllowHostHeaderOverride = true;
            // Allow twice our own limit, because Kestrel also counts connections that are closing.
            kestrel.Limits.MaxConcurrentConnections = 2 * HttpConnections.MaxConnections;
            kestrel.Limits.KeepAliveTimeout = KeepAlive;
            kestrel.Limits.MaxConcurrentUpgradedConnections = 0;
            kestrel.Limits.MaxRequestBodySize = maxCommandBytes + RoomForHeaders;
            kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromSeconds(10);
            foreach (var address in addresses)
            {
                kestrel.Listen(address, port, listen =>
                {
                    listen.Protocols = HttpProtocols.Http1;
                    listen.Use(next => connection => connections.ServeAsync(connection, next));
                    if (certificate is not null)
                        listen.UseHttps(
                            new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(SecuredBy(certificate)) });
                });
            }
        });
        builder.Services.AddSingleton<IHostLifetime, NodeLifetime>();
        builder.Services.AddRoutingCore();
        builder.Services.AddProblemDetails(problems => problems.CustomizeProblemDetails = CompleteProblem);
        builder.Services.ConfigureHttpJsonOptions(json => json.SerializerOptions.TypeInfoResolverChain.Insert(0, WebJson.Default));
        builder.Services.AddOpenApi(description =>
        {
            // A client generator rejects a version that it does not know, and the routes need nothing from a later one.
            description.OpenApiVersion = OpenApiSpecVersion.OpenApi3_1;
            description.AddSchemaTransformer(RequireAll).AddDocumentTransformer((document, _, _) =>
            {
                (document.Info.Title, document.Info.Version) =
                    ("A node of HotStuff.Akka", typeof(WebServer).Assembly.GetName().Version?.ToString(3));
                DescribeToken(document);
                return Task.CompletedTask;
            });
        });
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = StopBound);
        return builder.Build();
    }

    private static void CompleteProblem(ProblemDetailsContext problem)
    {
        // Omit the trace id from error responses. It appears in no log, so nobody could look it up.
        problem.ProblemDetails.Extensions.Remove("traceId");
        // Routing sets only a status.
        var response = problem.HttpContext.Response;
        problem.ProblemDetails.Detail ??= response.StatusCode switch
        {
            StatusCodes.Status404NotFound => "there is no such route; /openapi.json lists the routes",
            StatusCodes.Status405MethodNotAllowed => $"this route allows only {response.Headers.Allow}",
            _ => null,
        };
    }

    private static SslServerAuthenticationOptions SecuredBy(CertificateFile certificate) => new()
    {
        ServerCertificateContext = certificate.Current,
        ApplicationProtocols = [SslApplicationProtocol.Http11],
    };

    /// <summary>
    /// Routes HEAD as GET, except for the endless live feed; the server omits the body. OPTIONS on health becomes GET too, because load
    /// balancers use it, HAProxy by default.
    /// </summary>
    private static Task ReadAsGet(HttpContext context, RequestDelegate next)
    {
        var request = context.Request;
        if ((HttpMethods.IsHead(request.Method) && request.Path != "/api/v1/feed")
            || (HttpMethods.IsOptions(request.Method) && ApiEndpoints.IsHealth(request.Path)))
        {
            request.Method = HttpMethods.Get;
        }

        return next(context);
    }

    /// <summary>
    /// Declares all properties of the node status as required. OpenAPI treats properties without setters as optional and nullable.
    /// </summary>
    private static Task RequireAll(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellation)
    {
        if (context.JsonTypeInfo.Type == typeof(NodeDescription))
            schema.Required = schema.Properties!.Keys.ToHashSet(StringComparer.Ordinal);
        if (context.JsonPropertyInfo?.DeclaringType == typeof(NodeDescription))
            schema.Type &= ~JsonSchemaType.Null;
        return Task.CompletedTask;
    }

    /// <summary>Declares the token optional, since local callers need it only for the gateway.</summary>
    private static void DescribeToken(OpenApiDocument document)
    {
        const string Token = "token";
        document.Components ??= new OpenApiComponents();
        document.Components.SecuritySchemes ??= new Dictionary<string, IOpenApiSecurityScheme>();
        document.Components.SecuritySchemes[Token] = new OpenApiSecurityScheme
        {
            Type = SecuritySchemeType.Http,
            Scheme = "bearer",
            Description = "The token in hotstuff.http.token-file, or else in the data directory's http.token. "
                + "Health checks do not need it, and local callers only for /kv and /commands.",
        };
        document.Security = [new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference(Token, document)] = [] }, []];
    }

    /// <summary>Leaves signal handling to the node.</summary>
    private sealed class NodeLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private static async Task<IReadOnlyList<IPAddress>> ResolveAsync(string host, int port, CancellationToken cancellation)
    {
        try
        {
            // On this port the machine's own name stands for all interfaces, which the health checks of existing clusters may rely on.
            return HostAddresses.Local(await HostAddresses.ResolveAsync(host, cancellation));
        }
        catch (SocketException exception)
        {
            throw ListenProblem.Of("http", "host", host, port, exception);
        }
    }
}
