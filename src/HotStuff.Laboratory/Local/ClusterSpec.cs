using System.Globalization;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>The parameters of a new local cluster.</summary>
internal sealed record ClusterSpec
{
    public required int Replicas { get; init; }

    public required string Signatures { get; init; }

    public required string Protocol { get; init; }

    public required string Leaders { get; init; }

    public ProtocolLimits Limits { get; init; } = ChainOptions.Default.Limits;

    /// <summary>Null for the default ports.</summary>
    public int? BasePort { get; init; }

    public required string Durability { get; init; }

    /// <summary>Where replicas keep their entries: memory or disk.</summary>
    public string State { get; init; } = "memory";

    /// <summary>The base view timeout; null for the node's default.</summary>
    public int? TimeoutMs { get; init; }

    /// <summary>Artificial network delay between replicas.</summary>
    public int DelayMs { get; init; }

    /// <summary>The bandwidth from each replica to the others, in bytes/s; null for no limit.</summary>
    public int? Bandwidth { get; init; }

    /// <summary>One-way delays between sites, in milliseconds.</summary>
    public int[][] Places { get; init; } = [];

    /// <summary>The dissemination threshold in bytes; null for the node's default.</summary>
    public int? SpreadAbove { get; init; }

    /// <summary>Whether even local connections are encrypted.</summary>
    public bool Tls { get; init; }

    /// <summary>Whether replicas never restart. They then have nothing to recover, and need not wait long for absent peers.</summary>
    public bool StartsOnce { get; init; }

    /// <summary>Whether replicas have the management cluster, the live page and the operator port.</summary>
    public bool Operators { get; init; } = true;

    /// <summary>Whether each replica has its keys in a signer process.</summary>
    public bool Signers { get; init; }

    /// <summary>Creates owners' keys in the directory, and returns the limits that list them; null for a chain without owners.</summary>
    public Func<ClusterDirectory, ProtocolLimits>? CreateOwners { get; init; }

    /// <summary>Whether replica processes run <see cref="Counter"/> instead of the key-value store.</summary>
    public bool Typed { get; init; }

    /// <summary>One of the <see cref="BuiltInMachines"/>; null for the default.</summary>
    public string? Machine { get; init; }

    public PortPlan Ports => BasePort is { } port ? PortPlan.From(port) : PortPlan.Default;

    /// <exception cref="ProblemException">A killed replica would stop the cluster, or could not rejoin it.</exception>
    public void RequireRestartable(string advice = "")
    {
        if (Replicas < 4)
            throw ProblemException.Usage($"--replicas is '{Replicas}'; a cluster that survives a killed replica has 4 or more{advice}");
        if (Durability == "memory")
            throw ProblemException.Usage(
                $"--durability is 'memory'; allowed: fsync, os, because a replica that forgets its votes must not come back{advice}");
    }

    /// <summary>The settings that all nodes share, as a node's configuration file.</summary>
    public string NodeConfiguration() => string.Join('\n',
    [
        "# Settings of all replicas in this directory; hotstuff settings lists them all.",
        "hotstuff {",
        $"  durability = {Durability}",
        .. State == "disk" ? (string[])["  state.store = disk"] : [],
        .. Machine is null ? [] : (string[])[$"  machine = {Machine}"],
        .. TimeoutMs is { } timeout ? (string[])[string.Create(CultureInfo.InvariantCulture, $"  view-timeout.base = {timeout} ms")] : [],
        .. DelayMs == 0 ? [] : (string[])[$"  consensus.test-delay = {DelayMs} ms"],
        .. Bandwidth is { } cap ? (string[])[$"  consensus.test-bandwidth = {cap}"] : [],
        .. Places is []
            ? []
            : (string[])[$"  consensus.test-places = \"{string.Join("; ", Places.Select(row => string.Join(' ', row)))}\""],
        .. SpreadAbove is { } bytes ? (string[])[$"  spread-above = {bytes}"] : [],
        .. Tls ? (string[])["  tls = required"] : [],
        .. StartsOnce ? (string[])["  recovery-timeout = 100 ms"] : [],
        .. Operators ? (string[])[] : ["  ops.enabled = off", "  http.enabled = off", "  commands.enabled = off"],
        "}",
        "",
    ]);

    /// <summary>Checks the ports, and creates keys and files in <paramref name="path"/> or else in a new temporary directory.</summary>
    public ClusterDirectory CreateDirectory(string? path = null)
    {
        for (var i = 0; i < Replicas; i++)
            PortProbe.RequireFree(Ports.Of(i), new ReplicaId(i).ToString());
        var directory = new ClusterDirectory(path ?? Directory.CreateTempSubdirectory("hotstuff-").FullName);
        CreateFiles(directory);
        return directory;
    }

    /// <summary>Creates keys, genesis file and configuration in <paramref name="directory"/>.</summary>
    public Genesis CreateFiles(ClusterDirectory directory)
    {
        Directory.CreateDirectory(directory.Root);
        var limits = (CreateOwners?.Invoke(directory) ?? Limits) with { StateMachine = Machine };
        var isOpen = limits.Authorities is null;
        var chain = new ChainOptions { Protocol = Protocol, Leaders = Leaders, Signatures = Signatures, Limits = limits, IsOpen = isOpen };
        var (genesis, keys) = KeyGenerator.Create("local", Replicas, chain, Ports.Local);
        Directory.CreateDirectory(Path.Combine(directory.Root, "log"));
        foreach (var key in keys)
            ReplicaKeyFile.Save(directory.KeyFile(key.Replica), key);
        File.WriteAllText(directory.ConfigFile, NodeConfiguration());
        // Written last, so that it marks a complete directory.
        genesis.Save(directory.GenesisFile);
        return genesis;
    }
}
