using System.Buffers;
using HotStuff.Cluster;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.NodeSimulation;

/// <summary>A replica's data directory. It outlives processes, loses unsynced writes with the power, and fails on request.</summary>
internal sealed class Drive(ChainId chain)
{
    // Every write to the block store, of which the first _synced are durable.
    private readonly List<Action<MemoryStore>> _journal = [];
    private int _synced;
    private (int Accesses, Action Happen)? _countdown;

    public MemoryStore Blocks { get; private set; } = new(chain, long.MaxValue);

    public MemorySnapshots Snapshots { get; } = new();

    public MemoryDisk State { get; } = new();

    public MemoryChecksums Checksums { get; } = new();

    /// <summary>The databases of <see cref="State"/> that fail their checksums.</summary>
    public HashSet<string> DamagedDatabases { get; } = new(StringComparer.Ordinal);

    /// <summary>The snapshots that fail their checksums.</summary>
    public HashSet<Digest> DamagedSnapshots { get; } = [];

    /// <summary>The committed blocks that are not pruned, and then the uncommitted ones.</summary>
    public IEnumerable<Block> StoredBlocks => Enumerable.Range(1, (int)Blocks.CommittedHeight.Number)
        .Select(height => Blocks.FindCommitted(new Height(height))).OfType<Block>().Concat(Blocks.Uncommitted());

    /// <summary>The size of all blocks, snapshots and databases.</summary>
    public long Bytes => StoredBlocks.Sum(block => (long)block.Size) + Snapshots.All.Sum(snapshot => snapshot.Manifest.Size)
        + State.Names.Sum(name => State.OpenToRead(name).Bytes);

    public bool IsFull { get; set; }

    /// <summary>What the state's databases report as their compaction backlog.</summary>
    public double Backlog { get; set; }

    public bool WasStoppedCleanly { get; set; }

    /// <summary>Whether the drive has returned an error since this was last reset. Only that excuses a node that stops.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Runs an action just before a later access, and so in the middle of whatever the node is doing.</summary>
    public void Before(int accesses, Action happen) => _countdown = (accesses, happen);

    public void Disarm() => _countdown = null;

    /// <summary>Call it before each operation. Throws the injected failures.</summary>
    public void Access(SimulatedProcess process, bool isWrite)
    {
        if (isWrite && _countdown is var (accesses, happen) && !process.IsDead)
        {
            _countdown = accesses > 0 ? (accesses - 1, happen) : null;
            if (accesses == 0)
                happen();
        }

        if (process.IsDead)
            throw new StoreException("the process has died");
        if (isWrite && IsFull)
            throw Fail("the disk is full");
    }

    public StoreException Fail(string problem, bool isDamagedState = false)
    {
        HasFailed = true;
        return new StoreException(problem) { IsDamagedState = isDamagedState };
    }

    public void Write(Action<MemoryStore> write, bool syncs)
    {
        write(Blocks);
        _journal.Add(write);
        if (syncs)
            _synced = _journal.Count;
    }

    /// <summary>Keeps a random prefix of the unsynced writes, like a write-ahead log.</summary>
    public void LosePower(Dice dice)
    {
        var kept = dice.Chance(500) ? _synced : dice.Between(_synced, _journal.Count);
        _journal.RemoveRange(kept, _journal.Count - kept);
        _synced = kept;
        Blocks = new MemoryStore(chain, long.MaxValue);
        _journal.ForEach(write => write(Blocks));
    }

    /// <summary>Copies the blocks, the safety record and the snapshots, but neither the state's databases nor the checksums.</summary>
    public Drive BackUp()
    {
        var copy = new Drive(chain);
        _journal.ForEach(write => copy.Write(write, syncs: true));
        foreach (var (manifest, certificate) in Snapshots.All)
        {
            copy.Snapshots.Write(manifest, new ReadOnlySequence<byte>(Snapshots.ReadAll(manifest.Digest)!));
            if (certificate is not null)
                copy.Snapshots.Certify(certificate);
        }

        return copy;
    }
}
