namespace HotStuff.StateStore;

/// <summary>
/// A directory with one RocksDB database per subdirectory. The databases share one cache. The directory is created on first use.
/// </summary>
internal sealed class RocksDisk(string directory, long cacheBytes) : IStateDisk
{
    private const string SuspectFile = "suspect";

    // A deletion begins with a rename, so a partly deleted database never exists under its own name.
    private const string Deleted = ".deleted";

    // With a truncated MANIFEST, RocksDB silently opens an older state. The seal holds a closed database's MANIFEST length.
    private const string SealFile = "seal";

    // Indexes and filters grow with the state, so they live in the cache, in small partitions. LZ4 takes less CPU time than writing the
    // bytes that it saves. Zstandard takes more.
    private const string Tables = """
        compression=kLZ4Compression;
        block_based_table_factory={
            filter_policy=bloomfilter:10; index_type=kTwoLevelIndexSearch; partition_filters=true; enable_index_compression=false;
            cache_index_and_filter_blocks=true; pin_l0_filter_and_index_blocks_in_cache=true
        };
        """;

    private readonly Lazy<RocksCache> _cache = new(() => new RocksCache(cacheBytes));

    /// <summary>Whether commands read the databases. If not, rarer compactions save more than the slower reads cost.</summary>
    public bool ServesCommands { get; init; } = true;

    /// <summary>
    /// How many table files a writable database keeps open. A lookup in any other file reads that file's whole filter and index. The rest
    /// of the process's limit is for sockets, a download, and checkpoints, each of which keeps a quarter as many open.
    /// </summary>
    public int MaxFiles { get; init; } = Math.Clamp(OpenFileLimit.Current / 4, 256, 65_536);

    public long CachedBytes => _cache.Value.Usage;

    public IReadOnlyList<string> Names => Try<string[]>(() =>
        Directory.Exists(directory) ? [.. Directory.GetDirectories(directory).Select(path => Path.GetFileName(path))] : []);

    public bool IsSuspect
    {
        get => File.Exists(PathOf(SuspectFile));
        set => Change(() =>
        {
            if (value && Directory.Exists(directory))
                File.WriteAllBytes(PathOf(SuspectFile), []);
            else if (IsSuspect)
                File.Delete(PathOf(SuspectFile));
        });
    }

    public IEntryDatabase Open(string name)
    {
        Change(() =>
        {
            Directory.CreateDirectory(PathOf(name));
            RequireSeal(name);
            File.Delete(SealOf(name));
            RocksEntries.RemoveBatchFiles(PathOf(name));
            DurableFile.FlushDirectory(PathOf(name));
        });
        // By default, the blocks of compacted files stay in the cache until it is full, so even a small state would end up using all of it.
        using var options = Options(MaxFiles, "uncache_aggressiveness=1000000");
        return Try(() => new RocksEntries(this, name, NativeDatabase.Open(PathOf(name), options)));
    }

    public IEntryDatabase OpenToRead(string name) => Try(() =>
    {
        RequireSeal(name);
        using var options = Options(MaxFiles / 4);
        return new RocksEntries(this, name, NativeDatabase.OpenToRead(PathOf(name), options));
    });

    public void Rename(string name, string newName) => Change(() =>
    {
        Seal(name);
        Directory.Move(PathOf(name), PathOf(newName));
    });

    /// <summary>Records the length of a closed database's MANIFEST, unless the database already has a seal.</summary>
    public void Seal(string name)
    {
        if (!File.Exists(SealOf(name)))
            DurableFile.Write(SealOf(name), BitConverter.GetBytes(ManifestBytes(name)), FileMode.Create);
    }

    public void Delete(string name)
    {
        if (!Directory.Exists(PathOf(name)))
            return;
        // On Windows, a deleted file can stay until its last handle is closed, and so does its directory. The next deletion tries again.
        var deleted = Enumerable.Range(0, int.MaxValue).Select(number => PathOf($"{name}{Deleted}-{number}"));
        Change(() => Directory.Move(PathOf(name), deleted.First(path => !Path.Exists(path))));
        var similar = Try(() => Directory.GetDirectories(directory, $"{name}{Deleted}*"));
        foreach (var leftover in similar.Where(path => MarksDeletion(Path.GetFileName(path)[name.Length..])))
            WorkLock.TryCleanUp(() => Directory.Delete(leftover, recursive: true));
    }

