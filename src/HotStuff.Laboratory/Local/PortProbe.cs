using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>Probes local ports, to report a busy one clearly before anything starts.</summary>
internal static class PortProbe
{
    private const string Management = "management";

    public static void RequireFree(ReplicaPorts ports, string replica, string firstUse = Management)
    {
        if (Problem(ports, replica, "127.0.0.1", firstUse) is { } problem)
            throw ProblemException.Usage($"{problem}, or move all ports with --base-port");
    }

    /// <summary>Names the first busy port; null if all are free.</summary>
    public static string? Problem(ReplicaPorts ports, string replica, string host, string firstUse = Management) => Uses(ports, firstUse)
        .Where(one => !IsFree(one.Port, host))
        .Select(one => $"port {one.Port} ({one.Use} of {replica}) is in use; stop what uses it")
        .FirstOrDefault();

    /// <summary>Only reads the system's table. A probe that binds the port could take it just when a starting replica needs it.</summary>
    public static bool HasListener(int port) =>
        Array.Exists(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners(), listener => listener.Port == port);

    /// <summary>Probes loopback in the host's address family, since IPv6 has separate ports.</summary>
    private static bool IsFree(int port, string host)
    {
        var loopback = host.Contains(':', StringComparison.Ordinal) ? IPAddress.IPv6Loopback : IPAddress.Loopback;
        using var socket = new Socket(loopback.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // Like a server, ignores connections in TIME_WAIT.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            socket.Bind(new IPEndPoint(loopback, port));
            socket.Listen(1);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static IEnumerable<(string Use, int Port)> Uses(ReplicaPorts ports, string firstUse) =>
    [
        (firstUse, ports.Ops), ("consensus", ports.Consensus), ("clients", ports.Client), ("HTTP", ports.Http),
        ("operator commands", ports.Command),
    ];
}
