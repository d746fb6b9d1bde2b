using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>
/// Awaits a command's result and collects signatures for its receipt. <see cref="Add"/> runs under the pipeline's lock, never after
/// completion.
/// </summary>
internal sealed class ReceiptRequest()
    : TaskCompletionSource<CommandResult>(Tracing.Parent, TaskCreationOptions.RunContinuationsAsynchronously)
{
    // Only each replica's latest signature is kept.
    private readonly Dictionary<ReplicaId, (SegmentResults Results, ReceiptSignature Signature)> _signed = [];

    /// <summary>The signers' epoch.</summary>
    public Epoch Epoch { get; private set; }

    /// <summary>
    /// Keeps a replica's verified signature if its reply shows that the sent command was executed. The signature covers all results of the
    /// reply, which are in <paramref name="batch"/>, and the one at <paramref name="index"/> is this command's.
    /// </summary>
    public void Add(PendingSegment sent, Epoch epoch, ReplicaId replica, Signature signature, SegmentResults[] batch, int index)
    {
        var results = batch[index];
        if (results.Execution?.Commands != sent.Commands || results.Find(results.FirstSequence).Status != CommandStatus.Executed)
            return;
        if (epoch != Epoch)
            _signed.Clear();
        Epoch = epoch;
        var digests = Array.ConvertAll(batch, other => other.ToReceipt());
        _signed[replica] = (results, new ReceiptSignature(replica, [.. digests[..index]], [.. digests[(index + 1)..]], signature));
    }

    /// <summary>Builds the receipt after completion. The chain must end at <see cref="Epoch"/>.</summary>
    public ProvenCommand Prove(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> result, EpochChain chain)
    {
        // Among the replicas that signed this result, take the first f+1 or more that agree on the height. No second height has f+1
        // signatures, because the command completed as soon as one height had them.
        var same = _signed.Values
            .Where(signed => signed.Results.Find(signed.Results.FirstSequence).Result.Span.SequenceEqual(result.Span))
            .GroupBy(signed => signed.Results.Execution!.Value.Height)
            .First(height => height.Count() >= chain.Latest.Committee.OneHonest);
        var results = same.First().Results;
        return new ProvenCommand(new Receipt(new ReceiptContent(
            Chain: chain.Latest.ChainId,
            Epoch: Epoch,
            Height: same.Key,
            Client: results.Client,
            Sequence: results.FirstSequence,
            Command: command.ToArray(),
            Result: result.ToArray(),
            Signatures: [.. same.Select(signed => signed.Signature).OrderBy(signature => signature.Replica)],
            Handovers: [.. chain.Since(Epoch.Genesis)])));
    }
}