    /// <summary>Whether <see cref="Delete"/> gives a directory this ending, as opposed to an operator who names a copy.</summary>
    public static bool MarksDeletion(string ending) =>
        ending == Deleted || (ending.Split('-') is [Deleted, { Length: > 0 and <= 3 } number] && number.All(char.IsAsciiDigit));

    public bool TryReserveCache(long bytes)
    {
        _cache.Value.Resize(cacheBytes - Math.Min(bytes, cacheBytes / 2));
        return bytes <= cacheBytes / 2;
    }

    public string PathOf(string name) => Path.Combine(directory, name);

    /// <summary>Changes the directory durably.</summary>
    public void Change(Action change) => Try(() =>
    {
        change();
        if (Directory.Exists(directory))
            DurableFile.FlushDirectory(directory);
    });

    /// <summary>Runs a write, and gives its failure the right advice.</summary>
    public void Try(Action write) => Try(() =>
    {
        write();
        return true;
    });

    /// <summary>The format of the table files that write batches and compactions produce.</summary>
    public RocksOptions NewTableOptions() => new(Tables, _cache.Value);

    public StoreException Failure(Exception cause, bool isRead)
    {
        if (isRead && FileErrors.IsLocal(cause))
            return StoreErrors.Unreadable(directory, cause);
        return isRead || FileErrors.IsCorruption(cause) || FileErrors.IsMissingFile(cause)
            ? StateErrors.Damaged($"The state in {directory}", cause.Message.ReplaceLineEndings(" ").Trim(), cause)
            : StoreErrors.Unwritable(directory, cause);
    }

    private string SealOf(string name) => Path.Combine(PathOf(name), SealFile);

    private long ManifestBytes(string name) => new DirectoryInfo(PathOf(name)).GetFiles("MANIFEST-*").Sum(file => file.Length);

    private void RequireSeal(string name)
    {
        if (File.Exists(SealOf(name)) && File.ReadAllBytes(SealOf(name)) is { Length: sizeof(long) } seal
            && BitConverter.ToInt64(seal) != ManifestBytes(name))
        {
            throw StateErrors.Damaged($"The state in {PathOf(name)}", "the length of its MANIFEST has changed");
        }
    }

    private RocksOptions Options(int maxFiles, string further = "") => new(
        StoreOptions.Common + Tables + "max_manifest_file_size=1M;"
        // By default the limit is divided among 64 shards, some of which are full long before it is reached.
        + $"max_open_files={maxFiles}; table_cache_numshardbits=0;"
        // Most of a write batch is the client table and the change feed. Later batches replace both, so waiting saves rewriting them.
        + "level0_file_num_compaction_trigger=8;"
        // Each compaction of level 0 rewrites the level below it, so keep that level small. This size also limits level 0.
        + $"max_bytes_for_level_base={(ServesCommands ? "128M" : "512M")};"
        // A compaction rewrites every file that it overlaps. With small files, rows that are added in key order leave the older ones alone.
        + "target_file_size_base=8M; target_file_size_multiplier=3;"
        // One large fsync at the end of a file would delay the fsyncs of votes.
        + "bytes_per_sync=1M;"
        + further,
        _cache.Value);

    private T Try<T>(Func<T> action)
    {
        try
        {
            return action();
        }
        catch (Exception e) when (e is RocksException or IOException or UnauthorizedAccessException)
        {
            throw Failure(e, isRead: false);
        }
    }
}

/// <summary>Errors about damaged entries. Unlike a damaged store, they only require the operator to restart the replica.</summary>
internal static class StateErrors
{
    public static StoreException Damaged(string what, string how, Exception? cause = null) => new(
        $"{what} is damaged ({how}): check the disk and start again: "
        + "the replica goes back to its last checkpoint, and fetches damaged pages from the others.",
        cause!)
    {
        IsDamagedState = true,
        Damage = $"the state is damaged ({how})",
    };
}
