using System.Net;
using System.Net.Sockets;

namespace HotStuff.Host.Tests.Running;

public sealed class PortProbeTests
{
    /// <summary>This listener shares its port, so a probe that listens too would take the port for free.</summary>
    [Fact]
    public void A_listener_is_detected_without_taking_its_port()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var port = ((IPEndPoint)listener.LocalEndPoint!).Port;
        Assert.False(PortProbe.HasListener(port));

        listener.Listen();

        Assert.True(PortProbe.HasListener(port));
    }
}
