using System.Net;
using System.Net.Sockets;

namespace HotStuff.Testing;

/// <summary>Chooses base ports, so that tests, also those of other processes, can run in parallel.</summary>
public static class FreePorts
{
    // Stored epochs contain addresses, so the chains in HotStuff.Program.Tests/Released/Data cannot move to other ports.
    private const int StoredChainsBasePort = 18_500;

    // A port plan has five kinds of port, with a range of a hundred ports each. Ten plans share these ranges, with ten ports each.
    private const int Uses = 5;
    private const int Stride = 100;
    private const int Room = 10;
    private const int First = 14_000;

    // The ephemeral port range lies above.
    private const int Plans = (32_000 - First) / (Uses * Room);

    // Enough for a reservation to last until its plan's own ports are in use.
    private const int MaxReservations = 32;

    private static readonly Queue<Socket> Reservations = new();

    private static int _next = Environment.ProcessId * MaxReservations;

    /// <summary>A base port whose plan has room for <paramref name="replicas"/> replicas, nine at most.</summary>
    public static int BasePort(int replicas = 4)
    {
        Assert.InRange(replicas, 1, Room - 1);
        lock (Reservations)
        {
            for (var attempt = 0; attempt < Plans; attempt++)
            {
                var plan = (int)((uint)_next++ % Plans);
                var basePort = First + (plan / (Stride / Room) * Uses * Stride) + (plan % (Stride / Room) * Room);
                if (basePort == StoredChainsBasePort || TryReserve(basePort) is not { } reservation)
                    continue;
                Reservations.Enqueue(reservation);
                if (Reservations.Count > MaxReservations)
                    Reservations.Dequeue().Dispose();
                if (Enumerable.Range(0, Uses).All(use => Enumerable.Range(basePort + (use * Stride), replicas).All(IsFree)))
                    return basePort;
            }
        }

        throw new InvalidOperationException("there are no free ports on this machine");
    }

    /// <summary>Whether nobody listens on a port of 127.0.0.1.</summary>
    public static bool IsFree(int port)
    {
        using var socket = TryListen(port);
        return socket is not null;
    }

    // Another process could choose the same plan before it is used. Listening on the plan's last port reserves it.
    private static Socket? TryReserve(int basePort) => TryListen(basePort + Room - 1);

    private static Socket? TryListen(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // .NET already ignores lingering connections. Its option ReuseAddress would also let two listeners share the port.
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
