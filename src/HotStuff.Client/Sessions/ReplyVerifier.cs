using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>Decodes a replica's replies and verifies their signature or HMAC. Thread-safe, so that links verify in parallel.</summary>
/// <param name="options">Supplies the rules of sessions.</param>
/// <param name="isNeeded">Whether any result is for an undecided command. If not, the costly verification is skipped.</param>
/// <param name="findSent">Finds the undecided batch with exactly the sequence numbers of some results.</param>
internal sealed class ReplyVerifier(
    ClientOptions options, Func<BatchResults[], bool> isNeeded, Func<BatchResults, OutstandingBatch?> findSent)
{
    private long _notNeeded;
    private long _badSignatures;

    public long NotNeeded => Interlocked.Read(ref _notNeeded);

    public long BadSignatures => Interlocked.Read(ref _badSignatures);

    /// <summary>Returns the results if they are needed, and a validator of <paramref name="current"/> signed them in that epoch.</summary>
    public VerifiedReplies? Verify(EpochLinks current, ReplicaLink link, ClientIdentity identity, Replies replies)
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

        var tree = replies.IsTree ? TreeOf(batch) : null;
        if (replies.IsTree ? tree is null : !isNeeded(batch))
        {
            Interlocked.Increment(ref _notNeeded);
            return null;
        }

        var (statement, digests) = options.Sessions.StatementOf(current.Committee, link.Replica, identity.Client, batch, tree);
        var isLasting = current.Configuration.Limits.Format.HasLastingReceipts;
        var (origin, settled) = WireValues.OriginOf(isLasting ? replies.Origin : null);
        statement = origin?.Extend(statement, settled) ?? statement;
        if (!link.IsAuthentic(current.Committee.Scope.Bind(statement), replies.Signature, replies.Mac))
        {
            Interlocked.Increment(ref _badSignatures);
            return null;
        }

        // A faulty replica must not inflate receipts.
        var isInflated = batch.Length > ReceiptDigests.MaxPerSignature;
        return new VerifiedReplies(batch, replies.Mac.IsEmpty && !isInflated
            ? new SignedReply(current.Epoch, link.Replica, new Signature(replies.Signature.Memory), digests, tree)
            {
                Origin = origin,
                Settled = settled,
                Needed = isLasting ? current.Committee.Quorum : current.Committee.MinWitnesses,
            }
            : null);
    }

    /// <summary>Builds the tree from the commands that the client sent; null if it awaits no such batch.</summary>
    private ReceiptTree? TreeOf(BatchResults[] batch)
    {
        if (batch is not [{ Count: > 1 } results] || findSent(results) is not { } sent || results.Execution?.Commands != sent.Commands)
            return null;
        var encoded = sent.Message.Batch.Memory;
        return new ReceiptTree(CommandBatch.TryRead(ref encoded, int.MaxValue)!, results);
    }

    private BatchResults[]? Read(ClientId client, Replies replies)
    {
        var batch = new BatchResults[replies.Batches.Count];
        for (var i = 0; i < batch.Length; i++)
        {
            if (options.Sessions.ReadResults(client, replies.Batches[i]) is not { } results)
                return null;
            batch[i] = results;
        }

        return batch;
    }
}

/// <summary>The authentic results of one reply. <paramref name="Signed"/> is null if they are of no use for receipts.</summary>
internal readonly record struct VerifiedReplies(BatchResults[] Batch, SignedReply? Signed);

/// <summary>A verified signature of a replica's identity key over a list of digests, which may be that of one tree.</summary>
internal sealed record SignedReply(Epoch Epoch, ReplicaId Replica, Signature Signature, Digest[] Digests, ReceiptTree? Tree)
{
    public Origin? Origin { get; init; }

    public View Settled { get; init; }

    /// <summary>How many signatures a receipt of this epoch needs.</summary>
    public required int Needed { get; init; }
}
