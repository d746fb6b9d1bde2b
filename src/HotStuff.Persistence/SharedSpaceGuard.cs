using Akka.Actor;
using Akka.Configuration;
using HotStuff.Client;

namespace HotStuff.Persistence;

/// <summary>
/// Keeps a plugin with a space or chain of its own from starting empty while its data is in the space of the shared section. That happens
/// if the setting is new, or if 0.3.0 has run with it, which ignored it.
/// </summary>
internal sealed class SharedSpaceGuard
{
    private const string Advice =
        "To continue with that data, remove space and genesis-file from the plugin's section. "
        + $"To leave it behind, set {StoreSettings.Section}.space to an unused name, and give each plugin its own space";

    private readonly StoreClient _own;
    private readonly StoreClient _shared;
    private readonly StoreClient? _defaultJournal;
    private readonly bool _isDefault;
    private volatile bool _hasData;
    private volatile bool _isSettled;

    private SharedSpaceGuard(ActorSystem system, StoreClient own, StoreClient? defaultJournal, bool isDefault) =>
        (_own, _shared, _defaultJournal, _isDefault) = (own, StoreClient.Of(system), defaultJournal, isDefault);

    private bool IsOnOtherChain => _own.Place.GenesisFile != _shared.Place.GenesisFile;

    /// <summary>Null if the plugin needs no guard.</summary>
    public static SharedSpaceGuard? Of(ActorSystem system, Config? plugin) => Create(system, isDefaultReadJournal: false, plugin);

    /// <summary>Null unless the queries are those of the default plugins. Others may wait for another application's first event.</summary>
    public static SharedSpaceGuard? OfQueries(ActorSystem system, Config plugin, Config journal)
    {
        // Akka does not tell a read journal its id.
        var (root, standard) = (system.Settings.Config, system.Settings.Config.GetConfig(HotStuffReadJournal.Identifier));
        var isDefault = plugin.GetString("write-plugin") == standard?.GetString("write-plugin")
            && StoreSettings.Of(root, plugin) == StoreSettings.Of(root, standard);
        return Create(system, isDefault, plugin, journal) is { _isDefault: true } guard ? guard : null;
    }

    /// <summary>Call it for an index that is empty in the plugin's space.</summary>
    public Task CheckQueryAsync(EventIndex index, string name, CancellationToken cancellation) =>
        index == EventIndex.ById ? CheckEventsAsync(name, cancellation) : CheckSpaceAsync(cancellation);

    /// <summary>Call it for an id without events in the plugin's space.</summary>
    public async Task CheckEventsAsync(string id, CancellationToken cancellation)
    {
        await CheckSpaceAsync(cancellation);
        await RequireNoneAsync($"the events of {id}", () => HasAsync(_shared, EventIndex.ById, id, cancellation), cancellation);
    }

    public async Task CheckSnapshotsAsync(string id, CancellationToken cancellation)
    {
        // An actor with events here has run with these settings.
        if (_isSettled || (_isDefault && await HasAsync(_own, EventIndex.ById, id, cancellation)))
            return;
        await CheckSpaceAsync(cancellation);
        if (!_isSettled && !await HasSnapshotsAsync(_own))
            await RequireNoneAsync($"the snapshots of {id}", () => HasSnapshotsAsync(_shared), cancellation);

        async Task<bool> HasSnapshotsAsync(StoreClient store) =>
            (await store.ReadAsync(StoreClient.Request(EventOperation.Snapshots, id).Number(long.MaxValue), cancellation)).Response.HasMore;
    }

    private static SharedSpaceGuard? Create(ActorSystem system, bool isDefaultReadJournal, params Config?[] plugins)
    {
        var (root, own, shared) = (system.Settings.Config, StoreClient.Of(system, plugins), StoreClient.Of(system));
        if (own.Place == shared.Place || !shared.HasChain || RawSystem.Is(system))
            return null;
        var journal = root.GetString("akka.persistence.journal.plugin") is { Length: > 0 } id ? PluginSections.Journal(root, id) : null;
        var store = PluginSections.IsChainJournal(journal) ? StoreClient.Of(system, journal) : null;
        return new SharedSpaceGuard(system, own, store, isDefaultReadJournal || store?.Place == own.Place);
    }

    private static async Task<bool> HasAsync(StoreClient store, EventIndex index, string name, CancellationToken cancellation) =>
        (await new IndexReader(store, index, name).EndAsync(cancellation)).Position > 0;

    /// <summary>Stops new actors too, whose events would split the application's data between two spaces.</summary>
    private async Task CheckSpaceAsync(CancellationToken cancellation)
    {
        if (_isDefault && !_isSettled && !await HasDataAsync(cancellation))
            await RequireNoneAsync("the application's events", () => HasAsync(_shared, EventIndex.All, "", cancellation), cancellation);
    }

    private async Task<bool> HasDataAsync(CancellationToken cancellation) =>
        _hasData = _hasData || await HasAsync(_own, EventIndex.Ids, "", cancellation);

    private async Task<bool> UsesOwnChainAsync(CancellationToken cancellation) => await HasDataAsync(cancellation)
        || (_defaultJournal is { } journal && journal.Place.GenesisFile == _own.Place.GenesisFile
            && await HasAsync(journal, EventIndex.Ids, "", cancellation));

    private async Task RequireNoneAsync(string subject, Func<Task<bool>> isLeftBehind, CancellationToken cancellation)
    {
        // An application that runs on its own chain must not depend on the shared one.
        if (!_isSettled && IsOnOtherChain && await UsesOwnChainAsync(cancellation))
            _isSettled = true;
        if (!_isSettled && await AskSharedAsync(isLeftBehind))
            throw new ConfigurationException($"the plugin's space {_own.Space} lacks {subject}, unlike {_shared.Space}. {Advice}");
    }

    private async Task<bool> AskSharedAsync(Func<Task<bool>> ask)
    {
        try
        {
            return await ask();
        }
        catch (Exception failure) when (failure is ConfigurationException or HotStuffClientException { Reason: ClientFailure.Denied })
        {
            // The application cannot have used a space for which it has no valid settings or no grant.
            _isSettled = true;
            return false;
        }
        catch (Exception failure) when (IsOnOtherChain || failure is not (HotStuffClientException or OperationCanceledException))
        {
            throw new ConfigurationException(
                $"the plugin could not check whether its data is in the space of {StoreSettings.Section}: {failure.Message}", failure);
        }
    }
}
