using System.Net.Sockets;
using HotStuff.Crypto;
using HotStuff.Operator;
using HotStuff.Transport;
using HotStuff.Web;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>A node's HTTP port, operator port and trace export. They start after the replica and stop before it.</summary>
internal sealed class NodeServices(IDisposable? traces) : IAsyncDisposable
{
    private IDisposable? _traces = traces;
    private CredentialWatch? _credentials;
    private WebServer? _web;
    private CommandHost? _commands;

    /// <summary>Null without an HTTP port.</summary>
    public NodeMetrics? Metrics => _web?.Metrics;

    /// <summary>Finds unusable addresses before the replica joins consensus.</summary>
    /// <exception cref="SettingsException">An address cannot be bound.</exception>
    public static void CheckPorts(ReplicaSetup setup, ReplicaAddress own)
    {
        var ports = own.Ports;
        if (setup.Settings.Http is { Enabled: true } http)
            Probe("http", http.Host, http.Port == 0 ? ports.Http : http.Port);
        if (setup.Files.Commands is { } commands && !OperatorPort.IsOptional(setup))
            Probe("commands", commands.Host, commands.Port == 0 ? ports.Command : commands.Port);
        if (setup.Settings.Ops is { Enabled: true } ops)
        {
            var key = ListenProblem.HostKey(ops.Host, ops.BindHost);
            Probe("ops", ops.BindHost ?? ops.Host ?? own.Host, ops.Port == 0 ? ports.Ops : ops.Port, key);
        }

        static void Probe(string section, string host, int port, string hostKey = "host")
        {
            try
            {
                var found = HostAddresses.ToListenOnAsync(host, CancellationToken.None).GetAwaiter().GetResult();
                foreach (var address in found)
                    TcpPort.Bind(address, port).Dispose();
            }
            catch (SocketException exception)
            {
                throw ListenProblem.Of(section, hostKey, host, port, exception);
            }
        }
    }

    public static async Task<NodeServices> StartAsync(
        IOperatedNode node, ReplicaSetup setup, ILogger log, CancellationToken cancellationToken)
    {
        var settings = setup.Settings;
        var services = new NodeServices(TraceExport.Start(settings.Traces, node.Self));
        try
        {
            services._credentials = setup.Files.Watch(log.CredentialProblem, log.CredentialRenewed);
            if (setup.Files.Http is { } files)
            {
                services._web = await WebServer.StartAsync(settings.Http, files, node, cancellationToken);
                var bound = string.Join(", ", services._web.LocalEndPoints);
                log.HttpBound(bound);
                log.PageServed(services._web.Address);
                if (services._web.GeneratedTokenFile is { } tokenFile)
                    log.GatewayToken(tokenFile);
            }

            if (setup.Files.Commands is { } options)
                services._commands = await OperatorPort.OpenAsync(node, setup, options, log, cancellationToken);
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
        Interlocked.Exchange(ref _credentials, null)?.Dispose();
        if (Interlocked.Exchange(ref _commands, null) is { } commands)
            await commands.DisposeAsync();
        if (Interlocked.Exchange(ref _web, null) is { } web)
            await web.DisposeAsync();
        Interlocked.Exchange(ref _traces, null)?.Dispose();
    }
}
