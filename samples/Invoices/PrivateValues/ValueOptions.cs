using System.Net;

namespace PrivateValues;

/// <summary>The configuration section <c>PrivateValues</c>.</summary>
public sealed class ValueOptions
{
    /// <summary>Keep it outside the replica's data directory, which is copied and replaced in a restore.</summary>
    public string Directory { get; set; } = "private";

    /// <summary>The IP address and port on which readers fetch values. Port 0 selects a free port.</summary>
    public string Listen { get; set; } = "127.0.0.1:0";

    /// <summary>Each sender's host, by its member name.</summary>
    public IDictionary<string, string> Hosts { get; } = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);

    /// <summary>If a member listens on loopback and lists no hosts, all members are on its machine.</summary>
    public string? HostOf(string member)
    {
        if (Hosts.TryGetValue(member, out var host))
            return host;
        var own = IPEndPoint.Parse(Listen).Address;
        return Hosts.Count == 0 && IPAddress.IsLoopback(own) ? own.ToString() : null;
    }
}
