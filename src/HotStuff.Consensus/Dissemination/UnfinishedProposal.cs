using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>A short proposal with all its batches, and not yet verified.</summary>
internal sealed record AssembledProposal(ReplicaId From, ShortProposal Short, ImmutableArray<CommandSegment> Segments)
{
    /// <summary>The block, which retains the batches; null if they are not those of the header, or exceed the limits.</summary>
    public Block? TryDecode(ChainId chain, ProtocolLimits limits) => Block.TryAssemble(chain, limits, Short.Header, Segments);
}

/// <summary>Collects the batches of a short proposal from the lanes, and from its proposer.</summary>
/// <remarks>The proposer's batches are copied. Otherwise it could pad their messages, which would stay in memory with the block.</remarks>
internal sealed class UnfinishedProposal
{
    private readonly ShortProposal _short;
    private readonly CommandSegment?[] _segments;

    // By lane use: the positions in the block that are neither filled nor asked for. Null when there are none.
    private readonly List<int>?[] _open;
    private readonly List<int> _wanted = [];
    private int _missing;

    private UnfinishedProposal(ReplicaId from, ShortProposal proposal, BlockId id, TimeSpan now)
    {
        (From, _short, Id, Since) = (from, proposal, id, now);
        (_segments, _open) = (new CommandSegment?[proposal.Order.Length], new List<int>?[proposal.Lanes.Length]);
        var whole = 0;
        foreach (var (position, place) in proposal.Order.Index())
        {
            if (place == BatchPlace.Whole)
                _segments[position] = proposal.Whole[whole++].Copy();
            else
                (_open[place.Use] ??= []).Add(position);
        }

        _missing = _segments.Length - whole;
    }

    public ReplicaId From { get; }

    public BlockId Id { get; }

    public TimeSpan Since { get; }

    public bool IsWhole => _missing == 0;

    /// <summary>Null if its references contradict each other or the committee.</summary>
    public static UnfinishedProposal? TryCreate(Committee committee, ReplicaId from, ShortProposal proposal, TimeSpan now) =>
        proposal.Header.Length is > 4 and <= Block.MaxOverhead + 8
        && proposal.Lanes.All(use => use.Lane < committee.Size && use.First is > 0 and < long.MaxValue / 2)
        && proposal.Order.All(place => place == BatchPlace.Whole || place.Use < proposal.Lanes.Length)
        && proposal.Order.Count(place => place == BatchPlace.Whole) == proposal.Whole.Length
            ? new UnfinishedProposal(from, proposal, Block.IdOf(committee.Chain, proposal.Header.Span[..^4]), now)
            : null;

    /// <summary>
    /// Tells whether two replicas mean the same batches, since a gateway can give two contents one number. The block's id is the salt, so
    /// the gateway cannot search for a collision beforehand.
    /// </summary>
    public static long TagOf(BlockId block, IEnumerable<CommandSegment> segments) =>
        new CanonicalReader(Payload.DigestOfBatches(segments, salt: block.Hash.ToArray()).ToArray()).Int64();

    /// <summary>Takes the batches of each lane that has come far enough. Returns the positions to ask the proposer for.</summary>
    /// <param name="lanes">This replica's lanes.</param>
    /// <param name="isLate">Whether to stop waiting for lanes.</param>
    public ImmutableArray<int> Collect(Lanes lanes, bool isLate)
    {
        var asked = _wanted.Count;
        for (var i = 0; i < _open.Length; i++)
        {
            var (use, lane) = (_short.Lanes[i], lanes.All[_short.Lanes[i].Lane]);
            if (_open[i] is not { } positions || (!isLate && positions.Exists(position => NumberAt(use, position) > lane.Last)))
                continue;
            _open[i] = null;
            var found = positions.ConvertAll(position => lane.Entries.GetValueOrDefault(NumberAt(use, position))?.Segment);
            // One tag covers all batches of the lane, so a part of them cannot be trusted.
            if (found.Contains(null) || TagOf(Id, found!) != use.Tag)
                _wanted.AddRange(positions);
            else
                positions.Zip(found).ToList().ForEach(one => Fill(one.First, one.Second!));
        }

        return [.. _wanted.Skip(asked)];
    }

    public void Take(Parts parts)
    {
        foreach (var (position, segment) in parts.Positions.Zip(parts.Segments))
        {
            if (position >= 0 && position < _segments.Length && _segments[position] is null)
                Fill(position, segment.Copy());
        }
    }

    /// <summary>The bytes that it has so far.</summary>
    public long Bytes() => _segments.Sum(segment => (long)(segment?.Encoded.Length ?? 0));

    public AssembledProposal Finish() => new(From, _short, [.. _segments.OfType<CommandSegment>()]);

    private long NumberAt(LaneUse use, int position) => use.First + _short.Order[position].Offset;

    private void Fill(int position, CommandSegment segment)
    {
        _missing -= _segments[position] is null ? 1 : 0;
        _segments[position] = segment;
    }
}
