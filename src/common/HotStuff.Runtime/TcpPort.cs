using System.Net;
using System.Net.Sockets;

namespace HotStuff;

/// <summary>Listens on a TCP port and accepts its connections.</summary>
internal static class TcpPort
{
    /// <summary>
    /// Delay after a failed accept, which means that the peer reset the connection or that handles ran out. The next accept may succeed.
    /// </summary>
    public static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(10);

    /// <exception cref="SocketException">The host name is unknown.</exception>
    public static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation) =>
        IPAddress.TryParse(host, out var address) ? [address] : await Dns.GetHostAddressesAsync(host, cancellation);

    /// <exception cref="SocketException">The address cannot be bound.</exception>
    public static Socket Listen(IPAddress address, int port, int backlog = int.MaxValue)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(address, port));
            socket.Listen(backlog);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Accepts connections until <paramref name="stop"/> is canceled, which must happen before the listening socket is disposed.
    /// </summary>
    public static async Task AcceptAsync(Socket listening, Action<Socket, IPEndPoint> accepted, TimeProvider time, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var socket = await listening.AcceptAsync(stop);
                if (TryPrepare(socket) is { } remote)
                    accepted(socket, remote);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
            {
                await Task.Delay(AcceptPause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Disables Nagle's algorithm, and enables keep-alive to detect a peer that vanishes silently.</summary>
    public static void Prepare(Socket socket)
    {
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
    }

    /// <summary>
    /// Limits the unsent bytes in the kernel's buffer, where urgent frames cannot overtake them (TCP_NOTSENT_LOWAT; not on Windows).
    /// </summary>
    public static void KeepLittleUnsent(Socket socket)
    {
        const int Bytes = 64 * 1024;
        try
        {
            if (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS())
                socket.SetRawSocketOption((int)ProtocolType.Tcp, OperatingSystem.IsLinux() ? 25 : 0x201, BitConverter.GetBytes(Bytes));
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The option is not essential, or the connection has already closed.
        }
    }

    private static IPEndPoint? TryPrepare(Socket socket)
    {
        try
        {
            Prepare(socket);
            return (IPEndPoint)socket.RemoteEndPoint!;
        }
        catch (SocketException)
        {
            // The peer has already disconnected.
            socket.Dispose();
            return null;
        }
    }
}
