using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace HotStuff;

/// <summary>Shuts down the connections whose peer no longer acknowledges anything. Linux would retransmit for 15 minutes.</summary>
/// <remarks>
/// TCP_USER_TIMEOUT cannot do this: it also ends a connection whose living peer keeps its window closed, which is how backpressure works.
/// </remarks>
internal static class LinuxTcpWatch
{
    // TCP_INFO, and offsets in its struct tcp_info, which are the same on all architectures.
    private const int TcpInfo = 11;
    private const int Retransmits = 2;
    private const int UnansweredProbes = 3;
    private const int MillisecondsSinceData = 52;
    private const int MillisecondsSinceAck = 56;
    private const int InfoBytes = 60;

    // The probes of a closed window are up to two minutes apart, so a long silence and a lost probe prove nothing.
    private const int MinUnansweredProbes = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly ConditionalWeakTable<Socket, object?> Watched = [];
    public static readonly bool IsSupported = TcpSetup.Supported([socket => ReadInfo(socket, new byte[InfoBytes])]).Length > 0;
    private static readonly Lazy<ITimer> Checking = new(Start);

    /// <summary>Watches a connected socket until it is disposed or collected.</summary>
    public static void Add(Socket socket)
    {
        if (IsSupported && Watched.TryAdd(socket, null))
            _ = Checking.Value;
    }

    /// <summary>Judges a struct tcp_info. An emulator may return only its first bytes.</summary>
    public static bool IsDead(ReadOnlySpan<byte> info) =>
        info.Length >= InfoBytes
        && (info[Retransmits] > 0 || info[UnansweredProbes] >= MinUnansweredProbes)
        && Math.Min(BitConverter.ToUInt32(info[MillisecondsSinceData..]), BitConverter.ToUInt32(info[MillisecondsSinceAck..]))
            >= TcpSetup.MaxSilence.TotalMilliseconds;

    private static Span<byte> ReadInfo(Socket socket, Span<byte> into) =>
        into[..socket.GetRawSocketOption((int)ProtocolType.Tcp, TcpInfo, into)];

    private static ITimer Start()
    {
        // The timer would keep the first caller's async locals forever.
        using (ExecutionContext.SuppressFlow())
            return TimeProvider.System.CreateTimer(_ => CheckAll(), null, Interval, Interval);
    }

    private static void CheckAll()
    {
        foreach (var (socket, _) in Watched)
        {
            if (socket.SafeHandle.IsClosed || !Check(socket))
                Watched.Remove(socket);
        }
    }

    /// <summary>Returns whether to keep watching.</summary>
    private static bool Check(Socket socket)
    {
        try
        {
            if (!IsDead(ReadInfo(socket, stackalloc byte[InfoBytes])))
                return true;

            // This ends the owner's reads and writes. When the owner then closes the socket, the kernel discards the unsent data.
            socket.LingerState = new LingerOption(enable: true, seconds: 0);
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The connection has closed.
        }

        return false;
    }
}
