namespace HotStuff.Consensus;

/// <content>Monitoring.</content>
public sealed partial class Replica
{
    /// <summary>Current protocol status.</summary>
    public ProtocolStatus Status => new(
        _pacemaker.View,
        Leader,
        _tree.Root.Height,
        _safety.Lock.View,
        _safety.HighQc.View,
        _tree.Count,
        _mempool.Commands,
        _pacemaker.Timeouts,
        _proposalCount)
    {
        Epoch = _committee.Epoch,
        CommittedView = _tree.Root.View,
        IsRemembering = _recovery.IsRunning,
        Floor = _safety.IsBelowFloor ? _safety.Record.Floor : null,
        ClockDifference = _clock.Difference,
        HasAbandonedCommands = _options.Limits.BoundsBlockAge && _tree.HasAbandonedCommands(_safety.HighQc.Block, _pacemaker.View),
        OldestPending = _mempool.Oldest,
        IsIdle = _viewTimer.Starts == 0 && !_pacemaker.Complaining,
    };

    /// <summary>Sizes of retained input.</summary>
    public Holdings Holdings => new(
        _tree.Count, _mempool.Commands, _mempool.Bytes, _votes.Count + _complaints.Count + _ends.Count, _orphans.Count)
    {
        OwnCommands = _mempool.OwnCommands,
        OwnBytes = _mempool.OwnBytes,
    };

    /// <summary>
    /// Highest QC with a locally available block: the salvage point if higher blocks are lost. May be null after a checkpoint.
    /// </summary>
    public QuorumCertificate? HighestCertified => _salvage.HighestCertified;
}
