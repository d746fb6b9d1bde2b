using HotStuff.Consensus;

namespace HotStuff.Cluster.Gateway;

/// <summary>
/// Measures how long a view waits for the network, by the fastest commit of this replica's own blocks. That includes the work for the
/// lightest load so far. Only the consensus actor reports blocks; any thread may read the result.
/// </summary>
internal sealed class NetworkWait(TimeProvider time)
{
    // Seconds that even an empty view may spend on signatures and fsync.
    private const double Work = 0.005;

    // If the chain is this much faster than the own blocks, this replica is far from a quorum that does not wait for it.
    private const double MaxPart = 1.5;

    private (BlockId Block, View View, long At)? _proposed;
    private double _shortestView = double.MaxValue;

    public void OnProposed(BlockId block, View view) => _proposed ??= (block, view, time.GetTimestamp());

    public void OnCommitted(BlockId block, View view, View current)
    {
        if (_proposed is not { } own || view < own.View)
            return;
        _proposed = null;
        var length = time.GetElapsedTime(own.At).TotalSeconds / Math.Max(1, current.Number - view.Number);
        if (block == own.Block && length < _shortestView)
            Volatile.Write(ref _shortestView, length);
    }

    /// <summary>The part of the time in which the chain waits for the network. It falls when any load slows the blocks down.</summary>
    public double PartOfTime(double blocksPerSecond) =>
        blocksPerSecond * (Volatile.Read(ref _shortestView) - Work) is < MaxPart and var part ? Math.Clamp(part, 0, 1) : 0;
}
