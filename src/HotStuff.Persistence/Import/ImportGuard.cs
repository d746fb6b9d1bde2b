using System.Collections.Concurrent;

namespace HotStuff.Persistence;

/// <summary>Keeps an application out of a space that has an <see cref="ImportMark"/>.</summary>
/// <remarks>An import can begin whenever a space is empty. So each request is checked until the space was seen with data.</remarks>
internal sealed class ImportGuard(StoreClient store, bool isDisabled)
{
    private const int MaxEarlyIds = 100_000;

    // The ids that were recovered while an import could still begin, with the mark's version at that time.
    private readonly ConcurrentDictionary<string, long> _early = [];
    private long _version;

    // A history, because a restore may return to the middle of an import.
    private long _inUseAt = -1;

    /// <summary>Throws during an import. <paramref name="hasData"/> tells that the caller has just read data from the space.</summary>
    public async ValueTask CheckAsync(bool hasData, CancellationToken cancellation)
    {
        var history = store.History;
        if (isDisabled || Volatile.Read(ref _inUseAt) == history)
            return;
        var mark = await new ImportMark(store).ReadAsync(cancellation);
        if (mark.Holder.Length > 0)
        {
            throw new StoreException(
                EventStatus.Conflict,
                $"the import into the space {store.Space} has not finished; run it until it succeeds, or use another space");
        }

        // Every use of events or snapshots passes this method. A space that has had an import is the application's own.
        await store.Rename.CheckAsync(hasData || mark.Version > 0, cancellation);
        Volatile.Write(ref _version, mark.Version);
        if (hasData)
            Volatile.Write(ref _inUseAt, history);
    }

    public async ValueTask CheckRecoveryAsync(string id, bool hasData, CancellationToken cancellation)
    {
        await CheckAsync(hasData, cancellation);
        _early.TryRemove(id, out _);
        if (!isDisabled && Volatile.Read(ref _inUseAt) != store.History && _early.Count < MaxEarlyIds)
            _early[id] = Volatile.Read(ref _version);
    }

    /// <summary>Also throws for an actor that recovered before an import, which could replace or delete the imported data.</summary>
    public async ValueTask CheckWriteAsync(string id, bool hasData, CancellationToken cancellation)
    {
        await CheckAsync(hasData, cancellation);
        if (_early.TryGetValue(id, out var version) && version < Volatile.Read(ref _version))
            throw new StoreException(EventStatus.Conflict, $"{id} recovered before the import into {store.Space}; restart the actor");
    }

    /// <summary>Call it after a checked write has succeeded.</summary>
    public void NoteWritten() => Volatile.Write(ref _inUseAt, store.History);
}
