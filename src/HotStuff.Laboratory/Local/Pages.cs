using System.Net.Sockets;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>The live pages of the replicas on this machine.</summary>
internal static class Pages
{
    /// <summary>Whether the settings serve live pages on loopback at the genesis file's ports.</summary>
    public static bool AreServed(ClusterDirectory directory) =>
        SettingsOf(directory) is { Enabled: true, Port: 0, Host: "127.0.0.1" or "localhost" or "0.0.0.0" or "::1" or "::" };

    /// <summary>The live page's URL. Uses IPv4 unless the directory's settings select IPv6.</summary>
    public static Uri AddressOf(ReplicaAddress replica, ClusterDirectory? directory = null)
    {
        var isIPv6 = directory is not null && SettingsOf(directory).Host is "::1" or "::";
        return new Uri($"http://{(isIPv6 ? "[::1]" : "127.0.0.1")}:{replica.Ports.Http}/");
    }

    /// <summary>The URL of an owner's live page; null if its settings have none, or are invalid.</summary>
    public static Uri? AddressOf(ReplicaAddress replica, OwnerFolder owner)
    {
        try
        {
            var http = SettingsIn(Path.Combine(owner.Node, ReplicaMachine.Settings));
            var port = http.Port == 0 ? replica.Ports.Http : http.Port;
            return http.Enabled ? new UriBuilder(http.CertificateFile is null ? "http" : "https", replica.Host, port).Uri : null;
        }
        catch (HotStuffException)
        {
            // The program runs, so the file was edited since, or is for another release.
            return null;
        }
    }

    /// <summary>
    /// Waits for the HTTP ports, which open after the client ports. Fails if <paramref name="problem"/> returns a reason.
    /// </summary>
    public static async Task WaitAsync(
        ClusterDirectory directory,
        IEnumerable<Validator> replicas,
        Func<ReplicaId, string?> problem,
        TimeSpan bound,
        CancellationToken cancellationToken)
    {
        var polling = new Polling(bound, cancellationToken);
        foreach (var validator in replicas)
        {
            while (!await ListensAsync(AddressOf(validator.Address, directory), cancellationToken))
            {
                if (problem(validator.Replica) is { } hopeless)
                    throw new ProblemException(hopeless);
                await polling.PauseAsync("no page", $": {validator.Replica}");
            }
        }
    }

    private static HttpSettings SettingsOf(ClusterDirectory directory) => SettingsIn(directory.SharedSettings);

    private static HttpSettings SettingsIn(string? file) =>
        NodeSettings.From(NodeConfiguration.Load(file, Environment.GetEnvironmentVariables())).Http;

    private static async Task<bool> ListensAsync(Uri address, CancellationToken cancellationToken)
    {
        try
        {
            using var socket = await TcpDialer.ConnectAsync(address.Host, address.Port, cancellationToken);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
