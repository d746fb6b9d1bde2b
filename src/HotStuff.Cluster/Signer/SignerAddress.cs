using System.Net;
using System.Text;

namespace HotStuff.Signer;

/// <summary>Listening address of a signer process.</summary>
internal abstract record SignerAddress
{
    public const string Allowed = "unix:PATH, or HOST:PORT";

    private const string LocalPrefix = "unix:";

    // The system's limit, excluding the terminating zero.
    private static readonly int MaxPathBytes = OperatingSystem.IsMacOS() ? 103 : 107;

    private SignerAddress()
    {
    }

    /// <summary>
    /// Parses an address; null if invalid. The problem is a relative clause for the error message, or null if it needs no explanation.
    /// </summary>
    public static SignerAddress? TryParse(string text, out string? problem)
    {
        if (text.StartsWith(LocalPrefix, StringComparison.Ordinal))
            return OfPath(text[LocalPrefix.Length..], out problem);
        return HostNames.TryParseEndPoint(text, out var host, out var port, out problem) ? new Remote(host, port) : null;
    }

    public static Local? OfPath(string path, out string? problem)
    {
        problem = Encoding.UTF8.GetByteCount(path) > MaxPathBytes
            ? $"whose path exceeds the limit of {MaxPathBytes} bytes for a Unix socket"
            : PathNames.Problem(path);
        return path.Length > 0 && problem is null ? new Local(path) : null;
    }

    /// <summary>A Unix socket, protected by its file permissions.</summary>
    public sealed record Local(string Path) : SignerAddress
    {
        public override string ToString() => LocalPrefix + Path;
    }

    /// <summary>A TCP port.</summary>
    public sealed record Remote(string Host, int Port) : SignerAddress
    {
        public bool IsOfThisMachine => Host == "localhost" || (IPAddress.TryParse(Host, out var address) && IPAddress.IsLoopback(address));

        public override string ToString() => HostNames.WithPort(Host, Port);
    }
}
