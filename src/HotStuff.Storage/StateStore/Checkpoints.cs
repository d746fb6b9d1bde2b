using System.Globalization;

namespace HotStuff.StateStore;

/// <summary>
/// Stores the entries of incremental snapshots (paged checkpoints). The snapshot holds the page index, and a database named after the
/// snapshot's block holds the entries. Except during a fetch, the database is complete before the snapshot exists. Thread-safe.
/// </summary>
internal sealed class Checkpoints(IStateDisk disk, ISnapshotStore snapshots, ChainId chain, Func<Epoch, ProtocolLimits> limitsIn)
    : IDisposable
{
    private const string Prefix = "checkpoint-";
    private const string Fetching = "fetching";
    private const string Pruned = "pruned";

    // Local sources of pages for a fetch: the interrupted fetch that got furthest, and this replica's last entries.
    private const string Interrupted = "source-interrupted";
    private const string Own = "source-own";

    private readonly Lock _gate = new();
    private readonly Dictionary<string, IEntryDatabase> _open = new(StringComparer.Ordinal);
    private readonly HashSet<string> _reserved = new(StringComparer.Ordinal);
    private volatile bool _isFetching;
    private bool _isClosed;

    /// <summary>Called when <see cref="Read"/> finds corruption. The replica's live entries may share the corrupt file.</summary>
    public Action<Exception> Damaged { get; init; } = _ => { };

    /// <summary>Without peers a checkpoint cannot be repaired, so startup leaves damaged checkpoints to the operator.</summary>
    public bool HasPeers { get; init; } = true;

    /// <summary>Describes the last damage that prevented a checkpoint from being restored.</summary>
    public string? Damage { get; private set; }

    /// <summary>Whether this class may have created a database of that name.</summary>
    public static bool IsOwn(string name) => IsKept(name) || name == Pruned;

    /// <summary>Whether a database must survive a restart.</summary>
    public static bool IsKept(string name) =>
        name is Fetching or Interrupted or Own || (name.StartsWith(Prefix, StringComparison.Ordinal) && !name.Contains('.'));

    public static string NameOf(Height height, BlockId block) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}{height.Number:d19}-{block.Hash.ToString()[..16]}");

    /// <summary>Whether the snapshot is stored locally and holds a page index.</summary>
    public bool IsPaged(SnapshotManifest manifest)
    {
        using var snapshot = snapshots.Open(manifest.Digest);
        try
        {
            return snapshot is not null && ReplicatedState.IsPaged(snapshot);
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    /// <summary>Whether the snapshot's entries are stored locally.</summary>
    public bool Has(SnapshotManifest manifest) => disk.Has(NameOf(manifest));

    /// <summary>Enumerating throws <see cref="InvalidDataException"/> if the snapshot is damaged or gone.</summary>
    /// <param name="manifest">The snapshot.</param>
    /// <param name="indexBytes">The length of its index, if known. Finding it out takes a temporary copy of the client table.</param>
    public IEnumerable<Page> PagesOf(SnapshotManifest manifest, long? indexBytes = null)
    {
        using var index = Open((manifest.Size - indexBytes) ?? FindIndex());
        foreach (var page in Page.ReadAll(index))
            yield return page;

        long FindIndex()
        {
            using var whole = Open(0);
            return ReplicatedState.FindMachine(whole, chain, limitsIn);
        }

        Stream Open(long start) => snapshots.Open(manifest.Digest, start) ?? throw new InvalidDataException($"{manifest} is not stored.");
    }

    /// <summary>Reads a checkpoint's entries; the default if they are absent or unreadable. Damage removes the checkpoint.</summary>
    public T? Read<T>(SnapshotManifest manifest, Func<IEntryDatabase, T> read)
    {
        lock (_gate)
        {
            try
            {
                return Find(NameOf(manifest)) is { } database ? read(database) : default;
            }
            catch (StoreException exception)
            {
                if (!exception.IsDamagedState)
                    return default;
                Damaged(exception);
                Retire(manifest);
                return default;
            }
        }
    }

    /// <summary>Copies a checkpoint's entries to an unused name; false if they are absent or damaged.</summary>
    /// <param name="manifest">The checkpoint.</param>
    /// <param name="name">The name of the copy.</param>
    /// <param name="verify">The page index to verify against, if the files are suspect. The copy then shares no files with the
    /// checkpoint.</param>
    public bool TryLink(SnapshotManifest manifest, string name, IEnumerable<Page>? verify)
    {
        lock (_gate)
        {
            try
            {
                if (Find(NameOf(manifest)) is not { } database)
                    return false;
                if (verify is null)
                    database.Link(name);
                if (verify is null || TryCopy(database, name, verify))
                    return true;
            }
            catch (StoreException exception) when (exception.IsDamagedState)
            {
                return GiveUp(manifest, exception.InnerException?.Message ?? "its MANIFEST is truncated");
            }

            return GiveUp(manifest, "a page differs from its digest");
        }
    }

    /// <summary>Notes that a checkpoint cannot be restored. Returns false.</summary>
    public bool GiveUp(SnapshotManifest manifest, string reason)
    {
        Damage = $"state/{NameOf(manifest)} is damaged ({reason.ReplaceLineEndings(" ").Trim()})";
        if (HasPeers)
            Retire(manifest);
        return false;
    }

    /// <summary>Keeps a database from being pruned while its snapshot is written.</summary>
    public void Reserve(string name)
    {
        lock (_gate)
            _reserved.Add(name);
    }

    /// <summary>Deletes a reserved database, unless its snapshot exists or is complete and about to be stored.</summary>
    public void Release(string name, bool isComplete)
    {
        lock (_gate)
        {
            _reserved.Remove(name);
            if (!isComplete && !snapshots.All.Any(snapshot => NameOf(snapshot.Manifest) == name))
                Free(name);
        }
    }

    /// <summary>Deletes the entries of an earlier checkpoint of the same block.</summary>
    public void Free(string name)
    {
        lock (_gate)
        {
            Close(name);
            disk.Delete(name);
        }
    }

    /// <summary>Deletes the entries of snapshots that no longer exist. Called by only one thread.</summary>
    public void Prune()
    {
        while (true)
        {
            lock (_gate)
            {
                string[] stored = [.. snapshots.All.Select(snapshot => NameOf(snapshot.Manifest))];
                // Snapshots are stored in order, so a database above the newest snapshot may still get its snapshot.
                var older = disk.Names.Where(name => IsKept(name) && name.StartsWith(Prefix, StringComparison.Ordinal)
                    && string.CompareOrdinal(name, stored.LastOrDefault()) < 0);
                if (older.Except([.. stored, .. _reserved], StringComparer.Ordinal).FirstOrDefault() is not { } unused)
                    return;
                Close(unused);
                disk.Replace(unused, Pruned);
            }

            // Deleting large files is slow, so it happens outside the lock.
            disk.Delete(Pruned);
        }
    }

    /// <summary>Deletes the leftovers of fetches, once the state is complete without them.</summary>
    public void DropSources()
    {
        lock (_gate)
        {
            foreach (var name in _isFetching ? [] : (string[])[Fetching, Interrupted, Own])
                disk.Delete(name);
        }
    }

    /// <summary>Starts fetching the entries of a locally stored snapshot. Any earlier fetch must be disposed first.</summary>
    public PageFetch Fetch(SnapshotManifest manifest)
    {
        lock (_gate)
        {
            if (SizeOf(Fetching) > SizeOf(Interrupted))
                disk.Replace(Fetching, Interrupted);
            disk.Delete(Fetching);
            if (!disk.Has(Own) && snapshots.All.LastOrDefault(snapshot => Has(snapshot.Manifest)) is { } newest)
                TryLink(newest.Manifest, Own, verify: null);
            var target = disk.Open(Fetching);
            _isFetching = true;
            return new PageFetch(PagesOf(manifest), target, [.. TryOpen(Interrupted), .. TryOpen(Own)], manifest.ChunkBytes, () =>
            {
                lock (_gate)
                {
                    Free(NameOf(manifest));
                    disk.Rename(Fetching, NameOf(manifest));
                }
            })
            {
                Closed = () => _isFetching = false,
            };
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isClosed = true;
            foreach (var name in _open.Keys.ToList())
                Close(name);
        }
    }

    private static string NameOf(SnapshotManifest manifest) => NameOf(manifest.Height, manifest.Block);

    /// <summary>Removes a damaged checkpoint. Its entries stay as a source for the fetch that repairs it.</summary>
    private void Retire(SnapshotManifest manifest)
    {
        lock (_gate)
        {
            snapshots.Remove(manifest.Digest);
            Close(NameOf(manifest));
            if (Has(manifest) && !_isFetching && !disk.Has(Own))
                disk.Rename(NameOf(manifest), Own);
        }
    }

    // Copies page by page, because files can be corrupt outside of all pages, and the next compaction would fail on them.
    private bool TryCopy(IEntryDatabase database, string name, IEnumerable<Page> pages)
    {
        using var finder = new PageFinder(database);
        using var copy = disk.Open(name);
        using var loader = new EntryLoader(copy);
        foreach (var page in pages)
        {
            if (finder.Find(page) is not { IsEmpty: false } entries)
                return false;
            loader.AddPage(entries);
        }

        loader.Commit();
        return true;
    }

    private IEntryDatabase? Find(string name) =>
        _open.GetValueOrDefault(name) ?? (!_isClosed && disk.Has(name) ? _open[name] = disk.OpenToRead(name) : null);

    private void Close(string name)
    {
        if (_open.Remove(name, out var database))
            database.Dispose();
    }

    private IEntryDatabase[] TryOpen(string name)
    {
        try
        {
            return disk.Has(name) ? [disk.OpenToRead(name)] : [];
        }
        catch (StoreException)
        {
            return [];
        }
    }

    private long SizeOf(string name)
    {
        using var database = TryOpen(name).FirstOrDefault();
        return database?.Bytes ?? 0;
    }
}
