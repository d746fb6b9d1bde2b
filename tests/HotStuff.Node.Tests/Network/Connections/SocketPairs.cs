using System.Net;
using System.Net.Sockets;

namespace HotStuff.Network.Tests;

/// <summary>Connections on loopback, with both ends in this process.</summary>
internal sealed class SocketPairs : IDisposable
{
    private readonly List<Socket> _sockets = [];

    public void Dispose() => _sockets.ForEach(socket => socket.Dispose());

    public async Task<(Socket Calling, Socket Called)> ConnectAsync()
    {
        using var listening = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listening.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listening.Listen();
        var calling = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await calling.ConnectAsync(listening.LocalEndPoint!);
        var called = await listening.AcceptAsync();
        _sockets.AddRange([calling, called]);
        return (calling, called);
    }
}
