using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>
/// Checksums of what the latest blocks produced on this replica, and whether the replica has diverged. Thread-safe.
/// </summary>
/// <remarks>
/// A checksum covers one block only, so it is the same after a restart or a fetched snapshot.
/// </remarks>
internal sealed class BlockChecksums(StoredChecksums? stored = null)
{
    public const int Capacity = 32 * 1024;

    private readonly Lock _lock = new();
    private readonly BlockChecksum[] _ring = new BlockChecksum[Capacity];
    private long _first;
    private long _end;
    private Height? _divergedAt;

    /// <summary>The checksums that outlast the process.</summary>
    public StoredChecksums? Stored => stored;

    /// <summary>The lowest height that has a checksum, and the height after the highest.</summary>
    public (long First, long End) Range
    {
        get
        {
            lock (_lock)
                return (_first, _end);
        }
    }

    /// <summary>The lowest block at which this replica is known to differ from more than f validators; otherwise null.</summary>
    public Height? DivergedAt
    {
        get
        {
            lock (_lock)
                return _divergedAt;
        }
    }

    public static BlockChecksum Of(Block block, IReadOnlyList<BatchResults> results, uint writes)
    {
        var outcome = writes;
        for (var i = 0; i < results.Count; i++)
            outcome = Checksum.Append(outcome, results[i].Deterministic.Span);
        Span<byte> id = stackalloc byte[Digest.Size];
        block.Id.Hash.CopyTo(id);
        return new BlockChecksum(Checksum.Append(0, id), outcome);
    }

    /// <summary>The checksums of the block that a state has just executed: the one that peers compare, and the stored one.</summary>
    public static (BlockChecksum Compared, uint Stored) Take(ReplicatedState state, IReadOnlyList<BatchResults> results)
    {
        var compared = Of(state.Last!, results, state.Stored?.TakeWritesChecksum() ?? 0);
        return (compared, compared.Outcome ^ (state.Stored?.TakeUncomparedChecksum() ?? 0));
    }

    /// <summary>Records the block that a state has just executed.</summary>
    /// <exception cref="Storage.StoreException">It has produced something else before, or the disk has failed.</exception>
    public void Record(ReplicatedState state, IReadOnlyList<BatchResults> results)
    {
        var (compared, outcome) = Take(state, results);
        stored?.Check(state.Last!, outcome);
        Add(state.Height, compared);
    }

    public void Add(Height height, BlockChecksum checksum)
    {
        lock (_lock)
        {
            if (height.Number != _end)
                _first = height.Number;
            _ring[height.Number % Capacity] = checksum;
            _end = height.Number + 1;
            _first = Math.Max(_first, _end - Capacity);
        }
    }

    /// <summary>Forgets the checksums and the divergence of a state that a certified snapshot has replaced.</summary>
    public void Reset()
    {
        stored?.Resume();
        lock (_lock)
            (_first, _divergedAt) = (_end, null);
    }

    /// <summary>Returns up to <paramref name="count"/> checksums, from the given height or else from the lowest one above it.</summary>
    public (long First, BlockChecksum[] Checksums) Read(long from, int count)
    {
        lock (_lock)
        {
            var first = Math.Max(from, _first);
            var checksums = new BlockChecksum[Math.Clamp(_end - first, 0, count)];
            for (var i = 0; i < checksums.Length; i++)
                checksums[i] = _ring[(first + i) % Capacity];
            return (first, checksums);
        }
    }

    /// <summary>Records a divergence. True unless one was known already.</summary>
    /// <param name="height">The block that has shown it.</param>
    /// <param name="since">The first block that may be wrong, if that is an earlier one.</param>
    public bool MarkDiverged(Height height, Height? since = null)
    {
        stored?.Withdraw(since ?? height);
        lock (_lock)
        {
            var isNew = _divergedAt is null;
            if (isNew || height < _divergedAt)
                _divergedAt = height;
            return isNew;
        }
    }
}
