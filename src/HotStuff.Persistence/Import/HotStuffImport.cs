using Akka.Actor;

namespace HotStuff.Persistence;

/// <summary>Moves the events and snapshots of an existing application to the chain.</summary>
public static class HotStuffImport
{
    /// <summary>
    /// Copies events, tags, timestamps, highest sequence numbers and snapshots into an empty space, compares both sides, and translates
    /// offsets. The application must be stopped. After an interruption, call it again: it checks what is there and copies the rest.
    /// </summary>
    /// <param name="system">Has the settings of the old plugins and of the chain, and the application's serializers.</param>
    /// <param name="options">Names the old plugins.</param>
    /// <param name="cancellationToken">Interrupts the import.</param>
    /// <exception cref="InvalidDataException">The two sides differ, or the source has data that the chain cannot store.</exception>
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
        var raw = RawSystem.Create(system, options.Journal, ImportWriter.Journal);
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
        if (!config.HasPath($"{ImportWriter.Journal}.class"))
            throw new ArgumentException("the actor system has no settings for the chain; call WithHotStuffPersistence", nameof(system));
        foreach (var plugin in new[] { options.Journal ?? "", options.SnapshotStore, options.ReadJournal }.OfType<string>())
        {
            if (plugin is ImportWriter.Journal or ImportWriter.SnapshotStore or HotStuffReadJournal.Identifier)
                throw new ArgumentException($"{plugin} is the target of the import; name the old plugin", nameof(options));
            if (plugin.Length == 0 || !config.HasPath($"{plugin}.class"))
                throw new ArgumentException($"the actor system has no settings for the plugin \"{plugin}\"", nameof(options));
        }

        if (options is { ReadJournal: null, Offsets.Count: > 0 })
            throw new ArgumentException("offsets cannot be translated without the old read journal", nameof(options));
    }
}
