namespace HotStuff.Consensus;

/// <summary>
/// Encodes statements for signing. A domain tag, the chain id and, where applicable, the epoch prevent signature reuse in another context.
/// </summary>
internal static class SignedBytes
{
    // Above the longest statement, End, which has 159 bytes.
    private const int MaxSize = 192;

    /// <summary>A vote.</summary>
    public static byte[] Vote(ChainId chain, VoteStatement statement)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/vote/1"u8, chain);
        writer.Int64(statement.Epoch.Number);
        writer.Int64(statement.View.Number);
        writer.Digest(statement.Block.Hash);
        writer.Byte((byte)statement.Phase);
        return writer.Written.ToArray();
    }

    /// <summary>A complaint (timeout vote).</summary>
    public static byte[] Complaint(ChainId chain, ComplaintStatement statement)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/complaint/1"u8, chain);
        writer.Int64(statement.Epoch.Number);
        writer.Int64(statement.View.Number);
        return writer.Written.ToArray();
    }

    /// <summary>The last vote before <paramref name="view"/>; <paramref name="last"/> is null before the epoch's first.</summary>
    public static byte[] Status(ChainId chain, Epoch epoch, View view, VotedBlock? last)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/status/1"u8, chain);
        writer.Int64(epoch.Number);
        writer.Int64(view.Number);
        writer.Int64(last?.View.Number ?? 0);
        writer.Digest(last?.Block.Hash ?? default);
        return writer.Written.ToArray();
    }

    /// <summary>A leader's proposal.</summary>
    public static byte[] Proposal(ChainId chain, Epoch epoch, View view, BlockId block)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/proposal/1"u8, chain);
        writer.Int64(epoch.Number);
        writer.Int64(view.Number);
        writer.Digest(block.Hash);
        return writer.Written.ToArray();
    }

    /// <summary>A snapshot attestation.</summary>
    public static byte[] Checkpoint(ChainId chain, CheckpointStatement statement)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/checkpoint/1"u8, chain);
        writer.Int64(statement.Epoch.Number);
        writer.Int64(statement.Height.Number);
        writer.Digest(statement.Block.Hash);
        writer.Digest(statement.Snapshot);
        return writer.Written.ToArray();
    }

    /// <summary>Execution of a closing block.</summary>
    public static byte[] End(ChainId chain, EndStatement statement)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/end/1"u8, chain);
        writer.Int64(statement.Epoch.Number);
        writer.Int64(statement.Height.Number);
        writer.Digest(statement.Closing.Hash);
        writer.Digest(statement.Opening.Hash);
        writer.Digest(statement.Change);
        return writer.Written.ToArray();
    }

    /// <summary>Approval of the next epoch's configuration.</summary>
    public static byte[] Approval(ChainId chain, Epoch next, Digest configuration)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/approval/1"u8, chain);
        writer.Int64(next.Number);
        writer.Digest(configuration);
        return writer.Written.ToArray();
    }

    /// <summary>A validator's request to drop a draft of the next epoch.</summary>
    internal static byte[] Withdrawal(ChainId chain, Epoch next, Digest configuration)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/withdrawal/1"u8, chain);
        writer.Int64(next.Number);
        writer.Digest(configuration);
        return writer.Written.ToArray();
    }

    /// <summary>An address notice: replica number, time and address.</summary>
    public static byte[] Address(ChainId chain, ReadOnlySpan<byte> notice)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/address/1"u8, chain);
        return [.. writer.Written, .. notice];
    }

    internal static byte[] Grant(ChainId chain, Digest grant)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/grant/1"u8, chain);
        writer.Digest(grant);
        return writer.Written.ToArray();
    }

    /// <summary>Use of a grant in a session, signed with the grant's key.</summary>
    internal static byte[] GrantUse(ChainId chain, ClientId session, Digest grant)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/grant-use/1"u8, chain);
        writer.UInt128(session.Value);
        writer.Digest(grant);
        return writer.Written.ToArray();
    }

    /// <summary>Binding of a grant to the certificate of a host of private values, signed with the grant's client key.</summary>
    internal static byte[] ValueHost(ChainId chain, Digest certificate)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/value-host/1"u8, chain);
        writer.Digest(certificate);
        return writer.Written.ToArray();
    }

    /// <summary>Binding of a replica to a TLS key (SubjectPublicKeyInfo digest). Expiry is in Unix seconds.</summary>
    internal static byte[] Certificate(ChainId chain, ReplicaId replica, long expiry, Digest publicKey)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/certificate/1"u8, chain);
        writer.Int32(replica.Index);
        writer.Int64(expiry);
        writer.Digest(publicKey);
        return writer.Written.ToArray();
    }

    /// <summary>Replies to one client; <paramref name="results"/> hashes their encoding.</summary>
    public static byte[] Reply(ChainId chain, ReplicaId replica, ClientId client, Digest results)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/reply/1"u8, chain);
        writer.Int32(replica.Index);
        writer.UInt128(client.Value);
        writer.Digest(results);
        return writer.Written.ToArray();
    }

    /// <summary>
    /// Replies to a signing client; <paramref name="results"/> hashes receipts, which name the commands and their position.
    /// </summary>
    public static byte[] Reply(ChainId chain, Epoch epoch, ReplicaId replica, ClientId client, Digest results)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/reply/2"u8, chain);
        writer.Int64(epoch.Number);
        writer.Int32(replica.Index);
        writer.UInt128(client.Value);
        writer.Digest(results);
        return writer.Written.ToArray();
    }

    /// <summary>Count and Merkle root of the state's entries after a checkpointed block, in the signer's current epoch.</summary>
    public static byte[] Entries(ChainId chain, Epoch epoch, Height height, BlockId block, int entries, Digest root)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/entries/1"u8, chain);
        writer.Int64(epoch.Number);
        writer.Int64(height.Number);
        writer.Digest(block.Hash);
        writer.Int32(entries);
        writer.Digest(root);
        return writer.Written.ToArray();
    }

    /// <summary>The digests of a key and of its value, if it has one, after a checkpointed block, in the signer's current epoch.</summary>
    internal static byte[] Value(ChainId chain, Epoch epoch, Height height, BlockId block, Digest key, Digest? value)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/value/1"u8, chain);
        writer.Int64(epoch.Number);
        writer.Int64(height.Number);
        writer.Digest(block.Hash);
        writer.Digest(key);
        writer.Byte(value is null ? (byte)0 : (byte)1);
        if (value is { } current)
            writer.Digest(current);
        return writer.Written.ToArray();
    }

    /// <summary>A client batch; <paramref name="body"/> is its <see cref="CommandBatch.BodyDigest"/>.</summary>
    public static byte[] Commands(ChainId chain, ClientId client, long firstSequence, int count, Height validUntil, Digest body)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/commands/1"u8, chain);
        writer.UInt128(client.Value);
        writer.Int64(firstSequence);
        writer.Int32(count);
        writer.Int64(validUntil.Number);
        writer.Digest(body);
        return writer.Written.ToArray();
    }

    /// <summary>A handshake challenge; <paramref name="instance"/> identifies the challenger's process.</summary>
    public static byte[] Hello(ChainId chain, ReplicaId challenger, ReplicaId challenged, UInt128 nonce, UInt128 instance)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/hello/1"u8, chain);
        writer.Int32(challenger.Index);
        writer.Int32(challenged.Index);
        writer.UInt128(nonce);
        writer.UInt128(instance);
        return writer.Written.ToArray();
    }

    /// <summary>
    /// A handshake response. <paramref name="token"/> authenticates the prover's unsigned messages on this link;
    /// <paramref name="instance"/> identifies its process, and <paramref name="history"/> the history that it follows.
    /// </summary>
    public static byte[] LinkProof(
        ChainId chain, ReplicaId prover, ReplicaId challenger, UInt128 nonce, UInt128 token, UInt128 instance, Digest history = default)
    {
        var writer = Begin(stackalloc byte[MaxSize], "hotstuff/link-proof/2"u8, chain);
        writer.Int32(prover.Index);
        writer.Int32(challenger.Index);
        writer.UInt128(nonce);
        writer.UInt128(token);
        writer.UInt128(instance);
        writer.Digest(history);
        return writer.Written.ToArray();
    }

    /// <summary>Starts a statement in <paramref name="buffer"/> with its domain tag and chain id.</summary>
    internal static CanonicalWriter Begin(Span<byte> buffer, ReadOnlySpan<byte> tag, ChainId chain)
    {
        var writer = new CanonicalWriter(buffer);
        writer.Tag(tag);
        writer.Digest(chain.Hash);
        return writer;
    }
}
