using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>A compact proposal with all its batches, not yet verified.</summary>
internal sealed record AssembledProposal(ReplicaId From, CompactProposal Compact, ImmutableArray<CommandBatch> Batches)
{
    /// <summary>The block, which retains the batches; null if they do not match the header, or exceed the limits.</summary>
    public Block? TryDecode(ChainId chain, ProtocolLimits limits) => Block.TryAssemble(chain, limits, Compact.Header, Batches);
}

/// <summary>Collects the batches of a compact proposal from the lanes, and from its proposer.</summary>
/// <remarks>
/// The proposer's batches are copied. Otherwise the proposer could pad the messages that carry them, and the padding would stay in memory
/// with the block.
/// </remarks>
internal sealed class UnfinishedProposal
{
    // A header ends with the length of the payload.
    private const int LengthSize = 4;

    private readonly CompactProposal _compact;
    private readonly CommandBatch?[] _batches;

    // The lanes whose batches have been neither filled in nor requested.
    private readonly List<AwaitedLane> _awaited;
    private int _missing;

    private UnfinishedProposal(ReplicaId from, CompactProposal proposal, BlockId id, TimeSpan now)
    {
        From = from;
        Id = id;
        Since = now;
        MissingBytes = PayloadLengthOf(proposal);
        _compact = proposal;
        _batches = new CommandBatch?[proposal.Order.Length];
        _missing = _batches.Length;
        _awaited = [.. proposal.Lanes.Select(use => new AwaitedLane(use))];
        var whole = 0;
        foreach (var (position, place) in proposal.Order.Index())
        {
            if (place == BatchPlace.Whole)
                Fill(position, proposal.Whole[whole++].Copy());
            else
                _awaited[place.Use].Add(position, place.Offset);
        }

        _awaited.RemoveAll(lane => lane.Places.Count == 0);
    }

    public ReplicaId From { get; }

    public BlockId Id { get; }

    public TimeSpan Since { get; }

    /// <summary>When the proposer was last asked for batches.</summary>
    public TimeSpan AskedAt { get; private set; }

    /// <summary>The payload length in the header, minus the batches collected. Negative if they contradict the header.</summary>
    public long MissingBytes { get; private set; }

    public bool IsWhole => _missing == 0 && MissingBytes >= 0;

    /// <summary>Null if the proposal's references contradict each other, the committee or the limits.</summary>
    public static UnfinishedProposal? TryCreate(
        Committee committee, ProtocolLimits limits, ReplicaId from, CompactProposal proposal, TimeSpan now) =>
        proposal.Header.Length is > LengthSize and <= Block.MaxOverhead + 8
        && PayloadLengthOf(proposal) <= limits.MaxBlockBytes
        && proposal.Lanes.All(use => use.Lane < committee.Size && use.First is > 0 and <= Lane.MaxNumber)
        && proposal.Order.All(place => place == BatchPlace.Whole || place.Use < proposal.Lanes.Length)
        && proposal.Order.Count(place => place == BatchPlace.Whole) == proposal.Whole.Length
            ? new UnfinishedProposal(from, proposal, Block.IdOf(committee.Chain, proposal.Header.Span[..^LengthSize]), now)
            : null;

    /// <summary>
    /// A hash that shows whether two replicas mean the same batches, since a faulty gateway can send different batches under one number.
    /// The block's id is the salt, so the gateway cannot search for a collision beforehand.
    /// </summary>
    public static long TagOf(BlockId block, IEnumerable<CommandBatch> batches) =>
        new CanonicalReader(Payload.DigestOfBatches(batches, salt: block.Hash.ToArray()).ToArray()).Int64();

    /// <summary>When the earliest wait for a lane ends; null if the proposal waits for no lane.</summary>
    public TimeSpan? WaitsUntil(LaneWaits waits) => _awaited.Min(lane => (TimeSpan?)waits.Deadline(lane.Use.Lane, Since));

    /// <summary>
    /// Takes the batches of each lane that has reached the needed number or is overdue. Returns the positions to request from the proposer.
    /// </summary>
    public ImmutableArray<int> Collect(Lanes lanes, LaneWaits waits, TimeSpan now)
    {
        ImmutableArray<int> wanted = [];
        for (var i = _awaited.Count - 1; i >= 0; i--)
        {
            var awaited = _awaited[i];
            var lane = lanes.All[awaited.Use.Lane];
            if (awaited.LastNumber > lane.Last && now < waits.Deadline(lane.Position, Since))
                continue;
            _awaited.RemoveAt(i);
            waits.Charge(lane.Position, Since);
            if (!TryFill(awaited, lane))
                wanted = wanted.AddRange(awaited.Places.Select(place => place.Position));
        }

        if (!wanted.IsEmpty)
            AskedAt = now;
        return wanted;
    }

    public void Take(Parts parts)
    {
        foreach (var (position, batch) in parts.Positions.Zip(parts.Batches))
        {
            if (position >= 0 && position < _batches.Length && _batches[position] is null)
                Fill(position, batch.Copy());
        }
    }

    /// <summary>Credits each lane with its batches in the completed proposal.</summary>
    public void Credit(LaneWaits waits)
    {
        foreach (var (place, batch) in _compact.Order.Zip(_batches))
        {
            if (place != BatchPlace.Whole)
                waits.Credit(_compact.Lanes[place.Use].Lane, batch!.Encoded.Length);
        }
    }

    public AssembledProposal Finish() => new(From, _compact, [.. _batches.OfType<CommandBatch>()]);

    private static int PayloadLengthOf(CompactProposal proposal) => new CanonicalReader(proposal.Header.Span[^LengthSize..]).Int32();

    private bool TryFill(AwaitedLane awaited, Lane lane)
    {
        var found = awaited.Places.ConvertAll(place => lane.Entries.GetValueOrDefault(place.Number)?.Batch);
        // One tag covers all of the lane's batches, so a subset cannot be checked. The size check bounds the cost of hashing.
        if (found.Contains(null) || found.Sum(batch => (long)batch!.Encoded.Length) > MissingBytes
            || TagOf(Id, found!) != awaited.Use.Tag)
        {
            return false;
        }

        foreach (var (place, batch) in awaited.Places.Zip(found).Where(one => _batches[one.First.Position] is null))
            Fill(place.Position, batch!);
        return true;
    }

    private void Fill(int position, CommandBatch batch)
    {
        _batches[position] = batch;
        _missing--;
        MissingBytes -= batch.Encoded.Length;
    }

    /// <summary>The batches that the proposal takes from one lane.</summary>
    private sealed class AwaitedLane(LaneUse use)
    {
        public LaneUse Use => use;

        public List<(int Position, long Number)> Places { get; } = [];

        public long LastNumber { get; private set; }

        public void Add(int position, int offset)
        {
            Places.Add((position, use.First + offset));
            LastNumber = Math.Max(LastNumber, use.First + offset);
        }
    }
}
