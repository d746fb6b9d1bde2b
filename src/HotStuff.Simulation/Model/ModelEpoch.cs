namespace HotStuff.Simulation.Model;

/// <summary>
/// Replays one epoch through the compiled model, which numbers blocks, replicas and views. The opening block is 0. Byzantine replicas come
/// last.
/// </summary>
internal sealed class ModelEpoch
{
    private const uint None = uint.MaxValue;
    private const int FirstCapacity = 256;

    // In the order of Rules in proofs/Replay.dfy.
    private static readonly string[] Variants = ["chained", "hotstuff2", "basic"];

    private readonly IProtocolRules _rules;
    private readonly byte _variant;
    private readonly List<ReplicaId> _honest;
    private readonly int _size;
    private readonly List<Func<Replay, bool>> _accepted = [];
    private readonly Dictionary<BlockId, BlockOutline> _outlines = [];
    private readonly Dictionary<BlockId, uint> _blocks = [];
    private readonly Dictionary<View, uint> _views = [];
    private readonly List<List<uint>> _children = [[]];
    private readonly HashSet<(uint Replica, BlockId Block)> _committed = [];
    private readonly HashSet<(uint Replica, uint Block)> _proposed = [];
    private readonly Dictionary<uint, View?> _reserved = [];
    private Replay _replay;
    private BlockId? _opening;

    public ModelEpoch(string protocol, IEnumerable<ReplicaId> validators, IReadOnlySet<ReplicaId> faulty)
    {
        if (!Has(protocol))
            throw new ArgumentException($"the model does not cover {protocol}", nameof(protocol));
        _rules = ProtocolRules.Create(protocol)!;
        _variant = (byte)Array.IndexOf(Variants, protocol);
        var all = validators.ToList();
        _size = all.Count;
        _honest = all.FindAll(validator => !faulty.Contains(validator));
        if (_size - _honest.Count > (_size - 1) / 3)
            throw new ArgumentException($"more than f of {_size} replicas are Byzantine", nameof(faulty));
        _replay = Begin(FirstCapacity);
    }

    public static bool Has(string protocol) => Variants.Contains(protocol);

    /// <summary>Replays a step and returns the reason for rejection, or null. Rejected steps may be retried.</summary>
    public string? Take(ReplicaId replica, SafetyStep step)
    {
        if (_honest.IndexOf(replica) is var number && number < 0)
            return null;
        var r = (uint)number;
        switch (step)
        {
            case SafetyStep.Received received:
                _outlines.TryAdd(received.Block.Id, received.Block);
                return null;
            case SafetyStep.Started started:
                return Start(r, started.Record);
            case SafetyStep.Wrote wrote:
                if (Write(r, wrote.Record) is { } refusal)
                    return refusal;
                _reserved[r] = wrote.Record.Reserved;
                return null;
            case SafetyStep.Voted { Vote: var vote }:
                return HasSigned(r, NumberOf(vote), (uint)vote.Phase) ? null : $"the vote for {vote} is in no record";
            case SafetyStep.Complained complained:
                return Complain(r, complained.View);
            case SafetyStep.Proposed proposed:
                return Propose(r, NumberOf(proposed.Block)) ? null : $"the proposal {proposed.Block} is not in the record";
            case SafetyStep.Committed committed:
                return Commit(r, committed.Blocks);
            case SafetyStep.Closed closed:
                return _committed.Contains((r, closed.Closing)) ? null : $"{closed.Closing} is not committed";
            case SafetyStep.Answered answered:
                if (_honest.IndexOf(answered.To) is >= 0 and var to)
                {
                    MakeRoom();
                    Do(replay => replay.Reply(r, (uint)to));
                    Do(replay => replay.Back(r, (uint)to));
                }

                return null;
            default:
                throw new ArgumentException($"not a step: {step}", nameof(step));
        }
    }

    private Replay Begin(uint capacity)
    {
        var replay = new Replay();
        replay.__ctor(_variant, (uint)_size, (uint)_honest.Count, capacity);
        return replay;
    }

    private bool Do(Func<Replay, bool> step)
    {
        if (!step(_replay))
            return false;
        _accepted.Add(step);
        return true;
    }

    /// <summary>Rebuilds the model with twice the capacity if it is full.</summary>
    private void MakeRoom()
    {
        if (_replay.blocks < _replay.capacity && _replay.complaints < _replay.capacity && _replay.backings < _replay.capacity)
            return;
        _replay = Begin(2 * _replay.capacity);
        foreach (var step in _accepted)
        {
            if (!step(_replay))
                throw new InvalidOperationException("the model rejects a step that it accepted before");
        }
    }

