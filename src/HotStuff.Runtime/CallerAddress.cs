using System.Net;
using System.Net.Sockets;

namespace HotStuff;

/// <summary>The network address by which limits tell callers apart.</summary>
/// <remarks>
/// One subscriber has all addresses of a global IPv6 /64, so they count as one. Private addresses stay whole, because pods share a prefix.
/// </remarks>
internal readonly record struct CallerAddress
{
    private readonly IPAddress? _network;

    private CallerAddress(IPAddress? network) => _network = network;

    public static implicit operator CallerAddress(IPAddress? address) => new(address switch
    {
        { IsIPv4MappedToIPv6: true } => address.MapToIPv4(),
        { AddressFamily: AddressFamily.InterNetworkV6 } when address.GetAddressBytes() is [>= 0x20 and < 0x40, ..] global =>
            new IPAddress([.. global[..8], .. new byte[8]]),
        _ => address,
    });

    public override string ToString() => $"{_network}";
}
