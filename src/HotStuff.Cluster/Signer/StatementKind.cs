using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Signer;

/// <summary>The key that signs a statement.</summary>
internal enum SigningKey : byte
{
    Identity,

    /// <summary>The key of the quorum signature scheme.</summary>
    Share,
}

/// <summary>The signer's policy for a kind of statement.</summary>
internal enum SigningPolicy
{
    /// <summary>Signed if consistent with the <see cref="SigningRecord"/>.</summary>
    Recorded,

    /// <summary>Always signed.</summary>
    Free,

    /// <summary>Never signed for a node.</summary>
    Withheld,
}

/// <summary>A kind of signed statement: display name, leading domain tag, key and policy.</summary>
internal sealed record StatementKind(string Name, string Tag, SigningKey Key, SigningPolicy Policy)
{
    private readonly byte[] _tag = Encoding.ASCII.GetBytes(Tag);

    public static StatementKind Vote { get; } = new("vote", "hotstuff/vote/1", SigningKey.Share, SigningPolicy.Recorded);

    public static StatementKind Complaint { get; } = new("complaint", "hotstuff/complaint/1", SigningKey.Share, SigningPolicy.Recorded);

    public static StatementKind Proposal { get; } = new("proposal", "hotstuff/proposal/1", SigningKey.Identity, SigningPolicy.Recorded);

    public static StatementKind Checkpoint { get; } = new("checkpoint", "hotstuff/checkpoint/1", SigningKey.Share, SigningPolicy.Recorded);

    public static StatementKind End { get; } = new("end of an epoch", "hotstuff/end/1", SigningKey.Share, SigningPolicy.Recorded);

    /// <summary>
    /// A false status is a tolerated Byzantine fault. A status promises not to vote in earlier views, and the signer records that promise
    /// with the accompanying complaint.
    /// </summary>
    public static StatementKind Status { get; } = new("status", "hotstuff/status/1", SigningKey.Identity, SigningPolicy.Free);

    /// <summary>A response to a client's query. The client can retry or ask another replica.</summary>
    public static StatementKind Answer { get; } = new("answer", "hotstuff/answer/1", SigningKey.Identity, SigningPolicy.Free);

    /// <summary>All statement kinds. Statements with other tags are rejected.</summary>
    public static IReadOnlyList<StatementKind> All { get; } =
    [
        Vote,
        Complaint,
        Proposal,
        Checkpoint,
        End,
        Status,
        // Clients need f+1 matching replies, so one lying replica is tolerated.
        new("reply", "hotstuff/reply/1", SigningKey.Identity, SigningPolicy.Free),
        new("reply", "hotstuff/reply/2", SigningKey.Identity, SigningPolicy.Free),
        new("state at a checkpoint", "hotstuff/entries/1", SigningKey.Identity, SigningPolicy.Free),
        new("value at a checkpoint", "hotstuff/value/1", SigningKey.Identity, SigningPolicy.Free),
        Answer,
        // Handshakes only confirm that the node represents the replica, and are bound to one nonce.
        new("handshake", "hotstuff/hello/1", SigningKey.Identity, SigningPolicy.Free),
        new("handshake", "hotstuff/link-proof/2", SigningKey.Identity, SigningPolicy.Free),
        // Likewise, bound to one TLS key.
        new("TLS certificate", "hotstuff/certificate/1", SigningKey.Identity, SigningPolicy.Free),
        // A later notice replaces a false one, and peers require a handshake at the new address.
        new("address", "hotstuff/address/1", SigningKey.Identity, SigningPolicy.Free),
        // Enough approvals can replace all replicas, so only operators sign them, using the key file.
        new("withdrawal of a draft", "hotstuff/withdrawal/1", SigningKey.Identity, SigningPolicy.Withheld),
        new("approval of an epoch", "hotstuff/approval/1", SigningKey.Identity, SigningPolicy.Withheld),
    ];

    /// <summary>Whether consensus waits for such signatures.</summary>
    public bool IsOfConsensus => Policy == SigningPolicy.Recorded || this == Status;

    /// <summary>Classifies untrusted bytes; null for an unknown tag.</summary>
    public static StatementKind? Of(ReadOnlySpan<byte> statement)
    {
        var reader = new CanonicalReader(statement);
        var tag = reader.Take(reader.Byte());
        foreach (var kind in All)
        {
            if (tag.SequenceEqual(kind._tag))
                return kind;
        }

        return null;
    }

    /// <summary>Checks the chain id, which follows the tag in every statement.</summary>
    public static bool IsOf(ChainId chain, ReadOnlySpan<byte> statement)
    {
        var reader = new CanonicalReader(statement);
        reader.Take(reader.Byte());
        return new ChainId(reader.Digest()) == chain && !reader.Failed;
    }
}
