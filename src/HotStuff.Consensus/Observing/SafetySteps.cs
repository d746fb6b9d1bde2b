using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>Finds the <see cref="SafetyStep"/>s in events and effects.</summary>
internal static class SafetySteps
{
    public static IEnumerable<SafetyStep> In(ReplicaEvent happened)
    {
        switch (happened)
        {
            case ReplicaEvent.ProposalReceived received:
                yield return Received(received.Proposal.Value.Block);
                break;
            case ReplicaEvent.BlocksFetched fetched:
                foreach (var block in fetched.Blocks)
                    yield return Received(block.Value);
                break;
            default:
                break;
        }
    }

    /// <summary>The steps of a completed effect.</summary>
    public static IEnumerable<SafetyStep> In(Effect effect, ReplicaId self)
    {
        switch (effect)
        {
            case Effect.Persist persist:
                if (persist.Block is { } block)
                    yield return Received(block);
                yield return new SafetyStep.Wrote(persist.Record.Epoch, RecordOutline.Of(persist.Record));
                break;
            case Effect.Send { Message: Vote vote }:
                yield return Voted(vote.Statement);
                break;
            case Effect.Send { Message: Complaint complaint }:
                if (complaint.LastVote is { } last)
                    yield return Voted(last.Statement);
                yield return new SafetyStep.Complained(complaint.Epoch, complaint.Statement.View);
                break;
            case Effect.Send { Message: Recollection answer } send:
                yield return new SafetyStep.Answered(answer.Epoch, send.To);
                break;
            case Effect.CombineVotes combine when Includes(combine.Shares, self):
                yield return Voted(combine.Statement);
                break;
            case Effect.CombineComplaints combine when Includes(combine.Shares, self):
                yield return new SafetyStep.Complained(combine.Statement.Epoch, combine.Statement.View);
                break;
            case Effect.Broadcast { Message: Proposal proposal }:
                yield return Received(proposal.Block);
                yield return new SafetyStep.Proposed(proposal.Epoch, proposal.Block.Id);
                break;
            case Effect.Broadcast { Message: EndShare end }:
                yield return new SafetyStep.Closed(end.Epoch, end.Statement.Closing);
                break;
            case Effect.Commit commit:
                foreach (var committed in commit.Blocks)
                    yield return Received(committed);
                yield return new SafetyStep.Committed(commit.Blocks[0].Epoch, [.. commit.Blocks.Select(committed => committed.Id)]);
                break;
            case Effect.Restart { Root: var root }:
                yield return Received(root);
                yield return new SafetyStep.Committed(root.Epoch, [root.Id]);
                break;
            default:
                break;
        }
    }

    private static SafetyStep.Received Received(Block block) => new(block.Epoch, BlockOutline.Of(block));

    private static SafetyStep.Voted Voted(VoteStatement vote) => new(vote.Epoch, vote);

    private static bool Includes(ImmutableArray<SignatureShare> shares, ReplicaId self)
    {
        foreach (var share in shares)
        {
            if (share.Signer == self)
                return true;
        }

        return false;
    }
}
