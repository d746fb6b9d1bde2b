using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>Forwards pending commands to leaders, and overdue ones to all peers.</summary>
/// <remarks>
/// A <c>proposals</c> parameter is the number of blocks that this replica has proposed. The mempool rotates its queues by that number.
/// </remarks>
internal sealed class Forwarding(
    Committee committee, ReplicaId self, ReplicaOptions options, Mempool mempool, BlockTree tree, Pacemaker pacemaker, Outbox outbox)
{
    private const int TicksInTimeout = 4;

    // In ticks. The pause between two copies of a batch to one peer doubles from half a view timeout to four base timeouts.
    private const int FirstPause = TicksInTimeout / 2;
    private const int MaxPause = 4 * TicksInTimeout;

    private bool _timerRuns;

    // Whether commands committed since the last forwarding tick.
    private bool _hasCommittedCommands;

    // The number of consecutive ticks of the forwarding timer on which TrySkipBroadcast skipped the broadcast.
    private int _skippedTicks;

    // Ticks in one view with only forwarded commands pending.
    private (View View, int Ticks) _idle;

    // The bytes forwarded to each peer in this view, or in this timeout if the view lasts longer.
    private readonly Dictionary<ReplicaId, long> _forwarded = [];
    private View _forwardedIn;
    private long _ticks;

    /// <summary>The disseminator, which delivers batches through lanes; null if dissemination is off.</summary>
    public Disseminator? Lanes { get; set; }

    public SendQueues Queues { get; set; } = new();

    public void NoteCommitted(Block block) => _hasCommittedCommands |= !block.IsEmpty;

    /// <summary>Sends a peer the batches that no lane delivers, up to one block's worth per view or timeout.</summary>
    /// <remarks>
    /// A view is already long enough for a leader to send one block. A higher limit would let a client's backlog saturate a slow link.
    /// </remarks>
    public void Forward(ReplicaId peer, ImmutableArray<CommandBatch> batches, bool isOverdue = false)
    {
        if (_forwardedIn != pacemaker.View)
            _forwarded.Clear();
        _forwardedIn = pacemaker.View;
        var due = batches.RemoveAll(batch => !IsDue(CopiesOf(batch), peer));
        var needed = Lanes?.Router.StillNeeded(peer, due) ?? due;
        var bytes = _forwarded.GetValueOrDefault(peer);
        var count = 0;
        while (count < needed.Length && bytes < options.Limits.MaxBlockBytes)
            bytes += needed[count++].Encoded.Length;
        if (count == 0)
            return;
        _forwarded[peer] = bytes;
        var sent = count == needed.Length ? needed : needed[..count];
        Send(peer, sent, [.. sent.Select(CopiesOf)], isBulk: isOverdue || Lanes?.IsBulk(peer, sent) == true);
    }

    /// <summary>Sends a peer an epoch change, which is not in the mempool and not subject to its limits.</summary>
    public void ForwardChange(ReplicaId peer, CommandBatch change, SentCopies copies)
    {
        if (IsDue(copies, peer))
            Send(peer, [change], [copies], isBulk: false);
    }

    /// <summary>Forwards local commands that missed a block to the next leader, so they need not wait a rotation.</summary>
    /// <remarks>
    /// This replica forwards only as much as would have fitted into the block, since a backlog is normal under load. If the block is full
    /// and has no local commands, its leader may be censoring them, so this replica forwards 1/n of a block. If the next leader could go
    /// idle after this block, it always gets pending commands.
    /// </remarks>
    public void ForwardMissed(ReplicaId next, Block block, long proposals)
    {
        if (mempool.IsEmpty || next == self)
            return;
        if (tree.IsSettled(block))
            ForwardWaiting(next, block, proposals);
        else if (PickOwnThatFitted(block) is { IsEmpty: false } missed)
            Forward(next, missed);
    }

    /// <summary>
    /// Sends pending commands to a leader that may be idle. Commands that came from peers are sent only if no local ones wait, because the
    /// leader counts them against this replica's share of its mempool.
    /// </summary>
    public void ForwardWaiting(ReplicaId leader, Block tip, long proposals)
    {
        var taken = tree.BatchesUpTo(tip);
        var waiting = mempool.PickOwn(taken, options.OwnBlockCommands, options.OwnBlockBytes);
        if (waiting.IsEmpty)
            waiting = mempool.Pick(taken, options.OwnBlockCommands, options.OwnBlockBytes, proposals);
        if (!waiting.IsEmpty)
            Forward(leader, waiting);
    }

    public void EnsureTimer()
    {
        if (_timerRuns)
            return;
        _timerRuns = true;
        outbox.StartTimer(TimerKind.Forward, pacemaker.Timeout / TicksInTimeout);
    }

    public void NoteTimerExpired()
    {
        _timerRuns = false;
        if (++_ticks % TicksInTimeout == 0)
            _forwarded.Clear();
    }

    /// <summary>
    /// Broadcasts local commands that have waited about half a view timeout, so that a quorum starts its view timers and replaces a silent
    /// leader. If only commands from peers wait, sends them to the next proposer: a Byzantine peer may have sent them to this replica only,
    /// to make it complain alone.
    /// </summary>
    public void ForwardOverdue(ReplicaId nextProposer, BlockId certified, long proposals)
    {
        if (TrySkipBroadcast())
        {
            EnsureTimer();
            return;
        }

        var overdue = mempool.Overdue(options.Limits.MaxBlockCommands, options.Limits.MaxBlockBytes);
        if (!overdue.IsEmpty)
        {
            foreach (var replica in committee.Validators.Where(replica => replica != self))
                Forward(replica, overdue, isOverdue: true);
        }
        else if (mempool is { IsEmpty: false, OwnCommands: 0 }
            && tree.Find(certified) is { } tip && !tree.AwaitsCommit(tip.Id, pacemaker.View))
        {
            CountIdleTick();
            if (_idle.Ticks > 2 * TicksInTimeout)
                mempool.Clear();
            else if (nextProposer != self && !pacemaker.Complaining)
                ForwardWaiting(nextProposer, tip, proposals);
        }

        if (!mempool.IsEmpty)
            EnsureTimer();
    }

    private SentCopies CopiesOf(CommandBatch pending) => mempool.Find(pending.Key)!.Forwarded;

    /// <summary>While the chain is halted, batches are repeated no more often than the complaint.</summary>
    private bool IsDue(SentCopies copies, ReplicaId peer) => copies.To(peer) is not { } last
        || (_ticks >= last.DueTick && Queues.HasSent(peer, last.QueuedBy)
            && !(pacemaker.Complaints.AreBackingOff && pacemaker.Complaints.Copies == last.Complaints));

    /// <summary>Only first copies may go ahead of votes. Others are dropped from the send queue once their batches are committed.</summary>
    private void Send(ReplicaId peer, ImmutableArray<CommandBatch> batches, SentCopies[] copies, bool isBulk)
    {
        // The ticks themselves slow down when the view timeout backs off.
        var maxPause = Math.Max(FirstPause, (int)(MaxPause * options.Pacemaker.BaseTimeout / pacemaker.Timeout));
        var tick = options.Pacemaker.BaseTimeout / TicksInTimeout;
        var backoff = new Backoff(FirstPause * tick, maxPause * tick);
        foreach (var ofBatch in copies)
        {
            var last = ofBatch.To(peer);
            var pause = backoff.After(last?.Pause ?? TimeSpan.Zero);
            ofBatch.Add(new(peer, pause, _ticks + (long)(pause / tick), Queues.Now + pacemaker.Timeout, pacemaker.Complaints.Copies));
            isBulk |= last is not null;
        }

        outbox.Add(new Effect.Forward(peer, batches) { IsObsolete = isBulk ? () => copies.All(ofBatch => ofBatch.IsObsolete) : null });
    }

    private ImmutableArray<CommandBatch> PickOwnThatFitted(Block block)
    {
        var room = options.OwnBlockCommands - block.CommandCount;
        var bytes = options.OwnBlockBytes - block.Batches.Sum(batch => batch.Encoded.Length);
        var taken = tree.BatchesUpTo(block);
        if (room <= 0 || bytes <= 0)
        {
            return block.Batches.Any(batch => mempool.IsOwn(batch.Key))
                ? []
                : mempool.PickOwn(taken, options.OwnBlockCommands / committee.Size, options.OwnBlockBytes / committee.Size);
        }

        // PickOwn returns its first batch even if that exceeds the limits. Such a batch would not have fitted into the block.
        var missed = mempool.PickOwn(taken, room, bytes);
        return missed is [var first] && (first.Count > room || first.Encoded.Length > bytes) ? [] : missed;
    }

    /// <summary>
    /// Whether to skip the costly broadcast of overdue commands, because other commands are still being committed. It is skipped for one
    /// view timeout at most, since the leaders may be censoring the overdue ones.
    /// </summary>
    private bool TrySkipBroadcast()
    {
        var skips = _hasCommittedCommands && !mempool.IsEmpty && ++_skippedTicks < TicksInTimeout;
        if (!skips)
            _skippedTicks = 0;
        _hasCommittedCommands = false;
        return skips;
    }

    /// <summary>
    /// Counts the ticks of one view in which only forwarded commands are pending. After two timeouts the caller drops these commands,
    /// because a fetched snapshot presumably includes them. If it does not, their gateway forwards them again.
    /// </summary>
    private void CountIdleTick() =>
        _idle = _idle.View == pacemaker.View ? (_idle.View, _idle.Ticks + 1) : (pacemaker.View, 1);
}