    private uint NumberOf(VoteStatement certified)
    {
        if (certified.View == View.Genesis)
            return certified.Block == (_opening ??= certified.Block) ? 0 : None;
        var number = NumberOf(certified.Block);
        return number != None && _replay.views[number] == certified.View.Number ? number : None;
    }

    /// <summary>Numbers a block on first use; None if it is unknown or no honest replica may vote for it.</summary>
    private uint NumberOf(BlockId id)
    {
        var missing = new Stack<BlockOutline>();
        uint number;
        for (var next = id; !_blocks.TryGetValue(next, out number); next = missing.Peek().Justify.Block)
        {
            if (!_outlines.TryGetValue(next, out var outline))
                return None;
            missing.Push(outline);
            if (outline.Justify.View == View.Genesis)
            {
                if ((number = NumberOf(outline.Justify)) == None)
                    return None;
                break;
            }
        }

        while (missing.TryPop(out var outline))
        {
            MakeRoom();
            var (parent, added) = (number, _replay.blocks);
            if (!Do(replay => replay.AddBlock(outline.View.Number, parent, (byte)outline.Justify.Phase, (byte)outline.Content)))
                return None;
            _blocks.Add(outline.Id, added);
            _children.Add([]);
            _children[(int)parent].Add(added);
            number = added;
        }

        return number;
    }

    private uint RowOf(View view)
    {
        if (_views.TryGetValue(view, out var row))
            return row;
        MakeRoom();
        row = _replay.complaints;
        Do(replay => replay.AddView(view.Number));
        _views.Add(view, row);
        return row;
    }

    private bool HasSigned(uint r, uint row, uint column) => row != None && _replay.tally.has[row, column, r];

    /// <summary>A sent proposal must be recorded, or its view reserved.</summary>
    private bool Propose(uint r, uint block)
    {
        if (_proposed.Contains((r, block)))
            return true;
        return block != None && _reserved.GetValueOrDefault(r)?.Number == _replay.views[block]
            && Do(replay => replay.Propose(r, block)) && _proposed.Add((r, block));
    }

    private string? Start(uint r, RecordOutline record)
    {
        // Forget the reserved view, because the replica may have proposed in it before the crash.
        _reserved.Remove(r);
        // The last write may be missing from the trace.
        if (Difference(r, record) is null || Write(r, record) is null)
            return null;
        // Otherwise the record was rolled back. A newer record, interrupted by a kill, may need other replicas' votes replayed first.
        var (voted, @lock) = (record.LastVote, NumberOf(record.Lock));
        return !IsLater(r, record) && @lock != None && Do(replay => replay.Lose(
            r,
            voted?.View.Number ?? 0,
            (byte)(voted?.Phase ?? Phase.Generic),
            record.HighestComplaint.Number,
            record.LastProposal?.View.Number ?? 0,
            @lock,
            CurrentOf(record),
            record.Floor.Number))
            ? null
            : "it starts with a record that it cannot have written";
    }

    private bool IsLater(uint r, RecordOutline record)
    {
        var (view, phase) = (record.LastVote?.View.Number ?? 0, (long)(record.LastVote?.Phase ?? Phase.Generic));
        return view > Register(r, Replays.VotedView) || (view == Register(r, Replays.VotedView) && phase > Register(r, Replays.VotedPhase))
            || record.HighestComplaint.Number > Register(r, Replays.Complained) || CurrentOf(record) > Register(r, Replays.Current);
    }

