using System.Net;
using System.Net.Sockets;
using HotStuff.Cluster;
using HotStuff.Configuration;
using HotStuff.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HotStuff.PrivateValues;

/// <summary>Chooses the directories and addresses of a host's private values from its settings, its replica and its chain.</summary>
internal sealed class HostedValues(IServiceProvider services, IConfiguration configuration, IHostEnvironment environment)
{
    private PrivateValueOptions Options => field ??= PrivateValueOptions.Read(configuration);

    public bool IsEnabled => Options.Enabled && !DocumentHost.IsAsked;

    public bool HasGrant => ClientCapabilities.Of(Client) is not ({ Observer: not null } or { Reconnecting.Options.Credentials: null });

    /// <summary>Whether a test has replaced the chain, so that the host must use neither files nor ports.</summary>
    public bool IsInTest => services.GetService<NoReplica>() is not null;

    public IHotStuffClient Client => services.GetService<IHotStuffClient>()
        ?? throw new SettingsException("AddPrivateValues needs the host's client: call AddTypedReplica or AddTypedClient too");

    /// <summary>Locks and opens the directory. Each chain has its own folder, so another chain never decides on these values.</summary>
    /// <exception cref="SettingsException">The directory cannot be used.</exception>
    public (IValueFiles Files, IDisposable Lock) OpenFiles()
    {
        // A restore replaces the data directory, and members send it to each other, so the values must be outside.
        var data = services.GetService<ReplicaService>() is null
            ? FullPath("data")
            : FullPath(services.GetRequiredService<ReplicaConfiguration>().Read().DataDirectory);
        var root = FullPath(Options.Directory ?? $"{data}-private");
        var backup = Options.BackupDirectory is { } given ? FullPath(given) : null;
        if (IsWithin(root, data) || (backup is not null && (IsWithin(backup, data) || IsWithin(backup, root))))
            throw new SettingsException($"{PrivateValueOptions.Section}: the directories must differ, and must be outside {data}");
        var genesis = ClientCapabilities.Of(Client).Reconnecting?.Options.Genesis
            ?? throw new SettingsException("AddPrivateValues needs the client of AddTypedReplica or AddTypedClient, or UseTestChain");
        var chain = $"{genesis.ChainId.Hash}"[..16];
        FileStream? held = null;
        try
        {
            held = PrivateFiles.Open(Path.Combine(PrivateFiles.CreateDirectory(root), "lock"), FileMode.OpenOrCreate, FileShare.None);
            var own = new DiskFiles(Path.Combine(root, chain));
            own.Prepare();
            return (backup is null ? own : new MirroredFiles(own, new DiskFiles(Path.Combine(backup, chain)), backup), held);
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            held?.Dispose();
            throw new SettingsException($"{PrivateValueOptions.Section}:Directory: {FileErrors.Describe(problem)}", problem);
        }
    }

    /// <summary>Call it once the replica has started.</summary>
    public IPEndPoint Address()
    {
        if (Options.Listen is { } given)
            return given;
        var replica = services.GetService<ReplicaService>()?.Replica?.Node.Description.Address
            ?? throw new SettingsException($"{PrivateValueOptions.Section}:Listen is missing, which a host without a replica needs");
        // Members on one machine need no firewall rule, so any free port will do.
        return HostNames.IsLoopback(replica.Host)
            ? new IPEndPoint(IPAddress.TryParse(replica.Host, out var own) ? own : IPAddress.Loopback, 0)
            : new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, replica.Ports.PrivateValues);
    }

    public IReadOnlyList<string> HostsOf(Peer member) =>
        Options.Hosts.TryGetValue(member.Name, out var host) ? [host] : ClientCapabilities.Of(Client).HostsOf(member.Id);

    private static bool IsWithin(string path, string directory) =>
        path == directory || path.StartsWith(directory + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    private string FullPath(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, environment.ContentRootPath));
}
