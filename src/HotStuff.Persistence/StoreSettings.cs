using Akka.Configuration;
using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.Persistence;

/// <summary>Where a plugin keeps its data. Plugins with equal settings share a connection. A value is null unless it is set.</summary>
internal sealed record StoreSettings(string? Space, string? GenesisFile, string? EpochFile, string? KeyFile, string? GrantFile, string? Tls)
{
    public const string Section = "akka.persistence.hotstuff";

    private static readonly string[] Keys =
        ["space", "genesis-file", "epoch-file", "client-key-file", "grant-file", "tls", SharedSpaceGuard.Setting];

    /// <summary>Takes each value from the first of the plugins' sections that has it, or else from the shared section.</summary>
    public static StoreSettings Of(Config root, params Config?[] plugins)
    {
        Config?[] sections = [.. plugins, root.GetConfig(Section)];
        return new(Get("space"), Get("genesis-file"), Get("epoch-file"), Get("client-key-file"), Get("grant-file"), Get("tls"));

        string? Get(string key) => sections.Select(section => section?.GetString(key)).FirstOrDefault(value => value is not null)
            is { Length: > 0 } found ? found : null;
    }

    /// <summary>Describes the settings that have no effect. They are no errors, because programs of 0.3.0 run with them.</summary>
    public IEnumerable<string> Warnings(Config root, Config? plugin, bool hasOwnClient)
    {
        foreach (var key in PluginSections.OwnKeys(root, plugin).Except(Keys, StringComparer.Ordinal))
            yield return $"a HotStuff plugin ignores {key}, which is not a setting; besides Akka's, it has: {string.Join(", ", Keys)}";
        foreach (var key in PluginSections.Keys(root.GetConfig(Section)).Except(Keys.Append(ImportGuard.Setting), StringComparer.Ordinal))
            yield return $"{Section}.{key} is not a setting, and is ignored; this section has: {string.Join(", ", Keys)}";
        if (hasOwnClient && this != Of(root) with { Space = Space })
            yield return $"all plugins use the client of {nameof(HotStuffClientSetup)}, so the connection in a plugin's section is ignored";
    }

    /// <summary>Reads the files. The caller disposes the credentials.</summary>
    public ClientOptions Load()
    {
        var tls = default(TlsMode);
        if (Tls is not null && !(Enum.TryParse(Tls, ignoreCase: true, out tls) && Enum.IsDefined(tls)))
            throw new ConfigurationException($"{Section}.tls is '{Tls}'; allowed: {string.Join(", ", Enum.GetNames<TlsMode>())}");
        var options = new ClientOptions
        {
            Genesis = Genesis.Load(GenesisFile ?? throw NotSet("genesis-file")),
            EpochFile = EpochFile,
            Tls = tls,
            Credentials = (KeyFile ?? GrantFile) is null
                ? null
                : ClientCredentials.Load(KeyFile ?? throw NotSet("client-key-file"), GrantFile ?? throw NotSet("grant-file")),
        };
        return (options.Genesis.Limits.SignedCommands ? options.Problem() : "the chain must have signed commands") is { } problem
            ? throw new ConfigurationException($"{Section}: {problem}")
            : options;
    }

    private static ConfigurationException NotSet(string key) => new($"{Section}.{key} is not set");
}
