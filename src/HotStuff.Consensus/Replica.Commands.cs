using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <content>Admitting, selecting and forwarding commands.</content>
public sealed partial class Replica
{
    private const int TicksInTimeout = 4;

    private bool _forwardTimerRuns;

    // Whether commands committed since the last forwarding tick.
    private bool _hasCommittedCommands;

    // Consecutive ticks that skipped forwarding.
    private int _skippedTicks;

    // Ticks in one view with only forwarded commands pending.
    private (View View, int Ticks) _idle;

    private int MaxCommands => Math.Min(_options.BatchCommands, _options.Limits.MaxBlockCommands);

    private int MaxBytes => Math.Min(_options.BatchBytes, _options.Limits.MaxBlockBytes);

    private void OnCommands(ReplicaEvent.CommandsArrived arrived)
    {
        var taken = ImmutableArray.CreateBuilder<CommandSegment>(arrived.Segments.Length);
        var refused = ImmutableArray.CreateBuilder<CommandSegment>();
        foreach (var segment in arrived.Segments)
        {
            // Non-validators see no commits and would forward forever.
            if (!FitsBlock(segment) || !IsValidator)
                refused.Add(segment);
            else if (!EpochChange.IsChange(segment))
                (AddToMempool(segment, arrived) ? taken : refused).Add(segment);
            else if (!TakeChange(segment, arrived.PassedOn))
                refused.Add(segment);
        }

        if (refused.Count > 0)
        {
            Refuse(Refusal.OverBound, _self, _pacemaker.View);
            if (!arrived.PassedOn)
                _outbox.Add(new Effect.RefuseCommands(refused.ToImmutable()));
        }

        if (taken.Count == 0)
            return;
        if (!arrived.PassedOn && NextProposer != _self)
            _outbox.Add(new Effect.PassOn(NextProposer, taken.ToImmutable()));
        // Commands from an unnamed peer were broadcast.
        if (!arrived.PassedOn || arrived.ForwardedBy is not null)
            EnsureForwardTimer();
    }

    private bool AddToMempool(CommandSegment segment, ReplicaEvent.CommandsArrived arrived) =>
        arrived.ForwardedBy is { } peer ? _mempool.Add(segment, peer) : _mempool.Add(segment, own: !arrived.PassedOn);

    // An unproposable batch would prevent idling.
    private bool FitsBlock(CommandSegment segment) =>
        segment.Count <= _options.Limits.MaxBlockCommands
        && segment.Encoded.Length <= _options.Limits.MaxBlockBytes
        && !HasOversizedCommand(segment);

    // Commands from another epoch may be too long.
    private bool HasOversizedCommand(CommandSegment segment)
    {
        var allowed = _options.Limits.MaxCommandBytes;
        if (segment.Encoded.Length <= allowed)
            return false;
        foreach (var command in segment)
        {
            if (command.Length > allowed)
                return true;
        }

        return false;
    }

    private ImmutableArray<CommandSegment> PickCommands(Block parent)
    {
        if (_tree.IsClosed(parent))
            return [];
        if (_change is { } change)
            return [change];
        _mempool.Expire(parent.Height.Next);
        return _mempool.IsEmpty ? [] : _mempool.Pick(SegmentsUpTo(parent), MaxCommands, MaxBytes, turn: _proposalCount);
    }

    private HashSet<SegmentKey> SegmentsUpTo(Block block) =>
        [.. _tree.Uncommitted(block).SelectMany(ancestor => ancestor.Segments, (_, segment) => segment.Key)];

    /// <summary>Forwards local commands that missed a block to the next leader, so they need not wait a rotation.</summary>
    /// <remarks>
    /// The block's free space limits the amount, since a backlog is normal under load. A full block without local commands suggests delay
    /// or censorship: then this replica's fair share is forwarded. A leader that may go idle always gets pending commands.
    /// </remarks>
    private void ForwardMissed(Block block)
    {
        var next = _leaders.LeaderAfter(block);
        if (_mempool.IsEmpty || next == _self)
            return;
        if (_tree.IsSettled(block))
            ForwardWaiting(next, block);
        else if (PickOwnThatFitted(block) is { IsEmpty: false } missed)
            _outbox.Add(new Effect.PassOn(next, missed));
    }

