using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <content>Admitting commands and selecting them for a block.</content>
public sealed partial class Replica
{
    /// <summary>Starts dissemination for this validator. The <see cref="ReplicaDriver"/> passes it the peers' messages.</summary>
    internal Disseminator Disseminate(LaneContext context, long firstNumber) =>
        _lanes = _forwarding.Lanes = new Disseminator(context, _options, _mempool, firstNumber);

    /// <inheritdoc cref="BlockBatching.ViewLength"/>
    internal void SetViewLength(TimeSpan? length) => _batching.ViewLength = length;

    /// <summary>
    /// Commands are never held after a timeout, at the end of an epoch, or while others wait for their lanes. The one-round protocol never
    /// holds them, because the wait could exceed the shortened timeout of a leader that has failed before.
    /// </summary>
    private bool HoldsBack(ImmutableArray<CommandSegment> ready, QuorumCertificate justify, Block parent) =>
        _rules.ViewOpenedBy(justify) == _pacemaker.View && !IsTakeover && _change is null && !_awaitsLanes && !_rules.CommitsInOneRound
        && _batching.Holds(_pacemaker.View, parent, ready);

    /// <summary>
    /// The votes for an empty block bring new watermarks. After many empty blocks in a row, each further one waits for Delta, to save CPU
    /// time.
    /// </summary>
    private bool PausesForLanes()
    {
        if (_lanes is not { IsSpinning: true } || _deltaExpiredView == _pacemaker.View)
            return false;
        WaitDelta();
        return true;
    }

    private void OnCommands(ReplicaEvent.CommandsArrived arrived)
    {
        _mempool.Now = _lanes?.Now ?? default;
        var added = ImmutableArray.CreateBuilder<CommandSegment>();
        var refused = ImmutableArray.CreateBuilder<CommandSegment>();
        foreach (var segment in arrived.Segments)
        {
            var isNew = !arrived.PassedOn && !_mempool.IsOwn(segment.Key);
            if (!Take(segment, arrived))
            {
                refused.Add(segment);
            }
            // Forward only a batch that is new, so that a client that repeats or re-signs a batch causes no traffic.
            else if (isNew && _mempool.FindOwn(segment.Key) is { } waiting)
            {
                added.Add(waiting.Segment);
                _lanes?.Offer(waiting, arrived.IsRetry);
            }
        }

        if (refused.Count > 0)
        {
            Refuse(Refusal.OverBound, _self, _pacemaker.View);
            if (!arrived.PassedOn)
                _outbox.Add(new Effect.RefuseCommands(refused.ToImmutable()));
        }

        if (added.Count > 0 && NextProposer != _self)
            _forwarding.Forward(NextProposer, added.ToImmutable());
        // Start the forwarding timer, unless the commands came from an unnamed peer. Those were broadcast, so the leaders have them.
        if (!_mempool.IsEmpty && (!arrived.PassedOn || arrived.ForwardedBy is not null))
            _forwarding.EnsureTimer();
    }

    private bool Take(CommandSegment segment, ReplicaEvent.CommandsArrived arrived)
    {
        // A replica that is not a validator takes no commands: it sees no commits, and would forward them forever.
        if (!FitsBlock(segment) || !IsValidator)
            return false;
        return EpochChange.IsChange(segment) ? TakeChange(segment, arrived.PassedOn) : AddToMempool(segment, arrived);
    }

    // Rejects the batches of a peer that is no longer a validator, since it has no share of the mempool or of blocks.
    private bool AddToMempool(CommandSegment segment, ReplicaEvent.CommandsArrived arrived) => arrived.ForwardedBy is { } peer
        ? _committee.Contains(peer) && _mempool.Add(segment, peer)
        : _mempool.Add(segment, own: !arrived.PassedOn);

    // A batch that fits into no block is rejected, because it would stay pending and keep the cluster from going idle.
    private bool FitsBlock(CommandSegment segment) =>
        segment.Count <= _options.Limits.MaxBlockCommands
        && segment.Encoded.Length <= _options.Limits.MaxBlockBytes
        && !HasOversizedCommand(segment);

    // A command that was accepted under another epoch's limits may be too long for this epoch.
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
        _awaitsLanes = false;
        if (_tree.IsClosed(parent))
            return [];
        if (_pacemaker.View >= Salvage.FirstView && _salvage.Decision is null)
            return [];
        if (_change is { } change)
            return [change];
        DropExpired(parent.Height.Next);
        return _mempool.IsEmpty
            ? []
            : _mempool.Pick(_tree.SegmentsUpTo(parent), _options.OwnBlockCommands, _options.OwnBlockBytes, _proposalCount, Admission());
    }

    private Func<WaitingSegment, CommandSegment?>? Admission() => _lanes?.Router.Admission() is not { } admit ? null : waiting =>
    {
        var admitted = admit(waiting);
        _awaitsLanes |= admitted is null;
        return admitted;
    };

    /// <summary>
    /// Drops the batches that the next leader drops. If other replicas kept waiting for them, a client could make honest leaders time out.
    /// </summary>
    private void DropExpired()
    {
        if (_mempool.IsEmpty)
            return;
        var current = _lastSeen is { } seen && seen.View == _pacemaker.View ? _tree.Find(seen.Id) : null;
        DropExpired((current ?? _tree.Find(_safety.HighQc.Block) ?? _tree.Root).Height.Next);
    }

    private void DropExpired(Height next)
    {
        if (_mempool.TakeExpired(next) is { IsEmpty: false } own)
            _outbox.Add(new Effect.RefuseCommands(own));
        _lanes?.Expire(next);
    }

    private void OnForwardTimer()
    {
        _forwarding.NoteTimerExpired();
        ForwardChange();
        _forwarding.ForwardOverdue(NextProposer, _safety.HighQc.Block, _proposalCount);
    }
}
