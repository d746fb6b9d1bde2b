using System.Net;
using System.Net.Sockets;

namespace HotStuff;

/// <summary>Finds the addresses of a host. No method returns an empty list: each throws a <see cref="SocketException"/> instead.</summary>
internal static class HostAddresses
{
    private static readonly NameLookups Names = new(StartLookup, TimeProvider.System);

    /// <summary>All addresses, in the order that the operating system prefers.</summary>
    public static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation) =>
        IPAddress.TryParse(host, out var address)
            ? [Unmapped(address)]
            : await Names.ResolveAsync(host, cancellation).ConfigureAwait(false);

    /// <summary>The addresses on which a port with this host listens.</summary>
    public static async Task<IPAddress[]> ToListenOnAsync(string host, CancellationToken cancellation)
    {
        var all = await ResolveAsync(host, cancellation).ConfigureAwait(false);
        if (all.Length == 1 || !host.Equals(Dns.GetHostName(), StringComparison.OrdinalIgnoreCase))
            return Local(all);

        // For the machine's own name, .NET appends the addresses of all interfaces, which would open a private port to other networks.
        // Only the first address is certain to be the name's.
        var named = OperatingSystem.IsLinux()
            ? await Task.Run(() => LinuxResolver.AddressesOf(host), cancellation).WaitAsync(cancellation).ConfigureAwait(false)
            : [];
        return Local([all[0], .. named.Select(Unmapped)]);
    }

    /// <summary>The addresses that this machine has. If it has none, the first remains, so that binding it reports the reason.</summary>
    public static IPAddress[] Local(IPAddress[] addresses) =>
        addresses.Length > 1 && addresses.Distinct().Where(IsLocal).ToArray() is [_, ..] local ? local : [addresses[0]];

    /// <summary>Turns <c>::ffff:10.0.0.1</c> into <c>10.0.0.1</c>.</summary>
    public static IPAddress Unmapped(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    // On Unix, .NET's asynchronous lookup blocks a pool thread, so a silent name server would starve the actors.
    private static Task<IPAddress[]> StartLookup(string host) =>
        Task.Factory.StartNew(() => LookUp(host), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static IPAddress[] LookUp(string host)
    {
        try
        {
            return Dns.GetHostAddresses(host) is [_, ..] found
                ? [.. found.Select(Unmapped).Distinct()]
                : throw new SocketException((int)SocketError.HostNotFound);
        }
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.TryAgain)
        {
            // .NET's text is "Resource temporarily unavailable".
            throw new SocketException((int)SocketError.TryAgain, "the name server is unavailable");
        }
    }

    private static bool IsLocal(IPAddress address)
    {
        try
        {
            TcpPort.Bind(address, port: 0).Dispose();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
