using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using HotStuff.Consensus;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.Laboratory;

/// <summary>Forwards, delays or drops IPv4 packets like netem, which some kernels lack. Packet loss is not seeded.</summary>
/// <param name="ports">The address of port i ends in i + 1.</param>
internal sealed class VirtualSwitch(IReadOnlyList<TunDevice> ports)
{
    private const int NoPort = -1;
    private const int Version4 = 4;
    private const int HeaderSize = 20;
    private const int LastByteOfDestination = 19;

    // The delay changes only between rounds, so packets are due in the order of their arrival.
    private readonly BlockingCollection<(byte[] Packet, int To, long Due)> _delayed = [];

    /// <summary>Changes do not affect packets in flight.</summary>
    public volatile NetworkConditions Conditions = NetworkConditions.Fine;

    /// <summary>Forwards each port's packets until its interface is gone.</summary>
    public void Start()
    {
        // Reads block, so each port has a thread.
        for (var i = 0; i < ports.Count; i++)
        {
            var port = i;
            new Thread(() => Carry(port)) { IsBackground = true, Name = $"switch port {port}" }.Start();
        }

        new Thread(DeliverLate) { IsBackground = true, Name = "switch delay" }.Start();
    }

    /// <summary>Stops the thread that delivers delayed packets.</summary>
    public void End() => _delayed.Add(([], NoPort, 0));

    private void Carry(int from)
    {
        var buffer = new byte[TunDevice.MaxPacket];
        while (ports[from].Read(buffer) is > 0 and var length)
        {
            var to = buffer[LastByteOfDestination] - 1;
            var conditions = Conditions;
            if (length < HeaderSize || buffer[0] >> 4 != Version4 || to < 0 || to >= ports.Count || !conditions.Reaches(from, to)
                || (conditions.Loss > 0 && Random.Shared.NextDouble() < conditions.Loss))
            {
                continue;
            }

            if (conditions.Delay == TimeSpan.Zero)
                ports[to].Write(buffer.AsSpan(0, length));
            else
                _delayed.Add((buffer[..length], to, LoadWindow.After(Stopwatch.GetTimestamp(), conditions.Delay)));
        }
    }

    private void DeliverLate()
    {
        while (_delayed.Take() is (var packet, not NoPort and var to, var due))
        {
            if (Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due) is { Ticks: > 0 } left)
                Thread.Sleep((int)Math.Ceiling(left.TotalMilliseconds));
            ports[to].Write(packet);
        }
    }
}

/// <summary>A partition, a packet delay and a loss probability (0 to 1).</summary>
/// <remarks>Ports in <paramref name="Side"/> and <paramref name="Others"/> cannot reach each other. Unlisted ports reach all.</remarks>
internal sealed record NetworkConditions(ImmutableHashSet<int> Side, ImmutableHashSet<int> Others, TimeSpan Delay, double Loss)
{
    public static NetworkConditions Fine { get; } = new([], [], TimeSpan.Zero, 0);

    /// <summary>Separates some replicas from the rest of the first <paramref name="ports"/> ports.</summary>
    public static NetworkConditions Cut(IEnumerable<ReplicaId> side, int ports)
    {
        ImmutableHashSet<int> one = [.. side.Select(replica => replica.Index)];
        return Fine with { Side = one, Others = [.. Enumerable.Range(0, ports).Except(one)] };
    }

    public bool Reaches(int from, int to) => !(Side.Contains(from) && Others.Contains(to)) && !(Others.Contains(from) && Side.Contains(to));
}

/// <summary>
/// A Linux TUN interface (Documentation/networking/tuntap.rst). It starts in this process's network namespace and stays attached when
/// moved. It lasts until it or its namespace is deleted, or this process exits.
/// </summary>
internal sealed partial class TunDevice(string name, SafeFileHandle handle) : IDisposable
{
    public const string Path = "/dev/net/tun";

    /// <summary>In bytes.</summary>
    public const int MaxPacket = 65536;

    private const uint SetInterface = 0x400454ca; // TUNSETIFF
    private const short PlainPackets = 0x0001 | 0x1000; // IFF_TUN | IFF_NO_PI
    private const int Interrupted = 4; // EINTR
    private const int NameSize = 16;
    private const int RequestSize = 40;

    public string Name => name;

    /// <summary>Creates an interface that is down and has no address. The name has at most 15 ASCII characters.</summary>
    /// <exception cref="IOException">The kernel refused.</exception>
    public static TunDevice Create(string name)
    {
        var handle = File.OpenHandle(Path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        Span<byte> request = new byte[RequestSize];
        Encoding.ASCII.GetBytes(name, request[..(NameSize - 1)]);
        MemoryMarshal.Write(request[NameSize..], PlainPackets);
        if (Control(handle, SetInterface, request) == 0)
            return new TunDevice(name, handle);

        var error = Marshal.GetLastPInvokeErrorMessage();
        handle.Dispose();
        throw new IOException($"cannot create the interface {name}: {error}");
    }

    /// <summary>Blocks for an outgoing packet and returns its length; 0 when the interface is gone.</summary>
    public int Read(Span<byte> packet)
    {
        nint length;
        do
            length = Read(handle, packet, packet.Length);
        while (length < 0 && Marshal.GetLastPInvokeError() == Interrupted);
        return (int)Math.Max(0, length);
    }

    /// <summary>Injects a packet. It is silently lost if the interface is down or gone.</summary>
    public void Write(ReadOnlySpan<byte> packet) => _ = Write(handle, packet, packet.Length);

    public void Dispose() => handle.Dispose();

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Read(SafeFileHandle file, Span<byte> buffer, nint length);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Write(SafeFileHandle file, ReadOnlySpan<byte> buffer, nint length);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Control(SafeFileHandle file, nuint request, Span<byte> argument);
}
