using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>
/// Replaces the batches in this replica's proposals with references to lanes, and serves the batches that a peer turns out to lack.
/// </summary>
internal sealed class ProposalCompactor(LaneContext context, Lanes lanes, Watermarks marks)
{
    private const int KeptProposals = 4;

    // Limits the batches in one Parts message. Each batch's position adds bytes to it, and a frame has little spare room.
    private const int MaxPartsInMessage = 256;

    // This replica's proposals, with the batch positions already sent to each peer.
    private readonly List<(Block Block, HashSet<(ReplicaId, int)> Served)> _proposed = [];

    /// <summary>The compact form of this replica's proposal, for peers that read lanes; null if it would refer to no batch.</summary>
    public CompactProposal? Compact(Proposal proposal)
    {
        if (lanes.IsEmpty)
            return null;
        var block = proposal.Block;
        var held = marks.OfQuorum();
        var entries = block.Batches
            .Select(batch => lanes.Find(batch).FirstOrDefault(entry =>
                entry.Number <= held[entry.Lane.Position] && entry.Batch.EncodedProof.Span.SequenceEqual(batch.EncodedProof.Span)))
            .ToList();
        var uses = ImmutableArray.CreateBuilder<LaneUse>();
        var places = new Dictionary<LaneEntry, BatchPlace>();
        foreach (var lane in entries.OfType<LaneEntry>().GroupBy(entry => entry.Lane))
        {
            var first = lane.Min(entry => entry.Number);
            var near = lane.Where(entry => entry.Number - first <= BatchPlace.MaxOffset).ToList();
            near.ForEach(entry => places[entry] = new BatchPlace(uses.Count, (int)(entry.Number - first)));
            uses.Add(new LaneUse(lane.Key.Position, first, UnfinishedProposal.TagOf(block.Id, near.Select(entry => entry.Batch))));
        }

        var order = entries.ConvertAll(entry => entry is null ? BatchPlace.Whole : places.GetValueOrDefault(entry, BatchPlace.Whole));
        ImmutableArray<CommandBatch> whole = [.. block.Batches.Where((_, i) => order[i] == BatchPlace.Whole)];
        var payload = block.Batches.Sum(batch => batch.Encoded.Length);
        // The compact form must fit the frame size of the full proposal.
        if (uses.Count == 0 || whole.Sum(batch => batch.Encoded.Length) + (4 * order.Count) + (18 * uses.Count) >= payload)
            return null;
        _proposed.Add((block, []));
        _proposed.RemoveRange(0, Math.Max(0, _proposed.Count - KeptProposals));
        return new CompactProposal(block.Head, uses.ToImmutable(), order.ToImmutableArray(), whole)
        {
            EntryCertificate = proposal.EntryCertificate,
            Signature = proposal.Signature,
        };
    }

    /// <summary>Sends a peer each batch of a proposal at most once.</summary>
    public void Serve(ReplicaId peer, PartsRequest request)
    {
        if (_proposed.Find(one => one.Block.Id == request.Block) is not ({ } block, var served))
            return;
        var positions = request.Positions.Where(at => at >= 0 && at < block.Batches.Count && served.Add((peer, at)));
        foreach (var some in positions.Chunk(MaxPartsInMessage))
            context.Send(peer, new Parts(block.Id, [.. some], [.. some.Select(position => block.Batches[position])]));
    }
}
