using System.Net;
using System.Runtime.InteropServices;
using System.Text;

namespace HotStuff;

/// <summary>Calls getaddrinfo, without the addresses of all interfaces that .NET appends for the machine's own name.</summary>
internal static class LinuxResolver
{
    private const int IPv4 = 2;
    private const int IPv6 = 10;

    // The offsets in struct addrinfo, which begins with four integers and a length that is padded to a pointer's size.
    private const int FamilyOffset = 4;
    private static readonly int AddressOffset = 16 + nint.Size;
    private static readonly int NextOffset = 16 + (3 * nint.Size);

    /// <summary>Blocks. The result is empty if the lookup fails.</summary>
    public static List<IPAddress> AddressesOf(string host)
    {
        var addresses = new List<IPAddress>();
        // Zeroed hints, because without any glibc omits a family of which the machine has only loopback addresses.
        if (LookUp(Encoding.UTF8.GetBytes(host + "\0"), service: 0, new byte[NextOffset + nint.Size], out var first) != 0)
            return addresses;
        for (var entry = first; entry != 0; entry = Marshal.ReadIntPtr(entry, NextOffset))
        {
            var (family, address) = (Marshal.ReadInt32(entry, FamilyOffset), Marshal.ReadIntPtr(entry, AddressOffset));
            if (family == IPv4)
                addresses.Add(new IPAddress(Bytes(address + 4, 4)));
            else if (family == IPv6)
                addresses.Add(new IPAddress(Bytes(address + 8, 16), scopeid: (uint)Marshal.ReadInt32(address, 24)));
        }

        Free(first);
        return addresses;
    }

    private static byte[] Bytes(nint source, int length)
    {
        var bytes = new byte[length];
        Marshal.Copy(source, bytes, 0, length);
        return bytes;
    }

    // Not LibraryImport: it needs unsafe code.
    [DllImport("libc", EntryPoint = "getaddrinfo")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int LookUp(byte[] host, nint service, byte[] hints, out nint first);

    [DllImport("libc", EntryPoint = "freeaddrinfo")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern void Free(nint first);
}
