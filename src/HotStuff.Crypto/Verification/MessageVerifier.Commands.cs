using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <content>Client commands. Each replica authenticates them once, when it first sees them.</content>
internal sealed partial class MessageVerifier
{
    /// <summary>
    /// Also verifies client signatures, unless <paramref name="clients"/> is null. Pass the share cache that the scheme uses.
    /// </summary>
    public MessageVerifier(Committee committee, IQuorumScheme scheme, IIdentityKeys identities, IShareCache shares, IClientKeys? clients)
        : this(committee, scheme, identities, shares) => _clients = clients;

    // Batches from before a salvage stay valid, because they may still wait in honest mempools. The client table does not run them.
    private HashSet<UInt128> SessionMarks { get; init; } = [UInt128.Zero];

    /// <summary>
    /// Verifies that the client id is bound to the session key, and that this key signed the commands for this chain. The check is
    /// stateless, so all replicas agree. Chains without client signatures accept only unsigned commands.
    /// </summary>
    public Verification<CommandSegment> Verify(Unverified<CommandSegment> segment) => new(segment.Value, Check(segment.Value));

    /// <summary>The batches of a block whose client signatures need verification.</summary>
    internal IReadOnlyList<CommandSegment> SignedBatchesOf(Block block) =>
        _clients is null || EpochChange.In(block) is not null ? [] : block.Segments;

    internal bool HasVerified(CommandSegment segment) =>
        segment.Proof is { } proof && _segments.Contains(CacheKey(segment, StatementOf(segment, proof)));

    // The key includes the session key, so that all replicas reject a wrong session key whether or not they have cached the commands.
    private static Digest CacheKey(CommandSegment segment, ReadOnlySpan<byte> statement) =>
        DigestCache.KeyOf(-1, statement, segment.EncodedProof.Span);

    private byte[] StatementOf(CommandSegment segment, SegmentProof proof) =>
        SignedBytes.Commands(_committee.Chain, segment.Client, segment.FirstSequence, segment.Count, proof.ValidUntil, segment.BodyDigest);

    private Refusal? Check(CommandSegment segment)
    {
        if (EpochChange.IsChange(segment))
            return CheckChange(segment);
        if (segment.Proof is not { } proof)
            return _clients is null ? null : Refusal.UnsignedCommands;
        if (_clients is null)
            return Refusal.Malformed;
        var client = segment.Client;
        var statement = StatementOf(segment, proof);
        var key = CacheKey(segment, statement);
        if (_segments.Contains(key))
            return null;
        if (!SessionMarks.Contains(client.MarkFor(_committee.Chain, proof.SessionKey.Span))
            || !_clients.Verify(proof.SessionKey.Span, statement, proof.Signature.Bytes.Span))
        {
            return Refusal.UnsignedCommands;
        }

        _segments.Add(key);
        return null;
    }

    /// <summary>Checks a block's commands, except for the client signatures (<see cref="ProposalVerification"/>).</summary>
    private Refusal? CheckCommands(Block block)
    {
        if (EpochChange.In(block) is { } change)
            return CheckChange(change);
        if (EpochChange.IsMixed(block))
            return Refusal.BadPayload;
        if (_clients is null || block.IsEmpty)
            return null;
        if (block.Segments.Any(segment => segment.ValidUntil < block.Height))
            return Refusal.ExpiredCommands;
        return null;
    }
}
