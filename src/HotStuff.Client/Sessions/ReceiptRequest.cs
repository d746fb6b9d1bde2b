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
    private List<(Answer Answer, SignedReply Reply, int Index)> _same = [];
    private ClientId _client;

    /// <summary>The signers' epoch.</summary>
    public Epoch Epoch { get; private set; }

    /// <summary>Whether a replica has forgotten the result before it has signed it.</summary>
    public bool IsMissed { get; set; }

    /// <summary>Keeps a reply whose digest at <paramref name="index"/> proves this answer. Returns whether enough agree with it.</summary>
    public bool Add(ClientId client, Answer answer, SignedReply reply, int index)
    {
        if (reply.Epoch != Epoch)
            _signed.Clear();
        Epoch = reply.Epoch;
        _client = client;
        _signed[reply.Replica] = (answer, reply, index);
        _same = [.. _signed.Values.Where(signed => signed.Answer.IsSame(answer) && signed.Reply.Origin == reply.Origin)];
        return _same.Count >= reply.Needed;
    }

    /// <summary>Builds the receipt after completion. The chain must end at <see cref="Epoch"/>.</summary>
    public ProvenCommand Prove(ReadOnlyMemory<byte> command, CommandResult result, EpochChain chain) =>
        new(chain.Latest, new Receipt(new ReceiptContent(
            Chain: chain.Latest.ChainId,
            Epoch: Epoch,
            Height: result.Height,
            Client: _client,
            Sequence: result.Sequence,
            Command: command.ToArray(),
            Result: result.Result.ToArray(),
            Signatures: [.. _same.Select(signed => SignatureOf(signed.Reply, signed.Index, result.Sequence)).OrderBy(one => one.Replica)],
            Handovers: [.. chain.Since(Epoch.Genesis)],
            Place: _same[0].Reply.Tree?.PlaceOf(result.Sequence),
            Origin: _same[0].Reply.Origin)));

    private static ReceiptSignature SignatureOf(SignedReply reply, int index, long sequence) =>
        new(reply.Replica, [.. reply.Digests.AsSpan(0, index)], [.. reply.Digests.AsSpan(index + 1)], reply.Signature)
        {
            Path = reply.Tree?.PathOf(sequence) ?? [],
            Settled = reply.Settled,
        };
}
