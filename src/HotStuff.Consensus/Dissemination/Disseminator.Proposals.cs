using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <content>Choosing batches for a block, shortening its proposal, and assembling those of others.</content>
internal sealed partial class Disseminator
{
    private const int KeptProposals = 4;
    private const int UnfinishedOfPeer = 2;

    // A short message makes this replica copy and hash a whole block. A proposer has so many, and a commit or a timeout gives one back.
    private const int Credit = 4;

    // Own proposals, with the positions that each peer has been sent.
    private readonly List<(Block Block, HashSet<(ReplicaId, int)> Served)> _proposed = [];
    private readonly List<UnfinishedProposal> _unfinished = [];
    private readonly Dictionary<ReplicaId, (int Spent, TimeSpan At)> _spent = [];
    private TimeSpan _committedAt;

    /// <summary>Proposals for the host to decode and verify.</summary>
    public Queue<AssembledProposal> Assembled { get; } = new();

    /// <summary>Whether the host must call <see cref="Continue"/> again soon.</summary>
    public bool IsWaiting => _unfinished.Count > 0;

    /// <summary>Whether a fetch of blocks should wait. Their batches are on the way, and whole blocks would double the load.</summary>
    public bool HoldsFetches => IsWaiting && Now - _committedAt < Stalled * Timeout;

    /// <summary>Decides which batches may be in the next block; null if all may.</summary>
    /// <remarks>
    /// A batch of a lane waits until a quorum has it. Otherwise the votes would wait for the slowest link, and views time out under load. A
    /// stalled batch travels whole, but only few in one block, since a faulty gateway can stall all of its own.
    /// </remarks>
    public Func<WaitingSegment, CommandSegment?>? Admission(Height height)
    {
        if (_lanes.IsEmpty)
            return null;
        var (held, wholeBytes) = (HeldByQuorum(), 0L);
        return waiting =>
        {
            // Any signature will do, so a client that signs again does not outrun the marks.
            if (_lanes.Find(waiting.Segment)
                .FirstOrDefault(entry => entry.Number <= held[entry.Lane.Position] && entry.Segment.ValidUntil >= height) is { } arrived)
            {
                return arrived.Segment;
            }

            var entries = CarriersOf(waiting).ToList();
            if (entries.Count == 0)
                return waiting.Segment;
            if (entries.Exists(entry => IsMoving(entry, waiting.Batch)) || IsLarge(wholeBytes))
                return null;
            wholeBytes += waiting.Segment.Encoded.Length;
            return waiting.Segment;
        };
    }

    /// <summary>The form of an own proposal for peers that read lanes; null if it refers to no batch.</summary>
    public ShortProposal? Shorten(Proposal proposal)
    {
        if (_lanes.IsEmpty)
            return null;
        var (block, held) = (proposal.Block, HeldByQuorum());
        var entries = block.Segments
            .Select(segment => _lanes.Find(segment).FirstOrDefault(entry =>
                entry.Number <= held[entry.Lane.Position] && entry.Segment.EncodedProof.Span.SequenceEqual(segment.EncodedProof.Span)))
            .ToList();
        var (uses, places) = (ImmutableArray.CreateBuilder<LaneUse>(), new Dictionary<LaneEntry, BatchPlace>());
        foreach (var lane in entries.OfType<LaneEntry>().GroupBy(entry => entry.Lane))
        {
            var first = lane.Min(entry => entry.Number);
            var near = lane.Where(entry => entry.Number - first <= BatchPlace.MostOffset).ToList();
            near.ForEach(entry => places[entry] = new BatchPlace(uses.Count, (int)(entry.Number - first)));
            uses.Add(new LaneUse(lane.Key.Position, first, UnfinishedProposal.TagOf(block.Id, near.Select(entry => entry.Segment))));
        }

        var order = entries.ConvertAll(entry => entry is null ? BatchPlace.Whole : places.GetValueOrDefault(entry, BatchPlace.Whole));
        ImmutableArray<CommandSegment> whole = [.. block.Segments.Where((_, i) => order[i] == BatchPlace.Whole)];
        var payload = block.Segments.Sum(segment => segment.Encoded.Length);
        // The short form must fit the frame of the whole one.
        if (uses.Count == 0 || whole.Sum(segment => segment.Encoded.Length) + (4 * order.Count) + (18 * uses.Count) >= payload)
            return null;
        _proposed.Add((block, []));
        _proposed.RemoveRange(0, Math.Max(0, _proposed.Count - KeptProposals));
        return new ShortProposal(block.Head, uses.ToImmutable(), order.ToImmutableArray(), whole)
        {
            EntryCertificate = proposal.EntryCertificate,
            Signature = proposal.Signature,
        };
    }

    /// <summary>Completes proposals from the lanes, and asks for batches that are lost or late.</summary>
    public void Continue()
    {
        foreach (var proposal in _unfinished.ToArray())
        {
            // Asking sooner would load leaders just when links are full.
            var wanted = proposal.Collect(_lanes, isLate: Now - proposal.Since >= Timeout / 2);
            if (!wanted.IsEmpty)
                Outgoing.Enqueue((proposal.From, new PartsRequest(proposal.Id, wanted)));
            var isTooLarge = proposal.Bytes() > options.Limits.MaxBlockBytes;
            if (proposal.IsWhole && !isTooLarge)
                Assembled.Enqueue(proposal.Finish());
            if (proposal.IsWhole || isTooLarge || Now - proposal.Since > Stalled * Timeout)
                _unfinished.Remove(proposal);
        }
    }

    /// <summary>For each lane the number that a quorum has. Late voters' marks count too, so f low ones cannot hold it back.</summary>
    private long[] HeldByQuorum()
    {
        var own = committee.PositionOf(self);
        var getsWhole = committee.Members.Select(member => member != self && Peers(member) == PeerLanes.Whole).ToArray();
        return
        [
            .. _lanes.All.Select(lane => Enumerable.Range(0, committee.Size)
                .Select(at => at == own ? OwnMark(lane) : getsWhole[at] ? long.MaxValue : _marks[at].ElementAtOrDefault(lane.Position))
                .OrderDescending()
                .ElementAt(committee.Quorum - 1)),
        ];
    }

    private void OnProposal(ReplicaId from, ShortProposal proposal)
    {
        var (spent, at) = _spent.GetValueOrDefault(from);
        var regained = (int)Math.Min(spent, (Now - at) / Timeout);
        if (spent - regained >= Credit || UnfinishedProposal.TryCreate(committee, from, proposal, Now) is not { } unfinished)
            return;
        _spent[from] = (spent - regained + 1, regained > 0 || spent == 0 ? Now : at);
        if (_unfinished.Count(one => one.From == from) == UnfinishedOfPeer)
            _unfinished.Remove(_unfinished.First(one => one.From == from));
        _unfinished.Add(unfinished);
    }

    private void Refund(ReplicaId proposer)
    {
        if (_spent.TryGetValue(proposer, out var credit) && credit.Spent > 0)
            _spent[proposer] = (credit.Spent - 1, credit.At);
    }

    /// <summary>Sends a peer each batch of a proposal at most once.</summary>
    private void OnRequest(ReplicaId from, PartsRequest request)
    {
        if (_proposed.Find(one => one.Block.Id == request.Block) is not ({ } block, var served))
            return;
        var positions = request.Positions.Where(at => at >= 0 && at < block.Segments.Count && served.Add((from, at)));
        // Positions take room beside the batches, and a frame has little to spare.
        foreach (var some in positions.Chunk(256))
            Outgoing.Enqueue((from, new Parts(block.Id, [.. some], [.. some.Select(position => block.Segments[position])])));
    }
}
