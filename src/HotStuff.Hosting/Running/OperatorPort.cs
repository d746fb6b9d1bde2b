using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using HotStuff.Operator;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>Opens a replica's port for operator commands, which also serves the palettes and actors of its application.</summary>
internal static class OperatorPort
{
    /// <summary>
    /// Whether the replica starts although the port is in use. An application may run Petabridge.Cmd, which has the same default port.
    /// </summary>
    public static bool IsOptional(ReplicaSetup setup) => setup is { Application: not null, Settings.Commands.Port: 0 };

    /// <summary>Returns null if the port is optional and in use.</summary>
    /// <exception cref="SettingsException">The address cannot be bound.</exception>
    public static async Task<CommandHost?> OpenAsync(
        IOperatedNode node, ReplicaSetup setup, CommandHostOptions options, ILogger log, CancellationToken cancellationToken)
    {
        var port = options.Port == 0 ? node.Description.Address.Ports.Command : options.Port;
        var palettes = OperatorPalettes.All.UnionBy(
            setup.Application?.GetServices<ICommandPalette>() ?? [], palette => palette.Name, StringComparer.Ordinal);
        var context = new OperatorContext(node, setup.Log, OwnProcess.Kill)
        {
            ApplicationSystems = () => setup.Application?.GetServices<ActorSystem>() ?? [],
        };
        try
        {
            var host = await CommandHost.StartAsync(options with { Port = port }, new([.. palettes]), context, cancellationToken);
            foreach (var endPoint in host.LocalEndPoints)
                log.CommandsServed(endPoint);
            if (options.Security is null && !host.LocalEndPoints.All(endPoint => IPAddress.IsLoopback(endPoint.Address)))
                log.CommandsInTheClear();
            return host;
        }
        catch (SettingsException problem) when (IsOptional(setup) && IsInUse(problem))
        {
            log.CommandPortInUse(port);
            return null;
        }
    }

    // Windows denies access to a port that another socket has bound exclusively.
    private static bool IsInUse(SettingsException problem) =>
        problem.InnerException is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse or SocketError.AccessDenied };
}
