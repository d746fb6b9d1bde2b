using Akka.Configuration;
using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.Persistence;

/// <summary>Where a plugin keeps its data. Plugins with equal settings share a connection. A value is null unless it is set.</summary>
internal sealed record StoreSettings(string? Space, string? GenesisFile, string? EpochFile, string? KeyFile, string? GrantFile, string? Tls)
{
    public const string Section = "akka.persistence.hotstuff";

    private static readonly string[] Keys = ["space", "genesis-file", "epoch-file", "client-key-file", "grant-file", "tls"];

    /// <summary>Takes each value from the first of the plugins' sections that has it, or else from the shared section.</summary>
    public static StoreSettings Of(Config root, params Config?[] plugins)
    {
        Config?[] sections = [.. plugins, root.GetConfig(Section)];
        return new(Get("space"), Get("genesis-file"), Get("epoch-file"), Get("client-key-file"), Get("grant-file"), Get("tls"));

        string? Get(string key) => sections.Select(section => section?.GetString(key)).FirstOrDefault(value => value is not null)
            is { Length: > 0 } found ? found : null;
    }

    /// <summary>Describes a setting that would have no effect; null if there is none.</summary>
    public string? Problem(Config root, Config?[] plugins, bool hasOwnClient)
    {
        // Only the first section is the caller's own. A read journal may take its adapters from a journal of another kind.
        var ours = plugins.Where((plugin, index) => index == 0 || PluginSections.IsChainJournal(plugin));
        var allowed = string.Join(", ", Keys);
        if (PluginSections.Keys(root.GetConfig(Section)).Except(Keys, StringComparer.Ordinal).FirstOrDefault() is { } shared)
            return $"{Section}.{shared} is not a setting; this section has: {allowed}";
        if (ours.SelectMany(one => PluginSections.OwnKeys(root, one)).Except(Keys, StringComparer.Ordinal).FirstOrDefault() is { } key)
            return $"the section of a HotStuff plugin has {key}, which is not a setting; besides Akka's, it may have: {allowed}";
        // An application that uses only the lease may configure its other plugins as it likes.
        if (!plugins.Any(one => one?.HasPath("lease-class") is true) && PluginSections.Strays(root).FirstOrDefault() is { } stray)
            return $"no plugin reads {stray}; use akka.persistence.journal.hotstuff or akka.persistence.snapshot-store.hotstuff";
        return hasOwnClient && this != Of(root) with { Space = Space }
            ? $"all plugins use the client of {nameof(HotStuffClientSetup)}, so remove the connection from the plugin's section"
            : null;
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
        return (options.Genesis.Limits.TimedBlocks ? options.Problem() : "the chain must have signed commands") is { } problem
            ? throw new ConfigurationException($"{Section}: {problem}")
            : options;
    }

    private static ConfigurationException NotSet(string key) => new($"{Section}.{key} is not set");
}
