using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster.Gateway;

/// <summary>
/// Sends a client's results. A frame has the replica's signature if it may become part of a receipt, or if the connection has no
/// <see cref="ReplyKey"/>. Only the gateway actor uses it.
/// </summary>
internal sealed class ResultSender(SigningScope scope, ChainFormat format, IReplicaSigner signer, Epoch epoch, CommandTraces? traces)
{
    /// <summary>Frame bytes per client batch, in addition to its results.</summary>
    private const int ReplyOverhead = 80;

    private readonly SignedClients _clients = SignedClients.Of(format);
    private IReplicaSigner _signer = signer;
    private ChainFormat _format = format;
    private SigningScope _scope = scope;

    /// <summary>The epoch that replies name.</summary>
    public Epoch Epoch { get; private set; } = epoch;

    /// <summary>The replica that replies recommend for further commands; null if clients should use all gateways.</summary>
    public ReplicaId? NextProposer { get; set; }

    public void BeginEpoch(CurrentEpoch next)
    {
        Epoch = next.Committee.Epoch;
        _scope = next.Committee.Scope;
        _format = next.Configuration.Limits.Format;
        _signer = next.StatementSigner;
    }

    public void Send(List<BatchResults> results, List<ClientConnection> recipients)
    {
        var areMarked = recipients.TrueForAll(connection => connection.MarksReceipts);
        var byReceipts = results.ToLookup(batch => areMarked ? batch.MarkedBatch is not null : _clients.NeedsReceiptsIfUnmarked);
        foreach (var frame in Frames(byReceipts[false], int.MaxValue))
            SendFrame(frame, recipients, isForReceipts: false, tree: null, origin: null);

        // Without trees, each command with a receipt is a batch, and a signature for each would cost too much.
        var hasTrees = areMarked && _format.HasReceiptTrees;
        foreach (var frame in Frames(byReceipts[true], hasTrees ? 1 : ReceiptDigests.MaxPerSignature))
        {
            var tree = hasTrees && frame[0].MarkedBatch is { Count: > 1 } batch ? new ReceiptTree(batch, frame[0]) : null;
            SendFrame(frame, recipients, isForReceipts: true, tree, hasTrees ? frame[0].Execution?.Origin : null);
        }
    }

    private static IEnumerable<List<BatchResults>> Frames(IEnumerable<BatchResults> results, int maxBatches)
    {
        var (frame, bytes) = (new List<BatchResults>(), 0L);
        foreach (var batch in results)
        {
            var size = batch.Encoded.Length + ReplyOverhead;
            if (frame.Count == maxBatches || (frame.Count > 0 && bytes + size > ClientConnection.MaxRepliesBytes))
            {
                yield return frame;
                (frame, bytes) = ([], 0);
            }

            frame.Add(batch);
            bytes += size;
        }

        if (frame.Count > 0)
            yield return frame;
    }

    private void SendFrame(
        List<BatchResults> frame, List<ClientConnection> recipients, bool isForReceipts, ReceiptTree? tree, Origin? origin)
    {
        var reply = _clients.StatementOf(_scope.Chain, Epoch, _signer.Replica, frame, tree);
        var statement = _scope.Bind(origin?.Extend(reply, frame[0].Settled) ?? reply);
        Signature? signature = null;
        foreach (var connection in recipients)
        {
            var key = isForReceipts ? null : connection.ReplyKey;
            if (key is null && (signature ??= _signer.Sign(statement)) == Signature.None)
                continue;
            var replies = WireValues.ToWire(_signer.Replica, Epoch, frame, key is null ? signature!.Value : Signature.None, NextProposer);
            replies.Mac = key?.MacOf(statement) ?? ByteString.Empty;
            replies.IsTree = tree is not null;
            replies.Origin = origin is null ? null : WireValues.ToWire(origin, frame[0].Settled);
            connection.TrySendResults(replies);
        }

        if (signature != Signature.None)
            traces?.Replied(frame);
    }
}
