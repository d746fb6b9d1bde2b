using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace HotStuff.Configuration;

/// <summary>Parses and formats hosts. IPv6 addresses have brackets only before a port.</summary>
internal static class HostNames
{
    public const string Allowed = "a host name or an IP address";

    private static readonly char[] Separators = [',', ';', ' ', '\t', '\r', '\n', '"', '\''];

    /// <summary>
    /// Parses a host and shortens IPv6 addresses. The problem is a relative clause for the error message, or null if it needs no
    /// explanation.
    /// </summary>
    public static bool TryParse(string text, out string host, out string? problem)
    {
        host = text.Trim();
        problem = null;
        if (host.Contains("//", StringComparison.Ordinal))
        {
            problem = "which is a URL";
            return false;
        }

        var bare = host is ['[', .., ']'] ? host[1..^1] : host;
        if (bare.Contains(':', StringComparison.Ordinal))
        {
            // .NET would also accept [address]:port as an address.
            if (!bare.Contains('[', StringComparison.Ordinal)
                && IPAddress.TryParse(bare, out var address) && address.AddressFamily == AddressFamily.InterNetworkV6)
            {
                host = address.ToString();
                return true;
            }

            problem = TryParseEndPoint(host, out _, out _, out _) ? "which has a port" : "which is not a valid IPv6 address";
            return false;
        }

        // Host names never end in a numeric label.
        var end = host.TrimEnd('.').Split('.')[^1];
        if (end.Length > 0 && end.All(char.IsAsciiDigit) && !IPAddress.TryParse(host, out _))
        {
            problem = "which is not a valid IPv4 address";
            return false;
        }

        return Uri.CheckHostName(host) != UriHostNameType.Unknown;
    }

    /// <summary>Parses <c>host:port</c> or <c>akka.tcp://system@host:port</c>, and strips the host's brackets.</summary>
    public static bool TryParseEndPoint(string text, out string host, out int port, out string? problem)
    {
        (host, port, problem) = ("", 0, null);
        text = text.StartsWith("akka", StringComparison.Ordinal) ? text[(text.IndexOf('@', StringComparison.Ordinal) + 1)..] : text;
        var colon = text.LastIndexOf(':');
        if (colon < 1)
            return false;
        if (!ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number == 0)
            return false;
        port = number;
        if (text[..colon].Contains(':', StringComparison.Ordinal) && !text.Contains("//", StringComparison.Ordinal) && text[0] != '[')
        {
            problem = "whose IPv6 address needs brackets: [ADDRESS]:PORT";
            return false;
        }

        return TryParse(text[..colon], out host, out problem);
    }

    /// <summary>Splits an optionally bracketed list. The separators cannot occur in hosts or ports.</summary>
    public static string[] Split(string list)
    {
        list = list.Trim();
        if (list is ['[', .., ']'] && !IPAddress.TryParse(list, out _))
            list = list[1..^1];
        return list.Split(Separators, StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>Whether the host is a wildcard address, usable only for listening.</summary>
    public static bool IsAnyAddress(string? host) =>
        IPAddress.TryParse(host, out var address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));

    /// <summary>Formats a host for URLs and Akka addresses.</summary>
    public static string InAddress(string host) => host.Contains(':', StringComparison.Ordinal) && host[0] != '[' ? $"[{host}]" : host;

    public static bool IsLoopback(string host) =>
        IPAddress.TryParse(host, out var address) ? IPAddress.IsLoopback(address) : host is "localhost";

    public static string WithPort(string host, int port) => string.Create(CultureInfo.InvariantCulture, $"{InAddress(host)}:{port}");
}
