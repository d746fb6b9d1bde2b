using System.Net;
using System.Net.Sockets;

namespace HotStuff;

/// <summary>The socket options of all dialed and accepted TCP connections.</summary>
internal static class TcpSetup
{
    /// <summary>A connection counts as dead when nothing has come from its peer for this long.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(IdleSeconds + Probes);

    // Keep-alive probes follow each other after a second. There are many, so that a lossy link does not lose them all.
    private const int IdleSeconds = 5;
    private const int Probes = 7;

    // With their headers, such segments fit into the smallest MTU that IPv6 allows, and so into any VPN's.
    private const int SegmentBytes = 1220;

    private const int LinuxMaxSegment = 2; // TCP_MAXSEG
    private const int LinuxNotSentLowWater = 25; // TCP_NOTSENT_LOWAT
    private const int MacNotSentLowWater = 0x201;
    private const int MacRetransmitSeconds = 0x80; // TCP_RXT_CONNDROPTIME
    private const int WindowsRetransmitSeconds = 5; // TCP_MAXRT

    private static readonly Action<Socket>[] Options = Supported(WantedOptions());

    private static readonly Action<Socket>[] UnsentLimit = OperatingSystem.IsLinux() || OperatingSystem.IsMacOS()
        ? Supported([Raw(OperatingSystem.IsLinux() ? LinuxNotSentLowWater : MacNotSentLowWater, 64 * 1024)])
        : [];

    private static readonly Action<Socket>[] SegmentLimit =
        OperatingSystem.IsLinux() ? Supported([Raw(LinuxMaxSegment, SegmentBytes)]) : [];

    /// <summary>
    /// Makes both ends send small packets. Where a firewall drops ICMP, Linux by default never learns that a tunnel drops larger ones.
    /// </summary>
    public static void BeforeConnect(Socket socket, IPAddress to) => TrySet(socket, IPAddress.IsLoopback(to) ? [] : SegmentLimit);

    /// <summary>
    /// Disables Nagle's algorithm, keeps an idle connection known to firewalls, and ends it after <see cref="MaxSilence"/>. Never throws.
    /// </summary>
    public static void Apply(Socket connected)
    {
        // An application may serve its subscribers on a Unix socket.
        if (connected.AddressFamily != AddressFamily.Unix && TrySet(connected, Options) && OperatingSystem.IsLinux())
            LinuxTcpWatch.Add(connected);
    }

    /// <summary>Limits the unsent bytes in the kernel's buffer, where urgent frames cannot overtake them (not on Windows).</summary>
    public static void KeepLittleUnsent(Socket socket) => TrySet(socket, UnsentLimit);

    /// <summary>Tries the options on a spare socket, because .NET may mark a socket as disconnected when the system rejects one.</summary>
    public static Action<Socket>[] Supported(IEnumerable<Action<Socket>> options)
    {
        try
        {
            using var spare = new Socket(SocketType.Stream, ProtocolType.Tcp);
            return [.. options.Where(option => TrySet(spare, [option]))];
        }
        catch (SocketException)
        {
            // The process is out of handles, which says nothing against the options.
            return [.. options];
        }
    }

    private static IEnumerable<Action<Socket>> WantedOptions()
    {
        yield return socket => socket.NoDelay = true;
        yield return socket => socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: true);
        yield return socket => socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, IdleSeconds);
        yield return socket => socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
        yield return socket => socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, Probes);

        // Keep-alive pauses while data is unacknowledged, so retransmissions need a limit of their own. Linux has the LinuxTcpWatch.
        if (OperatingSystem.IsMacOS() || OperatingSystem.IsWindows())
            yield return Raw(OperatingSystem.IsMacOS() ? MacRetransmitSeconds : WindowsRetransmitSeconds, (int)MaxSilence.TotalSeconds);
    }

    private static Action<Socket> Raw(int option, int value) =>
        socket => socket.SetRawSocketOption((int)ProtocolType.Tcp, option, BitConverter.GetBytes(value));

    private static bool TrySet(Socket socket, Action<Socket>[] options)
    {
        try
        {
            foreach (var set in options)
                set(socket);
            return true;
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The system or its emulator lacks the option, or the connection has already closed.
            return false;
        }
    }
}
