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

    private ReplicaService? Service => field ??= services.GetService<ReplicaService>();

    public bool IsEnabled => Options.Enabled && !DocumentHost.IsAsked;

    /// <summary>Whether the host is switched off, but must still erase its values, or hand them over.</summary>
    public bool HasLeftovers => !IsInTest && Directories.HasValues;

    public bool HasGrant => ClientCapabilities.Of(Client) is not ({ Observer: not null } or { Reconnecting.Options.Credentials: null });

    /// <summary>Whether a test has replaced the chain, so that the host must use neither files nor ports.</summary>
    public bool IsInTest => services.GetService<NoReplica>() is not null;

    public IHotStuffClient Client => services.GetService<IHotStuffClient>()
        ?? throw new SettingsException("AddPrivateValues needs the host's client: call AddTypedReplica or AddTypedClient too");

    /// <exception cref="SettingsException">The directories cannot be used.</exception>
    public ValueDirectories Directories => field ??= ChooseDirectories();

    public MemberHosts Hosts => field ??= new(
        () => Node?.Self.Index, replica => ClientCapabilities.Of(Client).FindNode(replica), isSwitchedOff: !Options.Enabled);

    /// <summary>Null until the replica has started, and in a host without one.</summary>
    public ReplicaNode? Node => Service?.Replica?.Node;

    public HostGrants NewGrants() => new(ClientCapabilities.Of(Client).Reconnecting!, hasReplica: Service is not null);

    /// <exception cref="SettingsException">The directory cannot be used.</exception>
    public (IValueFiles Files, IDisposable Lock) OpenFiles()
    {
        try
        {
            return Directories.Open();
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            throw new SettingsException($"{PrivateValueOptions.Section}:Directory: {FileErrors.Describe(problem)}", problem);
        }
    }

    /// <summary>Call it once the replica has started.</summary>
    public IPEndPoint Address()
    {
        if (Options.Listen is { } given)
            return given;
        var replica = Node?.Description.Address
            ?? throw new SettingsException($"{PrivateValueOptions.Section}:Listen is missing, which a host without a replica needs");
        // Members on one machine need no firewall rule, so any free port will do.
        return HostNames.IsLoopback(replica.Host)
            ? new IPEndPoint(IPAddress.TryParse(replica.Host, out var own) ? own : IPAddress.Loopback, 0)
            : new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, replica.Ports.PrivateValues);
    }

    /// <summary>Another member can direct connections only to its own validators.</summary>
    public IReadOnlyList<string> HostsOf(Source source) => Hosts.NodeOf(source.Contact.Replica) switch
    {
        { } node when source.IsOwnMember => [node.Host],
        _ when Options.Hosts.TryGetValue(source.Name, out var host) => [host],
        { HasLeft: false } node when node.Member == source.Id => [node.Host],
        _ => ClientCapabilities.Of(Client).HostsOf(source.Id),
    };

    private ValueDirectories ChooseDirectories()
    {
        // A restore replaces the data directory, and members send it to each other, so the values must be outside.
        var data = FullPath(Service is null ? "data" : services.GetRequiredService<ReplicaConfiguration>().Read().DataDirectory);
        var root = FullPath(Options.Directory ?? $"{data}{ValueDirectories.Suffix}");
        var backup = Options.BackupDirectory is { } given ? FullPath(given) : null;
        if (ValueDirectories.IsWithin(root, data)
            || (backup is not null && new[] { data, root }.Any(one => ValueDirectories.IsWithin(backup, one))))
        {
            throw new SettingsException($"{PrivateValueOptions.Section}: the directories must differ, and must be outside {data}");
        }

        var genesis = ClientCapabilities.Of(Client).Reconnecting?.Options.Genesis
            ?? throw new SettingsException("AddPrivateValues needs the client of AddTypedReplica or AddTypedClient, or UseTestChain");
        return new ValueDirectories(FullPath("."), data, root, backup, Chain: $"{genesis.ChainId.Hash}"[..16]);
    }

    private string FullPath(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, environment.ContentRootPath));
}
