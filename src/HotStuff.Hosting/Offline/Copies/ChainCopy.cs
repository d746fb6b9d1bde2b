using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>
/// What a backup, an archive or a data directory offers to a <see cref="RestorePlan"/>. Nothing in it is trusted. Damage is noted and not
/// thrown, so that one bad copy does not keep the owners from using the others. A failure of this machine is thrown, because
/// it must not make the restore choose an older copy.
/// </summary>
internal sealed class ChainCopy(string name) : IDisposable
{
    // An honest copy has a break for each gap, restore, fork or damaged place. Each one costs memory and signature checks.
    private const int MaxBreaks = 1000;
    private const long MaxHandoverBytes = 256 * 1024 * 1024;

    private readonly Stack<IDisposable> _owned = [];
    private readonly FollowedEpochs _epochs = new();
    private long _handoverBytes;
    private long _runBytes;
    private int _breaks;

    public string Name => name;

    /// <summary>The first problem that was found, in a line that names the copy.</summary>
    public string? Problem { get; private set; }

    public IEnumerable<Handover> Handovers => _epochs.Handovers;

    public List<BlockRun> Runs { get; } = [];

    /// <summary>The QCs that no block carries, with the heights of their blocks.</summary>
    public List<(Height Height, QuorumCertificate Certificate)> Certificates { get; } = [];

    public List<CertifiedSnapshot> Snapshots { get; } = [];

    public IChecksumSource? Checksums { get; set; }

    /// <summary>The last block of an archive; null for other copies.</summary>
    public Height? Archived { get; set; }

    /// <inheritdoc cref="Backup.LostRevocations"/>
    public int LostRevocations { get; private set; }

    /// <summary>Whether the copy is so broken that readers must stop.</summary>
    public bool IsHopeless => _breaks > MaxBreaks || _handoverBytes > MaxHandoverBytes;

    /// <summary>Opens a backup file, a stopped node's data directory, or an archive.</summary>
    /// <exception cref="StoreException">The path does not exist.</exception>
    public static ChainCopy Open(string path, Genesis genesis, WorkProgress progress, string? name = null)
    {
        if (!Path.Exists(path))
            throw new StoreException($"{path} does not exist: name a backup, an archive or a data directory");
        return Read(name ?? path, copy =>
        {
            copy.Checksums = Directory.Exists(path) ? new ChecksumFolder(path) : null;
            if (!Directory.Exists(path))
                copy.AddBackup(copy.OpenBackup(path), genesis, progress);
            else if (OfflineState.HasStore(path))
                new StoreScan(copy, genesis, progress).AddDirectory(path);
            else
                new ArchiveScan(copy, genesis, progress).Add(path);
        });
    }

    public static ChainCopy Read(string name, Action<ChainCopy> fill)
    {
        var copy = new ChainCopy(name);
        try
        {
            copy.Try(() => fill(copy));
            if (copy.IsHopeless)
                copy.Note("it has too many unconnected parts, so only the first ones were read");
            return copy;
        }
        catch
        {
            copy.Dispose();
            throw;
        }
    }

    /// <summary>The epochs that the genesis file and these copies prove together. Each copy's problem is noted.</summary>
    /// <exception cref="StoreException">They contradict each other, or the member's memory.</exception>
    public static EpochChain EpochsOf(Genesis genesis, IReadOnlyList<ChainCopy> copies, OfferedEpochs? memory = null)
    {
        var combined = RestoreChoice.Combine(
            EpochChain.TrustedBy(genesis), [.. copies.Select(copy => new OfferedEpochs(copy.Name, copy.Handovers))], memory);
        foreach (var (source, problem) in combined.Problems)
            copies[source].Note(problem);
        return combined.Contradiction is { } why ? throw new StoreException(why) : combined.Chain;
    }

    public void AddBackup(Stream stream, Genesis genesis, WorkProgress progress)
    {
        // The backup may be older than the trusted epochs, because other copies can connect it to them.
        var backup = new Backup(stream, name, genesis.Trusting([]), progress);
        foreach (var handover in backup.Epochs.Since(Epoch.Genesis))
            Add(handover);
        if (backup.Snapshot is { } snapshot)
            Try(() => Add(snapshot));
        Runs.AddRange(backup.Runs);
        (Checksums, LostRevocations) = (backup.Checksums, backup.LostRevocations);
        Certificates.Add((backup.Last.Height, backup.Certificate));
    }

    public void Add(Handover handover)
    {
        if (_epochs.TryAdd(handover))
            _handoverBytes += HandoverCodec.Encode(handover).Length;
    }

    public void Add(CertifiedSnapshot snapshot)
    {
        AddAlone(snapshot.ReadRoot(), snapshot.ReadRoot);
        Snapshots.Add(snapshot);
    }

    /// <summary>Adds a block. <paramref name="reader"/> reads it again, and the next ones until <see cref="EndRun"/>.</summary>
    public void Add(Block block, Func<IEnumerable<Block?>> reader)
    {
        var isLinked = Runs is [.., var last] && last.IsContinuedBy(block);
        _breaks += isLinked ? 0 : 1;
        if (isLinked && _runBytes < BlockRun.MaxBytes && Runs[^1].Count < BlockRun.MaxBlocks)
        {
            Runs[^1] = Runs[^1].UpTo(block);
            _runBytes += block.Size;
            return;
        }

        Runs.Add(BlockRun.Of(name, block, reader));
        _runBytes = block.Size;
    }

    public void AddAlone(Block block, Func<Block?> reader)
    {
        EndRun();
        Add(block, () => [reader()]);
        EndRun();
    }

    public void EndRun() => _runBytes = BlockRun.MaxBytes;

    public void Note(string problem)
    {
        Problem ??= problem.StartsWith(name, StringComparison.Ordinal) ? problem : $"{name}: {problem}";
        // A run across the damage could not be read again.
        EndRun();
    }

    /// <summary>Runs a read of this copy. False if it fails, which is noted.</summary>
    public bool Try(Action read)
    {
        try
        {
            read();
            return true;
        }
        catch (Exception problem) when (problem is not (OperationCanceledException or StoreException { IsLocal: true }))
        {
            if (FileErrors.IsLocal(problem.GetBaseException()))
                throw LocalFailure(problem.GetBaseException());
            // Stores and snapshots are parsed by code that expects a node's own data, so a crafted one can cause any exception.
            _breaks++;
            Note((problem as StoreException)?.Damage ?? problem.Message);
            return false;
        }
    }

    /// <summary>Creates a temporary directory that lasts as long as this copy.</summary>
    public ScratchDirectory CreateScratch()
    {
        try
        {
            return Own(ScratchDirectory.Create());
        }
        catch (IOException problem)
        {
            throw LocalFailure(problem);
        }
    }

    public T Own<T>(T resource)
        where T : IDisposable
    {
        _owned.Push(resource);
        return resource;
    }

    public void Dispose()
    {
        while (_owned.TryPop(out var resource))
            resource.Dispose();
    }

    private Stream OpenBackup(string path)
    {
        var file = Own(File.OpenRead(path));
        return CompressedBackup.Is(file) ? Own(new CompressedBackup(file, name, Own(new NewFile(CreateScratch().PathOf("backup"))))) : file;
    }

    private StoreException LocalFailure(Exception problem)
    {
        var message = $"{name} may be intact, but cannot be read here: {FileErrors.Describe(problem).TrimEnd('.')}. "
            + $"Check the permissions, the memory and the space in the temporary directory {Path.GetTempPath()} (TMPDIR). "
            + "To do without this copy, leave it out";
        return new StoreException(message, problem) { IsLocal = true };
    }
}
