using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>A batch of results with a replica's verified signature.</summary>
internal sealed record SignedReplies(Epoch Epoch, ReplicaId Replica, IReadOnlyList<SegmentResults> Batch, ReadOnlyMemory<byte> Signature);

/// <summary>
/// Awaits a command's result and collects signatures for its receipt. <see cref="Take"/> runs under the session's lock, never after
/// completion.
/// </summary>
internal sealed class ReceiptRequest() : TaskCompletionSource<CommandResult>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    // Each replica's latest, as with votes.
    private readonly Dictionary<ReplicaId, (SegmentResults Results, ReceiptSignature Signature)> _signed = [];

    /// <summary>The signers' epoch.</summary>
    public Epoch Epoch { get; private set; }

    /// <summary>Keeps the signature if the result at <paramref name="position"/> reports execution.</summary>
    public void Take(PendingSegment sent, SignedReplies replies, int position)
    {
        var results = replies.Batch[position];
        if (results.Execution?.Commands != sent.Commands || results.Find(results.FirstSequence).Status != CommandStatus.Executed)
            return;
        if (replies.Epoch != Epoch)
            _signed.Clear();
        Epoch = replies.Epoch;
        _signed[replies.Replica] = (results, new ReceiptSignature(
            replies.Replica,
            [.. replies.Batch.Take(position).Select(other => other.ToReceipt())],
            [.. replies.Batch.Skip(position + 1).Select(other => other.ToReceipt())],
            new Signature(replies.Signature)));
    }

    /// <summary>Builds the receipt after completion. The chain must end at <see cref="Epoch"/>.</summary>
    public ProvenCommand Prove(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> result, EpochChain chain)
    {
        // Only one answer has f+1 signatures, or the result would have come before.
        var same = _signed.Values
            .Where(signed => signed.Results.Find(signed.Results.FirstSequence).Result.Span.SequenceEqual(result.Span))
            .GroupBy(signed => signed.Results.Execution!.Value.Height)
            .First(height => height.Count() >= chain.Latest.Committee.OneHonest);
        var results = same.First().Results;
        return new ProvenCommand(new Receipt(new ReceiptContent
        {
            Chain = chain.Latest.ChainId,
            Epoch = Epoch,
            Height = same.Key,
            Client = results.Client,
            Sequence = results.FirstSequence,
            Command = command.ToArray(),
            Result = result.ToArray(),
            Signatures = [.. same.Select(signed => signed.Signature).OrderBy(signature => signature.Replica)],
            Handovers = [.. chain.Since(Epoch.Genesis)],
        }));
    }
}