    /// <summary>
    /// Sends commands to a possibly idle leader. Peers' commands go only if no local ones wait, because they use this replica's quota.
    /// </summary>
    private void ForwardWaiting(ReplicaId leader, Block tip)
    {
        var taken = SegmentsUpTo(tip);
        var waiting = _mempool.PickOwn(taken, MaxCommands, MaxBytes);
        if (waiting.IsEmpty)
            waiting = _mempool.Pick(taken, MaxCommands, MaxBytes, turn: _proposalCount);
        if (!waiting.IsEmpty)
            _outbox.Add(new Effect.PassOn(leader, waiting));
    }

    private ImmutableArray<CommandSegment> PickOwnThatFitted(Block block)
    {
        var room = MaxCommands - block.CommandCount;
        var bytes = MaxBytes - block.Segments.Sum(segment => segment.Encoded.Length);
        var taken = SegmentsUpTo(block);
        if (room <= 0 || bytes <= 0)
        {
            return block.Segments.Any(segment => _mempool.IsOwn(segment.Key))
                ? []
                : _mempool.PickOwn(taken, MaxCommands / _committee.Size, MaxBytes / _committee.Size);
        }

        // The first batch may exceed the limits.
        var missed = _mempool.PickOwn(taken, room, bytes);
        return missed is [var first] && (first.Count > room || first.Encoded.Length > bytes) ? [] : missed;
    }

    /// <summary>
    /// Broadcasts local commands after about half a timeout, so that a quorum times out a silent leader. If only forwarded commands wait,
    /// sends them to the leader: a Byzantine peer may have told only this replica, to make it complain alone.
    /// </summary>
    private void OnForwardTimer()
    {
        _forwardTimerRuns = false;
        ForwardChange();
        if (TrySkipBroadcast())
        {
            EnsureForwardTimer();
            return;
        }

        var overdue = _mempool.Overdue(_options.Limits.MaxBlockCommands, _options.Limits.MaxBlockBytes);
        if (!overdue.IsEmpty)
        {
            foreach (var replica in _committee.Members.Where(replica => replica != _self))
                _outbox.Add(new Effect.PassOn(replica, overdue));
        }
        else if (_mempool is { IsEmpty: false, OwnCommands: 0 }
            && _tree.Find(_safety.HighQc.Block) is { } tip && !_tree.AwaitsCommit(tip.Id, _pacemaker.View))
        {
            CountIdleTick();
            if (_idle.Ticks > 2 * TicksInTimeout)
                _mempool.Clear();
            else if (NextProposer != _self && !_pacemaker.Complaining)
                ForwardWaiting(NextProposer, tip);
        }

        if (!_mempool.IsEmpty)
            EnsureForwardTimer();
    }

    /// <summary>
    /// Skips the costly broadcast while commands keep committing. Does so for one timeout at most, in case leaders censor.
    /// </summary>
    private bool TrySkipBroadcast()
    {
        var skips = _hasCommittedCommands && !_mempool.IsEmpty && ++_skippedTicks < TicksInTimeout;
        if (!skips)
            _skippedTicks = 0;
        _hasCommittedCommands = false;
        return skips;
    }

    /// <summary>
    /// Counts idle ticks. After two timeouts the forwarded commands are presumably in a fetched snapshot. Otherwise their origin forwards
    /// them again.
    /// </summary>
    private void CountIdleTick() =>
        _idle = _idle.View == _pacemaker.View ? (_idle.View, _idle.Ticks + 1) : (_pacemaker.View, 1);

    private void EnsureForwardTimer()
    {
        if (_forwardTimerRuns)
            return;
        _forwardTimerRuns = true;
        _outbox.StartTimer(TimerKind.PassOn, _pacemaker.Timeout / TicksInTimeout);
    }
}
