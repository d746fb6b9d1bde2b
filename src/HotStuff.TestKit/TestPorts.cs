using System.Net;
using System.Net.Sockets;
using HotStuff.Crypto;

namespace HotStuff.TestKit;

/// <summary>
/// Reserves a range of free loopback ports for one cluster. It listens on one port of the range, so that other test processes choose other
/// ranges.
/// </summary>
internal sealed class TestPorts(Socket reservation, int first) : IDisposable
{
    public const int MaxReplicas = 12;

    private const int PerReplica = 5;
    private const int Block = (MaxReplicas * PerReplica) + 1;

    // Above Linux's ephemeral port range, because an outgoing connection could otherwise take the port of a stopped replica.
    private const int Lowest = 61_000;
    private const int Blocks = (IPEndPoint.MaxPort - Lowest) / Block;

    public static TestPorts Reserve(int replicas)
    {
        var start = Random.Shared.Next(Blocks);
        for (var i = 0; i < Blocks; i++)
        {
            var first = Lowest + ((start + i) % Blocks * Block);
            if (TryListen(first + Block - 1) is not { } reservation)
                continue;
            if (Enumerable.Range(first, replicas * PerReplica).All(IsFree))
                return new TestPorts(reservation, first);
            reservation.Dispose();
        }

        throw new TestKitException($"there are no free ports from {Lowest} on: dispose the clusters of other tests");
    }

    public ReplicaAddress AddressOf(int replica)
    {
        var port = first + (replica * PerReplica);
        return new ReplicaAddress("127.0.0.1", new ReplicaPorts(port, port + 1, port + 2, port + 3, port + 4));
    }

    public void Dispose() => reservation.Dispose();

    private static bool IsFree(int port)
    {
        using var socket = TryListen(port);
        return socket is not null;
    }

    private static Socket? TryListen(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            socket.Listen(1);
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}
