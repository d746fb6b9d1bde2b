using System.Net.Sockets;

namespace HotStuff.Network;

/// <summary>The bytes that a socket has accepted but not sent yet. Urgent frames cannot overtake them.</summary>
/// <remarks>The socket option that limits them is not enough: Linux exceeds it by up to 64 KiB, a second on a shared narrow link.</remarks>
internal sealed class KernelSendBuffer
{
    // TCP_INFO, and the offset of tcpi_notsent_bytes in its struct.
    private const int TcpInfo = 11;
    private const int NotSentBytes = 144;

    private readonly Socket _socket;

    public KernelSendBuffer(Socket socket) => TcpSetup.KeepLittleUnsent(_socket = socket);

    /// <summary>0 where the system does not tell.</summary>
    public int Unsent()
    {
        Span<byte> info = stackalloc byte[NotSentBytes + sizeof(int)];
        try
        {
            return OperatingSystem.IsLinux() && LinuxTcpWatch.IsSupported
                && _socket.GetRawSocketOption((int)ProtocolType.Tcp, TcpInfo, info) == info.Length
                ? BitConverter.ToInt32(info[NotSentBytes..])
                : 0;
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            return 0;
        }
    }
}