    /// <summary>Replays the record's changes in a feasible order.</summary>
    private string? Write(uint r, RecordOutline record)
    {
        if (record.HighTc > View.Genesis && record.HighTc.Number >= Register(r, Replays.Current)
            && RowOf(record.HighTc) is var ended && !Do(replay => replay.LearnTimeout(r, ended)))
        {
            return $"no quorum complained about {record.HighTc}";
        }

        var highest = NumberOf(record.HighQc);
        if (_rules.ViewOpenedBy(new QuorumCertificate(record.HighQc, default)).Number > Register(r, Replays.Current)
            && (highest == None || !Do(replay => replay.LearnCertificate(r, highest, (byte)record.HighQc.Phase))))
        {
            return $"no quorum voted for {record.HighQc}";
        }

        if (record.Floor.Number != Register(r, Replays.Floor) && !Do(replay => replay.Recover(r, record.Floor.Number)))
            return $"the floor {record.Floor} does not follow from the answers";
        Do(replay => replay.PassFloor(r));
        if (!MoveLock(r, record.Lock))
            return $"no certificate locks {record.Lock}";
        if (record.Reserved is null && record.LastProposal is { } proposed && proposed.View.Number != Register(r, Replays.Proposed)
            && NumberOf(proposed) is var proposal
            && (proposal == None || !Do(replay => replay.Propose(r, proposal)) || !_proposed.Add((r, proposal))))
        {
            return $"it may not propose {proposed}";
        }

        if (record.LastVote is { } vote && !IsLastVote(r, vote)
            && NumberOf(vote) is var block && (block == None || !Do(replay => replay.CastVote(r, block, (byte)vote.Phase))))
        {
            return $"it may not vote for {vote}";
        }

        if (record.HighestComplaint.Number > Register(r, Replays.Complained)
            && RowOf(record.HighestComplaint) is var row && !Do(replay => replay.Complain(r, row)))
        {
            return $"it may not complain about {record.HighestComplaint}";
        }

        return Difference(r, record);
    }

    private string? Complain(uint r, View view)
    {
        var row = RowOf(view);
        // A replica that lost its record may complain about a view below the highest one in the older record.
        return HasSigned(r, row, Replays.OfComplaints)
            || (Register(r, Replays.Complained) >= view.Number && Do(replay => replay.Complain(r, row)))
                ? null
                : $"the complaint about {view} is in no record";
    }

    private bool MoveLock(uint r, VoteStatement @lock)
    {
        var number = NumberOf(@lock);
        if (number == None || _replay.locks[r] == number)
            return number != None;
        // In `chained` the certificate of a child locks its parent.
        return _variant == 0
            ? _children[(int)number].Exists(child => Do(replay => replay.MoveLock(r, child, 0)))
            : _rules.Phases.Any(phase => Do(replay => replay.MoveLock(r, number, (byte)phase)));
    }

    private string? Commit(uint r, IReadOnlyList<BlockId> blocks)
    {
        var newest = NumberOf(blocks[^1]);
        var phase = (byte)_rules.Phases[^1];
        var last = newest;
        while (last < _replay.blocks && !_replay.Commit(r, newest, last, phase))
            last++;
        if (newest == None || last == _replay.blocks)
            return $"{blocks[^1]} is not decided";
        foreach (var block in blocks)
        {
            if (NumberOf(block) is var number && !Do(replay => replay.Commit(r, number, last, phase)))
                return $"{block} is not an ancestor of {blocks[^1]}";
            _committed.Add((r, block));
        }

        return null;
    }

    private long Register(uint r, uint register) => _replay.registers[r, register];

    private bool IsLastVote(uint r, VoteStatement vote) =>
        vote.View.Number == Register(r, Replays.VotedView) && (long)vote.Phase == Register(r, Replays.VotedPhase)
        && HasSigned(r, NumberOf(vote), (uint)vote.Phase);

    private bool IsLastProposal(uint r, RecordOutline record) => record.Reserved is { } reserved
        ? Register(r, Replays.Proposed) <= reserved.Number
        : Register(r, Replays.Proposed) == (record.LastProposal?.View.Number ?? 0);

    private long CurrentOf(RecordOutline record) =>
        Math.Max(_rules.ViewOpenedBy(new QuorumCertificate(record.HighQc, default)).Number, record.HighTc.Number + 1);

    /// <summary>Describes how the record differs from the model; null if they agree.</summary>
    private string? Difference(uint r, RecordOutline record)
    {
        return Register(r, Replays.VotedView) != (record.LastVote?.View.Number ?? 0)
            || Register(r, Replays.VotedPhase) != (long)(record.LastVote?.Phase ?? Phase.Generic) ? Say("last vote")
            : Register(r, Replays.Complained) != record.HighestComplaint.Number ? Say("highest complaint")
            : !IsLastProposal(r, record) ? Say("last proposal")
            : Register(r, Replays.Current) != CurrentOf(record) ? Say("certificates")
            : Register(r, Replays.Floor) != record.Floor.Number ? Say("floor")
            : _replay.locks[r] != NumberOf(record.Lock) ? Say("lock")
            : null;

        static string Say(string what) => $"the {what} in the record and in the model differ";
    }
}
