using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <content>Admitting commands and selecting them for a block.</content>
public sealed partial class Replica
{
    private Disseminator? _lanes;

    // Whether the last choice of commands left out a batch that is on its way to the others.
    private bool _awaitsLanes;

    internal long MempoolBytes => _options.MempoolBytes;

    /// <summary>Lets a new disseminator restrict the batches of this validator's blocks. The host must drive it.</summary>
    internal Disseminator Disseminate(long spreadAbove, long firstNumber, Disseminator? ofEpochBefore = null)
    {
        _lanes = new Disseminator(_committee, _self, _options, spreadAbove, firstNumber) { Mempool = _mempool };
        if (ofEpochBefore is not null)
            _lanes.TakeOver(ofEpochBefore);
        return _lanes;
    }

    /// <summary>The votes for an empty block bring new marks. After many of them, each waits for Delta, to spare the processors.</summary>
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
        if (!arrived.PassedOn)
            _lanes?.Offer(taken.Where(segment => _mempool.IsOwn(segment.Key)), _mempool.OwnBytes);
        if (!arrived.PassedOn && NextProposer != _self)
            _outbox.Add(new Effect.PassOn(NextProposer, taken.ToImmutable()));
        // Commands from an unnamed peer were broadcast.
        if (!arrived.PassedOn || arrived.ForwardedBy is not null)
            _forwarding.EnsureTimer();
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
        _awaitsLanes = false;
        if (_tree.IsClosed(parent))
            return [];
        if (_change is { } change)
            return [change];
        _mempool.Expire(parent.Height.Next);
        var admit = Admission(parent.Height.Next);
        return _mempool.IsEmpty
            ? []
            : _mempool.Pick(_tree.SegmentsUpTo(parent), _options.OwnBlockCommands, _options.OwnBlockBytes, _proposalCount, admit);
    }

    private Func<WaitingSegment, CommandSegment?>? Admission(Height height) => _lanes?.Admission(height) is not { } admit ? null : waiting =>
    {
        var admitted = admit(waiting);
        _awaitsLanes |= admitted is null;
        return admitted;
    };

    private void OnForwardTimer()
    {
        _forwarding.NoteTimerExpired();
        ForwardChange();
        _forwarding.ForwardOverdue(NextProposer, _safety.HighQc.Block, _proposalCount);
    }
}
