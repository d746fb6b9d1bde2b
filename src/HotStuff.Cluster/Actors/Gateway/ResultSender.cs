using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster.Clients;

/// <summary>Signs a client's results and sends them, with one signature per frame. Only the gateway actor uses it.</summary>
internal sealed class ResultSender(ChainId chain, ChainFormat format, IReplicaSigner signer, Epoch epoch, CommandTraces? traces)
{
    /// <summary>Frame bytes per client batch, in addition to its results.</summary>
    private const int ReplyOverhead = 80;

    private IReplicaSigner _signer = signer;

    /// <summary>The epoch that replies name.</summary>
    public Epoch Epoch { get; private set; } = epoch;

    /// <summary>The replica that replies recommend for further commands; null if clients should use all gateways.</summary>
    public ReplicaId? NextProposer { get; set; }

    public void BeginEpoch(Epoch next, IReplicaSigner nextSigner)
    {
        Epoch = next;
        _signer = nextSigner;
    }

    public void Send(ClientId client, List<SegmentResults> results, List<ClientConnection> recipients)
    {
        for (var first = 0; first < results.Count;)
        {
            var frame = results.GetRange(first, CountFitting(results, first));
            first += frame.Count;
            var statement = format.HasReceipts
                ? SignedBytes.Reply(chain, Epoch, _signer.Replica, client, SegmentResults.ReceiptsOf(frame))
                : SignedBytes.Reply(chain, _signer.Replica, client, SegmentResults.DigestOf(frame));
            var signature = _signer.Sign(statement);
            if (signature == Signature.None)
                return;
            foreach (var connection in recipients)
                connection.TrySendResults(frame, Epoch, signature, NextProposer);
            traces?.Replied(frame);
        }
    }

    /// <summary>How many results, from <paramref name="first"/> on, fit in one frame; at least one.</summary>
    private static int CountFitting(List<SegmentResults> results, int first)
    {
        var free = ClientConnection.MaxRepliesBytes;
        for (var index = first; index < results.Count; index++)
        {
            free -= results[index].Encoded.Length + ReplyOverhead;
            if (free < 0)
                return Math.Max(1, index - first);
        }

        return results.Count - first;
    }
}
