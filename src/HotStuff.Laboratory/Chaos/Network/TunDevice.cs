using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.Laboratory;

/// <summary>
/// A Linux TUN interface (Documentation/networking/tuntap.rst). It starts in this process's network namespace and stays attached when
/// moved. It lasts until it or its namespace is deleted, or this process ends.
/// </summary>
internal sealed unsafe partial class TunDevice(string name, SafeFileHandle handle) : IDisposable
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
        Span<byte> request = stackalloc byte[RequestSize];
        request.Clear();
        Encoding.ASCII.GetBytes(name, request[..(NameSize - 1)]);
        MemoryMarshal.Write(request[NameSize..], PlainPackets);
        fixed (byte* pointer = request)
        {
            if (Control(handle, SetInterface, pointer) == 0)
                return new TunDevice(name, handle);
        }

        var error = Marshal.GetLastPInvokeErrorMessage();
        handle.Dispose();
        throw new IOException($"the interface {name} cannot be made: {error}");
    }

    /// <summary>Blocks for an outgoing packet and returns its length; 0 when the interface is gone.</summary>
    public int Read(Span<byte> packet)
    {
        fixed (byte* pointer = packet)
        {
            nint length;
            do
                length = Read(handle, pointer, packet.Length);
            while (length < 0 && Marshal.GetLastPInvokeError() == Interrupted);
            return (int)Math.Max(0, length);
        }
    }

    /// <summary>Injects a packet. It is silently lost if the interface is down or gone.</summary>
    public void Write(ReadOnlySpan<byte> packet)
    {
        fixed (byte* pointer = packet)
            _ = Write(handle, pointer, packet.Length);
    }

    public void Dispose() => handle.Dispose();

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Read(SafeFileHandle file, byte* buffer, nint length);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Write(SafeFileHandle file, byte* buffer, nint length);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Control(SafeFileHandle file, nuint request, byte* argument);
}
