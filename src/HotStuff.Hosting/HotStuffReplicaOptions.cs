namespace HotStuff.Hosting;

/// <summary>
/// Replica settings in code. They override the host's configuration (command line, environment, <c>appsettings.json</c>), which overrides a
/// HOCON file.
/// </summary>
public sealed class HotStuffReplicaOptions
{
    /// <summary>
    /// The replica's configuration section. It takes every key of <c>hotstuff settings</c>, such as <c>HotStuff:ViewTimeout:Base</c> for
    /// <c>hotstuff.view-timeout.base</c>.
    /// </summary>
    public string ConfigurationSection { get; set; } = "HotStuff";

    /// <summary>A HOCON file, as for <c>hotstuff node --config</c>; null: the file in <c>HotStuff:ConfigFile</c>, or else none.</summary>
    public string? ConfigFile { get; set; }

    /// <summary>The genesis file (<c>hotstuff.genesis-file</c>); null: as configured, or else <c>genesis.json</c>.</summary>
    public string? GenesisFile { get; set; }

    /// <summary>The replica's private keys (<c>hotstuff.key-file</c>); null: as configured, or else <c>replica.key</c>.</summary>
    public string? KeyFile { get; set; }

    /// <summary>
    /// Where blocks and the safety record are kept (<c>hotstuff.data-directory</c>); null: as configured, or else <c>data</c>.
    /// </summary>
    public string? DataDirectory { get; set; }

    /// <summary>Other settings by key; the prefix <c>hotstuff.</c> is optional: <c>Settings["view-timeout.base"] = "1 s"</c>.</summary>
    public IDictionary<string, string> Settings { get; } = new Dictionary<string, string>(StringComparer.Ordinal);
}
