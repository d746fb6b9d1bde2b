using System.Net;
using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.Operator;
using HotStuff.Web;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>A node's HTTP port, operator port and trace export. They start after the replica and stop before it.</summary>
internal sealed class NodeServices : IAsyncDisposable
{
    private readonly ILogger _log;
    private IDisposable? _traces;
    private CertificateWatch? _certificates;
    private WebServer? _web;
    private CommandHost? _commands;

    private NodeServices(IDisposable? traces, ILogger log)
    {
        _traces = traces;
        _log = log;
    }

    /// <summary>Null without an HTTP port.</summary>
    public NodeMetrics? Metrics => _web?.Metrics;

    public static async Task<NodeServices> StartAsync(
        IOperatedNode node, ReplicaSetup setup, ILogger log, CancellationToken cancellationToken)
    {
        var settings = setup.Settings;
        var services = new NodeServices(TraceExport.Start(settings.Traces, node.Self), log);
        try
        {
            services._certificates = setup.Files.WatchCertificates(log.CertificateProblem, log.CertificateRenewed);
            if (setup.Files.Http is { } files)
                await services.StartWebAsync(node, settings.Http, files, cancellationToken);
            if (setup.Files.Commands is { } options)
                await services.StartCommandsAsync(new OperatorContext(node, setup.Log, OwnProcess.Kill), options, cancellationToken);

            return services;
        }
        catch
        {
            await services.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops all services. Idempotent.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _certificates, null) is { } certificates)
            await certificates.DisposeAsync();
        if (Interlocked.Exchange(ref _commands, null) is { } commands)
            await commands.DisposeAsync();
        if (Interlocked.Exchange(ref _web, null) is { } web)
            await web.DisposeAsync();
        Interlocked.Exchange(ref _traces, null)?.Dispose();
    }

    private async Task StartWebAsync(IOperatedNode node, HttpSettings settings, HttpFiles files, CancellationToken cancellationToken)
    {
        _web = await WebServer.StartAsync(settings, files, node, cancellationToken);
        _log.PageServed(_web.Address);
    }

    private async Task StartCommandsAsync(OperatorContext context, CommandHostOptions options, CancellationToken cancellationToken)
    {
        if (options.Port == 0)
            options = options with { Port = context.Node.Description.Address.Ports.Command };
        _commands = await CommandHost.StartAsync(options, OperatorPalettes.Catalog, context, cancellationToken);
        _log.CommandsServed(_commands.LocalEndPoint);
        if (options.Security is null && !IPAddress.IsLoopback(_commands.LocalEndPoint.Address))
            _log.CommandsInTheClear();
    }
}
