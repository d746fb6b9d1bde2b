using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>Decodes a replica's replies and verifies their signature. Thread-safe, so that links verify in parallel.</summary>
/// <param name="genesis">Supplies the chain id and the data format.</param>
/// <param name="isNeeded">Whether any result is for an undecided command. If not, the costly verification is skipped.</param>
internal sealed class ReplyVerifier(Genesis genesis, Func<SegmentResults[], bool> isNeeded)
{
    private long _notNeeded;
    private long _badSignatures;

    public long NotNeeded => Interlocked.Read(ref _notNeeded);

    public long BadSignatures => Interlocked.Read(ref _badSignatures);

    private bool HasReceipts => genesis.Limits.Format.HasReceipts;

    /// <summary>Returns the results if they are needed, and a validator of <paramref name="current"/> signed them in that epoch.</summary>
    public SegmentResults[]? Verify(EpochLinks current, ReplicaLink link, ClientIdentity identity, Replies replies)
    {
        if (current.PositionOf(link) < 0 || WireValues.Epoch(replies.Epoch) != current.Epoch)
        {
            Interlocked.Increment(ref _notNeeded);
            return null;
        }

        if (Read(identity.Client, replies) is not { } batch)
        {
            Interlocked.Increment(ref _badSignatures);
            return null;
        }

        if (!isNeeded(batch))
        {
            Interlocked.Increment(ref _notNeeded);
            return null;
        }

        var statement = Statement(current.Epoch, link.Replica, identity.Client, batch);
        if (!current.Configuration.Identities.Verify(link.Replica, statement, new Signature(replies.Signature.Memory)))
        {
            Interlocked.Increment(ref _badSignatures);
            return null;
        }

        return batch;
    }

    private SegmentResults[]? Read(ClientId client, Replies replies)
    {
        var batch = new SegmentResults[replies.Segments.Count];
        for (var i = 0; i < batch.Length; i++)
        {
            var segment = replies.Segments[i];
            var results = HasReceipts ? WireValues.SignedResults(client, segment) : WireValues.Results(client, segment);
            if (results is null)
                return null;
            batch[i] = results;
        }

        return batch;
    }

    private byte[] Statement(Epoch epoch, ReplicaId replica, ClientId client, SegmentResults[] batch) => HasReceipts
        ? SignedBytes.Reply(genesis.ChainId, epoch, replica, client, SegmentResults.ReceiptsOf(batch))
        : SignedBytes.Reply(genesis.ChainId, replica, client, SegmentResults.DigestOf(batch));
}
