using System.Net;
using System.Net.Sockets;

namespace HotStuff.Cluster.Tests;

/// <summary>
/// A man in the middle: listens at a replica's advertised address, and relays traffic to and from its real address. The relay reads all of
/// the traffic, and may modify some of it.
/// </summary>
internal sealed class Relay : IAsyncDisposable
{
    // Tamper often enough to break every connection repeatedly, but let some traffic through in between.
    private const int EveryPiece = 40;

    private readonly Socket _listening = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly IPEndPoint _target;
    private readonly Func<byte[], IEnumerable<byte[]>> _tamper;
    private readonly List<MemoryStream> _seen = [];
    private readonly List<Socket> _sockets = [];
    private readonly Task _accepting;
    private int _pieces;

    private Relay(IPEndPoint believed, IPEndPoint target, Func<byte[], IEnumerable<byte[]>> tamper)
    {
        _target = target;
        _tamper = tamper;
        _listening.Bind(believed);
        _listening.Listen();
        _accepting = AcceptAsync();
    }

    /// <summary>How often the relay has modified the traffic.</summary>
    public int Tampered { get; private set; }

    /// <summary>Starts a relay on a port of 127.0.0.1 that forwards to the same port of another address of this machine.</summary>
    public static Relay Before(IPAddress target, int port, Func<byte[], IEnumerable<byte[]>>? tamper = null) =>
        new(new IPEndPoint(IPAddress.Loopback, port), new IPEndPoint(target, port), tamper ?? (piece => [piece]));

    /// <summary>Whether these bytes went through on some connection.</summary>
    public bool HasSeen(byte[] bytes)
    {
        lock (_seen)
            return _seen.Exists(direction => direction.GetBuffer().AsSpan(0, (int)direction.Length).IndexOf(bytes) >= 0);
    }

    public async ValueTask DisposeAsync()
    {
        _listening.Dispose();
        await _accepting;
        lock (_sockets)
            _sockets.ForEach(socket => socket.Dispose());
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                var near = await _listening.AcceptAsync();
                var far = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                lock (_sockets)
                    _sockets.AddRange([near, far]);
                _ = ServeAsync(near, far);
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The relay has stopped.
        }
    }

    private async Task ServeAsync(Socket near, Socket far)
    {
        try
        {
            await far.ConnectAsync(_target);
            await Task.WhenAny(PassAsync(near, far), PassAsync(far, near));
        }
        catch (SocketException)
        {
            // The replica is not listening.
        }

        near.Dispose();
        far.Dispose();
    }

    private async Task PassAsync(Socket from, Socket to)
    {
        try
        {
            var buffer = new byte[16 * 1024];
            var seen = new MemoryStream();
            lock (_seen)
                _seen.Add(seen);
            while (await from.ReceiveAsync(buffer) is > 0 and var received)
            {
                var piece = buffer[..received];
                foreach (var passed in IsChosen(piece, seen) ? _tamper(piece) : [piece])
                    await to.SendAsync(passed);
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // One side has closed the connection.
        }
    }

    private bool IsChosen(byte[] piece, MemoryStream seen)
    {
        lock (_seen)
        {
            seen.Write(piece);
            if (++_pieces % EveryPiece != 0)
                return false;
            Tampered++;
            return true;
        }
    }
}
