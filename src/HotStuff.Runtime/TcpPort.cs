using System.Net;
using System.Net.Sockets;

namespace HotStuff;

/// <summary>Listens on one TCP port of several addresses, and accepts its connections.</summary>
internal sealed class TcpPort : IListener
{
    /// <summary>
    /// Delay after a failed accept, which means that the peer reset the connection or that handles ran out. The next accept may succeed.
    /// </summary>
    public static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(10);

    private const int MaxFreePortAttempts = 10;

    private readonly List<Socket> _sockets;
    private readonly Lock _accepted = new();

    private TcpPort(List<Socket> sockets) =>
        (_sockets, LocalEndPoints) = (sockets, sockets.ConvertAll(socket => (IPEndPoint)socket.LocalEndPoint!));

    public IReadOnlyList<IPEndPoint> LocalEndPoints { get; }

    /// <summary>Listens on all of the addresses, or on none. Port 0 takes a port that is free on all.</summary>
    /// <exception cref="SocketException">An address cannot be bound.</exception>
    public static TcpPort Listen(IPAddress[] addresses, int port, int backlog = int.MaxValue)
    {
        for (var attempt = 1; ; attempt++)
        {
            var sockets = new List<Socket>();
            try
            {
                foreach (var address in addresses)
                {
                    sockets.Add(Bind(address, sockets is [{ LocalEndPoint: IPEndPoint first }, ..] ? first.Port : port));
                    sockets[^1].Listen(backlog);
                }

                return new TcpPort(sockets);
            }
            catch (SocketException)
            {
                sockets.ForEach(socket => socket.Dispose());
                if (port != 0 || attempt == MaxFreePortAttempts)
                    throw;
            }
        }
    }

    /// <summary>Binds a socket without listening. The address <c>::</c> includes IPv4, as it does in Kestrel.</summary>
    /// <exception cref="SocketException">The address cannot be bound.</exception>
    public static Socket Bind(IPAddress address, int port)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            socket.Bind(new IPEndPoint(address, port));
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Accepts connections, one at a time, until <paramref name="stop"/> is canceled, which must happen before the disposal.
    /// </summary>
    public Task AcceptAsync(Action<Socket, IPEndPoint> accepted, TimeProvider time, CancellationToken stop) =>
        Task.WhenAll(_sockets.Select(socket => AcceptAsync(socket, accepted, time, stop)));

    public Task AcceptAsync(Action<Stream, IPEndPoint> accepted, CancellationToken stop) =>
        AcceptAsync((socket, remote) => accepted(new NetworkStream(socket, ownsSocket: true), remote), TimeProvider.System, stop);

    public void Dispose() => _sockets.ForEach(socket => socket.Dispose());

    private async Task AcceptAsync(Socket listening, Action<Socket, IPEndPoint> accepted, TimeProvider time, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var socket = await listening.AcceptAsync(stop);
                if (TryPrepare(socket) is not { } remote)
                    continue;
                lock (_accepted)
                    accepted(socket, new IPEndPoint(HostAddresses.Unmapped(remote.Address), remote.Port));
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
            {
                await Task.Delay(AcceptPause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private static IPEndPoint? TryPrepare(Socket socket)
    {
        try
        {
            TcpSetup.Apply(socket);
            return socket.Connected ? (IPEndPoint)socket.RemoteEndPoint! : throw new SocketException((int)SocketError.NotConnected);
        }
        catch (SocketException)
        {
            // The peer has already disconnected.
            socket.Dispose();
            return null;
        }
    }
}
