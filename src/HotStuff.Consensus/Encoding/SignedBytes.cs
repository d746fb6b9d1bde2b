namespace HotStuff.Consensus;

/// <summary>
/// Encodes statements for signing. A domain tag, the chain id and, where applicable, the epoch prevent signature reuse in another context.
/// </summary>
public static class SignedBytes
{
    private const int MaxTag = 1 + 32;

    /// <summary>A vote.</summary>
    public static byte[] Vote(ChainId chain, VoteStatement statement)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 8 + 8 + 32 + 1];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/vote/1"u8);
        writer.Digest(chain.Hash);
        writer.Int64(statement.Epoch.Number);
        writer.Int64(statement.View.Number);
        writer.Digest(statement.Block.Hash);
        writer.Byte((byte)statement.Phase);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>A complaint (timeout vote).</summary>
    public static byte[] Complaint(ChainId chain, ComplaintStatement statement)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 8 + 8];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/complaint/1"u8);
        writer.Digest(chain.Hash);
        writer.Int64(statement.Epoch.Number);
        writer.Int64(statement.View.Number);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>The last vote before <paramref name="view"/>; <paramref name="last"/> is null before the epoch's first.</summary>
    public static byte[] Status(ChainId chain, Epoch epoch, View view, VotedBlock? last)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 8 + 8 + 8 + 32];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/status/1"u8);
        writer.Digest(chain.Hash);
        writer.Int64(epoch.Number);
        writer.Int64(view.Number);
        writer.Int64(last?.View.Number ?? 0);
        writer.Digest(last?.Block.Hash ?? default);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>A leader's proposal.</summary>
    public static byte[] Proposal(ChainId chain, Epoch epoch, View view, BlockId block)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 8 + 8 + 32];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/proposal/1"u8);
        writer.Digest(chain.Hash);
        writer.Int64(epoch.Number);
        writer.Int64(view.Number);
        writer.Digest(block.Hash);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>A snapshot attestation.</summary>
    public static byte[] Checkpoint(ChainId chain, CheckpointStatement statement)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 8 + 8 + 32 + 32];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/checkpoint/1"u8);
        writer.Digest(chain.Hash);
        writer.Int64(statement.Epoch.Number);
        writer.Int64(statement.Height.Number);
        writer.Digest(statement.Block.Hash);
        writer.Digest(statement.Snapshot);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>Execution of a closing block.</summary>
    public static byte[] End(ChainId chain, EndStatement statement)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 8 + 8 + 32 + 32 + 32];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/end/1"u8);
        writer.Digest(chain.Hash);
        writer.Int64(statement.Epoch.Number);
        writer.Int64(statement.Height.Number);
        writer.Digest(statement.Closing.Hash);
        writer.Digest(statement.Opening.Hash);
        writer.Digest(statement.Change);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>Approval of the next epoch's configuration.</summary>
    public static byte[] Approval(ChainId chain, Epoch next, Digest configuration)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 8 + 32];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/approval/1"u8);
        writer.Digest(chain.Hash);
        writer.Int64(next.Number);
        writer.Digest(configuration);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>An address notice: replica number, time and address.</summary>
    public static byte[] Address(ChainId chain, ReadOnlySpan<byte> notice)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/address/1"u8);
        writer.Digest(chain.Hash);
        return [.. buffer[..writer.Length], .. notice];
    }

    internal static byte[] Grant(ChainId chain, Digest grant)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 32];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/grant/1"u8);
        writer.Digest(chain.Hash);
        writer.Digest(grant);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>Use of a grant in a session, signed with the grant's key.</summary>
    internal static byte[] GrantUse(ChainId chain, ClientId session, Digest grant)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 16 + 32];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/grant-use/1"u8);
        writer.Digest(chain.Hash);
        writer.UInt128(session.Value);
        writer.Digest(grant);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>Binding of a replica to a TLS key (SubjectPublicKeyInfo digest). Expiry is in Unix seconds.</summary>
    internal static byte[] Certificate(ChainId chain, ReplicaId replica, long expiry, Digest publicKey)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 4 + 8 + 32];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/certificate/1"u8);
        writer.Digest(chain.Hash);
        writer.Int32(replica.Index);
        writer.Int64(expiry);
        writer.Digest(publicKey);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>Replies to one client; <paramref name="results"/> hashes their encoding.</summary>
    public static byte[] Reply(ChainId chain, ReplicaId replica, ClientId client, Digest results)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 4 + 16 + 32];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/reply/1"u8);
        writer.Digest(chain.Hash);
        writer.Int32(replica.Index);
        writer.UInt128(client.Value);
        writer.Digest(results);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>
    /// Replies to a signing client; <paramref name="results"/> hashes receipts, which name the commands and their position.
    /// </summary>
    public static byte[] Reply(ChainId chain, Epoch epoch, ReplicaId replica, ClientId client, Digest results)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 8 + 4 + 16 + 32];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/reply/2"u8);
        writer.Digest(chain.Hash);
        writer.Int64(epoch.Number);
        writer.Int32(replica.Index);
        writer.UInt128(client.Value);
        writer.Digest(results);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>Count and Merkle root of the state's entries after a checkpointed block, in the signer's current epoch.</summary>
    public static byte[] Entries(ChainId chain, Epoch epoch, Height height, BlockId block, int entries, Digest root)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 8 + 8 + 32 + 4 + 32];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/entries/1"u8);
        writer.Digest(chain.Hash);
        writer.Int64(epoch.Number);
        writer.Int64(height.Number);
        writer.Digest(block.Hash);
        writer.Int32(entries);
        writer.Digest(root);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>A client batch; <paramref name="body"/> is its <see cref="CommandSegment.BodyDigest"/>.</summary>
    public static byte[] Commands(ChainId chain, ClientId client, long firstSequence, int count, Height validUntil, Digest body)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 16 + 8 + 4 + 8 + 32];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/commands/1"u8);
        writer.Digest(chain.Hash);
        writer.UInt128(client.Value);
        writer.Int64(firstSequence);
        writer.Int32(count);
        writer.Int64(validUntil.Number);
        writer.Digest(body);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>A handshake challenge; <paramref name="instance"/> identifies the challenger's process.</summary>
    public static byte[] Hello(ChainId chain, ReplicaId challenger, ReplicaId challenged, UInt128 nonce, UInt128 instance)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 4 + 4 + 16 + 16];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/hello/1"u8);
        writer.Digest(chain.Hash);
        writer.Int32(challenger.Index);
        writer.Int32(challenged.Index);
        writer.UInt128(nonce);
        writer.UInt128(instance);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>
    /// A handshake response. <paramref name="token"/> authenticates the prover's unsigned messages on this link;
    /// <paramref name="instance"/> identifies its process.
    /// </summary>
    public static byte[] LinkProof(ChainId chain, ReplicaId prover, ReplicaId challenger, UInt128 nonce, UInt128 token, UInt128 instance)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 32 + 4 + 4 + 16 + 16 + 16];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/link-proof/2"u8);
        writer.Digest(chain.Hash);
        writer.Int32(prover.Index);
        writer.Int32(challenger.Index);
        writer.UInt128(nonce);
        writer.UInt128(token);
        writer.UInt128(instance);
        return buffer[..writer.Length].ToArray();
    }
}
