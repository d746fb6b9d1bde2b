using Akka.Configuration;

namespace HotStuff.Persistence;

/// <summary>What Akka adds to the configuration sections of plugins.</summary>
internal static class PluginSections
{
    private const string JournalFallback = "akka.persistence.journal-plugin-fallback";
    private const string SnapshotFallback = "akka.persistence.snapshot-store-plugin-fallback";

    // An actor system has Akka's defaults only after the first use of a module.
    private static readonly string[] Standard =
    [
        .. FallbackKeys(Akka.Persistence.Persistence.DefaultConfig()), "event-adapters", "event-adapter-bindings", "write-plugin",
        "lease-class", "heartbeat-timeout", "heartbeat-interval", "lease-operation-timeout",
        // Customary for all plugins, and needless here: there are no tables to create, and queries do not poll.
        "auto-initialize", "refresh-interval", "max-buffer-size",
    ];

    /// <summary>The settings that Akka passes to this journal.</summary>
    public static Config Journal(Config root, string id) => Merge(root, id, JournalFallback);

    /// <summary>The settings that Akka passes to this snapshot store.</summary>
    public static Config SnapshotStore(Config root, string id) => Merge(root, id, SnapshotFallback);

    public static IEnumerable<string> Keys(Config? section) =>
        section is { IsEmpty: false } ? section.AsEnumerable().Select(one => one.Key) : [];

    /// <summary>The keys of a section that are not Akka's.</summary>
    public static IEnumerable<string> OwnKeys(Config root, Config? plugin) => Keys(plugin).Except(Standard).Except(FallbackKeys(root));

    /// <summary>The paths of serializers and HotStuff sections that no plugin reads.</summary>
    public static IEnumerable<string> Strays(Config root, string path = "akka.persistence")
    {
        var section = root.GetConfig(path);
        if (section is null || path is JournalFallback or SnapshotFallback or StoreSettings.Section || section.HasPath("class"))
            return [];
        return path.EndsWith(".hotstuff", StringComparison.OrdinalIgnoreCase)
            ? [path]
            : section.AsEnumerable().SelectMany(one => one.Value.IsObject()
                ? Strays(root, $"{path}.{one.Key}")
                : one.Key == "serializer" && !string.IsNullOrEmpty(one.Value.GetString()) ? [$"{path}.{one.Key}"] : []);
    }

    /// <summary>The spaces that journals and snapshot stores have set, in this section and all below it.</summary>
    public static IEnumerable<string> SpacesOfStores(Config section) => section.AsEnumerable().SelectMany(one => one switch
    {
        { Value: var inner } when inner.IsObject() => SpacesOfStores(inner.ToConfig()),
        { Key: "space" } when IsOfStore(section) && one.Value.GetString() is { } space => [space],
        _ => [],
    });

    public static bool IsChainJournal(Config? plugin) => Type.GetType(plugin?.GetString("class") ?? "") == typeof(ChainJournal);

    private static bool IsOfStore(Config section) =>
        !section.HasPath("lease-class") && Type.GetType(section.GetString("class") ?? "") != typeof(ReadJournalProvider);

    private static Config Merge(Config root, string id, string fallback) =>
        (root.GetConfig(id) ?? Config.Empty).WithFallback(root.GetConfig(fallback) ?? Config.Empty);

    private static IEnumerable<string> FallbackKeys(Config root) =>
        new[] { JournalFallback, SnapshotFallback, "akka.coordination.lease" }.SelectMany(path => Keys(root.GetConfig(path)));
}
