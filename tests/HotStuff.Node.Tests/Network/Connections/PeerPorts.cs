using System.Net;
using System.Net.Sockets;
using HotStuff.Cluster;
using HotStuff.Consensus;

namespace HotStuff.Network.Tests;

/// <summary>Free loopback ports below the ephemeral range, different for each call.</summary>
internal static class PeerPorts
{
    // The ports of FreePorts lie above.
    private const int First = 10_000;
    private const int Count = 4_000;

    private static int _last = Environment.ProcessId * 40;

    public static int Next()
    {
        while (true)
        {
            var port = First + (int)((uint)Interlocked.Increment(ref _last) % Count);
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
                return port;
            }
            catch (SocketException)
            {
                // The port is in use.
            }
        }
    }

    /// <summary>Addresses for the given number of replicas.</summary>
    public static PeerAddress[] Replicas(int count) =>
        [.. Enumerable.Range(0, count).Select(i => new PeerAddress(new ReplicaId(i), "127.0.0.1", Next()))];
}
