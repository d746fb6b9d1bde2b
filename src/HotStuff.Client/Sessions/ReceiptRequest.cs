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
    private readonly Dictionary<ReplicaId, (Answer Answer, SignedReply Reply, int Index)> _signed = [];
    private ClientId _client;

    /// <summary>The signers' epoch.</summary>
    public Epoch Epoch { get; private set; }

    /// <summary>Keeps a reply whose digest at <paramref name="index"/> proves the command's execution with this answer.</summary>
    public void Add(ClientId client, Answer answer, SignedReply reply, int index)
    {
        if (reply.Epoch != Epoch)
            _signed.Clear();
        Epoch = reply.Epoch;
        _client = client;
        _signed[reply.Replica] = (answer, reply, index);
    }

    /// <summary>Builds the receipt after completion. The chain must end at <see cref="Epoch"/>.</summary>
    public ProvenCommand Prove(ReadOnlyMemory<byte> command, CommandResult result, EpochChain chain)
    {
        var decided = new Answer(result.Status, result.Result, result.Height);
        var same = _signed.Values.Where(signed => signed.Answer.IsSame(decided)).OrderBy(signed => signed.Reply.Replica).ToList();
        return new ProvenCommand(new Receipt(new ReceiptContent(
            Chain: chain.Latest.ChainId,
            Epoch: Epoch,
            Height: result.Height,
            Client: _client,
            Sequence: result.Sequence,
            Command: command.ToArray(),
            Result: result.Result.ToArray(),
            Signatures: [.. same.Select(signed => SignatureOf(signed.Reply, signed.Index, result.Sequence))],
            Handovers: [.. chain.Since(Epoch.Genesis)],
            Place: same[0].Reply.Tree?.PlaceOf(result.Sequence))));
    }

    private static ReceiptSignature SignatureOf(SignedReply reply, int index, long sequence) =>
        new(reply.Replica, [.. reply.Digests.AsSpan(0, index)], [.. reply.Digests.AsSpan(index + 1)], reply.Signature)
        {
            Path = reply.Tree?.PathOf(sequence) ?? [],
        };
}
