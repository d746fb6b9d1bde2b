namespace HotStuff.Persistence;

/// <summary>Keeps an application out of a space that has an <see cref="ImportMark"/>.</summary>
/// <remarks>An import can begin whenever a space is empty. So each request is checked until the space was seen with data.</remarks>
internal sealed class ImportGuard(StoreClient store, bool isDisabled)
{
    public const string Setting = "ignore-unfinished-import";

    // A count of restores, because a restore may return to the middle of an import.
    private volatile int _inUseAt = -1;

    /// <summary>Throws during an import. <paramref name="hasData"/> tells that the caller has just read data from the space.</summary>
    public async ValueTask CheckAsync(bool hasData, CancellationToken cancellation)
    {
        var restores = store.Restores;
        if (isDisabled || _inUseAt == restores)
            return;
        if (await new ImportMark(store).IsSetAsync(cancellation))
        {
            throw new StoreException(
                EventStatus.Conflict,
                $"the import into the space {store.Space} has not finished; run it until it succeeds, or use another space");
        }

        if (hasData)
            _inUseAt = restores;
    }

    /// <summary>Call it after a checked write has succeeded.</summary>
    public void NoteWritten() => _inUseAt = store.Restores;
}
