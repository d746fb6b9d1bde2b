namespace HotStuff.StateStore;

/// <summary>A state that is only in memory. It restarts from a full snapshot, and writes its snapshots between blocks.</summary>
internal sealed class HeapState(ReplicatedState state, ChainId chain, ISnapshotStore snapshots) : IStateBackend
{
    public Action? Failed { get; set; }

    public string? Damage => null;

    /// <summary>Receives the height of a snapshot that turns out to be damaged.</summary>
    public Action<Height> SnapshotDamaged { get; init; } = _ => { };

    public void Start(Height committed, Action<Height>? check = null) => this.RestoreNewest(snapshots, committed);

    public bool TryRestore(SnapshotManifest snapshot) => snapshots.TryRead(snapshot, SnapshotDamaged, contents =>
    {
        state.Restore(contents, chain);
        return true;
    });

    public TimeSpan TakePause() => TimeSpan.Zero;

    public SnapshotSource BeginSnapshot(CancellationToken cancellation) => new(state.BeginSnapshot(), Thread: null);

    public Digest? Digest() => state.Digest();

    public ICheckpointFormat FormatOf(SnapshotManifest snapshot) => FullFormat.Instance;

    // The other members concern a database.
    public void AfterBlock(Block block)
    {
    }

    public void SaveForRestart()
    {
    }

    public void ThrowIfFailed()
    {
    }

    public void ReadAhead(Block block)
    {
    }

    public void Prune()
    {
    }

    public void Distrust()
    {
    }

    public void Dispose()
    {
    }
}

/// <summary>The steps of a restore that both backends share.</summary>
internal static class SnapshotRestore
{
    public static bool RestoreNewest(this IStateBackend backend, ISnapshotStore snapshots, Height committed) =>
        snapshots.All.Where(snapshot => snapshot.Height <= committed).Reverse().Any(snapshot => backend.TryRestore(snapshot.Manifest));

    /// <summary>Reads a stored snapshot; false if it is absent or damaged.</summary>
    public static bool TryRead(this ISnapshotStore snapshots, SnapshotManifest snapshot, Action<Height> damaged, Func<Stream, bool> read)
    {
        using var contents = snapshots.Open(snapshot.Digest);
        try
        {
            return contents is not null && read(contents);
        }
        catch (InvalidDataException) when (contents!.IsBroken)
        {
            damaged(snapshot.Height);
            return false;
        }
    }
}
