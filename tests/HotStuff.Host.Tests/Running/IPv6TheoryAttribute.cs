using System.Net;
using System.Net.Sockets;

namespace HotStuff.Host.Tests.Running;

/// <summary>A test that needs IPv6, and is skipped without it.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class IPv6TheoryAttribute : TheoryAttribute
{
    public IPv6TheoryAttribute()
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.IPv6Loopback, port: 0));
        }
        catch (SocketException)
        {
            Skip = "needs IPv6";
        }
    }
}
