using Akka.Actor;

namespace HotStuff.Persistence;

/// <summary>Moves the events and snapshots of an existing application to the chain.</summary>
public static class HotStuffImport
{
    /// <summary>
    /// Copies events, tags, timestamps, highest sequence numbers and snapshots into an empty space, compares both sides, and translates
    /// offsets. The application must be stopped. After an interruption, call it again: it checks what is there and copies the rest.
    /// Until it has succeeded, recoveries, writes and queries in the space fail.
    /// </summary>
    /// <param name="system">Has the settings of the old plugins and of the chain, and the application's serializers.</param>
    /// <param name="options">Names the old plugins.</param>
    /// <param name="cancellationToken">Interrupts the import.</param>
    /// <exception cref="InvalidDataException">
    /// The sides differ, the chain cannot store some data, an id, tag or offset is wrong, ids may be missing, or no snapshot replaces
    /// deleted events.
    /// </exception>
    public static Task<ImportResult> RunAsync(ActorSystem system, ImportOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(options);
        // Starting an actor system blocks, and queues work on the current scheduler, which may be that of an actor.
        return Task.Run(() => ImportAsync(system, options, cancellationToken), cancellationToken);
    }

    private static async Task<ImportResult> ImportAsync(ActorSystem system, ImportOptions options, CancellationToken cancellationToken)
    {
        // Adds Akka's own plugins and serializers to the settings.
        Akka.Persistence.Persistence.Instance.Apply(system);
        Validate(system, options);
        var raw = RawSystem.Create(system, options.Journal, options.TargetJournal);
        try
        {
            return await new ImportRun(system, raw, options, cancellationToken).RunAsync();
        }
        finally
        {
            await raw.Terminate();
        }
    }

    private static void Validate(ActorSystem system, ImportOptions options)
    {
        var config = system.Settings.Config;
        RequireTarget(options.TargetJournal, typeof(ChainJournal));
        RequireTarget(options.TargetSnapshotStore, typeof(ChainSnapshotStore));
        foreach (var plugin in new[] { options.Journal ?? "", options.SnapshotStore, options.ReadJournal }.OfType<string>())
        {
            if (plugin == options.TargetJournal || plugin == options.TargetSnapshotStore || plugin == HotStuffReadJournal.Identifier)
                throw new ArgumentException($"{plugin} is the target of the import; name the old plugin", nameof(options));
            if (plugin.Length == 0 || !config.HasPath($"{plugin}.class"))
                throw new ArgumentException($"the actor system has no settings for the plugin \"{plugin}\"", nameof(options));
        }

        if (options.ReadJournal is null && options.Offsets.Count + options.Tags.Count > 0)
            throw new ArgumentException("tags and offsets cannot be imported without the old read journal", nameof(options));

        void RequireTarget(string plugin, Type type)
        {
            if (Type.GetType(config.GetString($"{plugin}.class") ?? "") != type)
                throw new ArgumentException($"{plugin}.class must be {type}; call WithHotStuffPersistence, or set it", nameof(options));
        }
    }
}
