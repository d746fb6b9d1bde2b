using Akka.Actor;
using Akka.Configuration;
using HotStuff.Client;

namespace HotStuff.Persistence;

/// <summary>
/// Version 0.3.0 ignored a plugin's own space and chain, and used those of the shared section. This keeps a plugin from starting empty
/// while its data is there.
/// </summary>
internal sealed class SharedSpaceGuard
{
    public const string Setting = "ignore-shared-space";

    private readonly StoreClient _own;
    private readonly StoreClient _shared;
    private readonly bool _hasDefaultJournal;
    private volatile bool _isSettled;

    private SharedSpaceGuard(StoreClient own, StoreClient shared, bool hasDefaultJournal) =>
        (_own, _shared, _hasDefaultJournal) = (own, shared, hasDefaultJournal);

    public string Advice =>
        $"Version 0.3.0 ignored space and genesis-file in a plugin's section, and used the space {_shared.Space} of "
        + $"{StoreSettings.Section}. Remove them from the plugin's section to continue there, or set {Setting} = on";

    /// <summary>Null if the plugin needs no guard.</summary>
    public static SharedSpaceGuard? Of(ActorSystem system, params Config?[] plugins)
    {
        var (root, own, shared) = (system.Settings.Config, StoreClient.Of(system, plugins), StoreClient.Of(system));
        var confirming = plugins.Append(root.GetConfig(StoreSettings.Section)).FirstOrDefault(one => one?.HasPath(Setting) == true);
        if (own.Place == shared.Place || !shared.HasChain || RawSystem.Is(system) || confirming?.GetBoolean(Setting) == true)
            return null;
        var journal = root.GetString("akka.persistence.journal.plugin") is { Length: > 0 } id ? PluginSections.Journal(root, id) : null;
        var isOnChain = Type.GetType(journal?.GetString("class") ?? "") == typeof(ChainJournal);
        return new SharedSpaceGuard(own, shared, isOnChain && StoreClient.Of(system, journal).Place == own.Place);
    }

    /// <summary>Stops new actors too, whose events would split the application's data between two spaces.</summary>
    public async Task CheckDefaultJournalAsync(CancellationToken cancellation)
    {
        if (_isSettled || !_hasDefaultJournal)
            return;
        if (await HasAsync(_own, EventIndex.Ids, "", cancellation))
            _isSettled = true;
        else
            await RequireNoneAsync("the application's events", () => HasAsync(_shared, EventIndex.All, "", cancellation));
    }

    /// <summary>Call it for an id without events in the plugin's space.</summary>
    public async Task CheckEventsAsync(string id, CancellationToken cancellation)
    {
        await CheckDefaultJournalAsync(cancellation);
        await RequireNoneAsync($"the events of {id}", () => HasAsync(_shared, EventIndex.ById, id, cancellation));
    }

    public async Task CheckSnapshotsAsync(string id, CancellationToken cancellation)
    {
        await CheckDefaultJournalAsync(cancellation);
        await CheckAsync($"the snapshots of {id}", one => one.Request(EventOperation.Snapshots, id).Number(long.MaxValue), cancellation);
    }

    public Task CheckLeaseAsync(string name, CancellationToken cancellation) =>
        CheckAsync($"the lease {name}", one => one.Request(EventOperation.Lease, name), cancellation);

    private static async Task<bool> HasAsync(StoreClient store, EventIndex index, string name, CancellationToken cancellation) =>
        (await new IndexReader(store, index, name).EndAsync(cancellation)).Position > 0;

    private async Task CheckAsync(string subject, Func<StoreClient, WireWriter> query, CancellationToken cancellation)
    {
        if (!_isSettled && !await IsInAsync(_own))
            await RequireNoneAsync(subject, () => IsInAsync(_shared));

        // Both responses begin with a record. That of a lease which was released but never held has only zeros.
        async Task<bool> IsInAsync(StoreClient store) =>
            (await store.ReadAsync(query(store), cancellation)).Response.Rest.Span.ContainsAnyExcept((byte)0);
    }

    private async Task RequireNoneAsync(string subject, Func<Task<bool>> isLeftBehind)
    {
        try
        {
            if (!_isSettled && await isLeftBehind())
                throw new ConfigurationException($"the plugin's space {_own.Space} lacks {subject}, unlike the shared space. {Advice}");
        }
        catch (HotStuffClientException failure) when (failure.Reason == ClientFailure.Denied)
        {
            // The application cannot have used a space that its grant does not cover.
            _isSettled = true;
        }
    }
}
