using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <content>Client commands. Each replica authenticates them once, when it first sees them.</content>
public sealed partial class MessageVerifier
{
    // Covers all batches that can be pending: gateways and leaders verify them before their block arrives.
    private const int MaxSegments = 65_536;

    // For fewer batches, parallelism costs more than it saves.
    private const int ParallelFrom = 16;

    private readonly DigestCache _segments = new(MaxSegments);
    private readonly IClientKeys? _clients;

    /// <summary>
    /// Also verifies client signatures, unless <paramref name="clients"/> is null. Pass the share cache that the scheme uses.
    /// </summary>
    public MessageVerifier(Committee committee, IQuorumScheme scheme, IIdentityKeys identities, IShareCache shares, IClientKeys? clients)
        : this(committee, scheme, identities, shares) => _clients = clients;

    /// <summary>
    /// Verifies that the client id is bound to the session key, and that this key signed the commands for this chain. The check is
    /// stateless, so all replicas agree. Chains without client signatures accept only unsigned commands.
    /// </summary>
    public Verification<CommandSegment> Verify(Unverified<CommandSegment> segment) => new(segment.Value, Check(segment.Value));

    private Refusal? Check(CommandSegment segment)
    {
        if (EpochChange.IsChange(segment))
            return CheckChange(segment);
        if (segment.Proof is not { } proof)
            return _clients is null ? null : Refusal.UnsignedCommands;
        if (_clients is null)
            return Refusal.Malformed;
        var client = segment.Client;
        var statement = SignedBytes.Commands(
            _committee.Chain, client, segment.FirstSequence, segment.Count, proof.ValidUntil, segment.BodyDigest);
        // The cache key includes the session key, so that all replicas reject a wrong session key whether or not they have cached the
        // commands.
        var key = DigestCache.KeyOf(-1, statement, segment.EncodedProof.Span);
        if (_segments.Contains(key))
            return null;
        if (client != ClientId.Of(_committee.Chain, client.Birth, proof.SessionKey.Span)
            || !_clients.Verify(proof.SessionKey.Span, statement, proof.Signature.Bytes.Span))
        {
            return Refusal.UnsignedCommands;
        }

        _segments.Add(key);
        return null;
    }

    /// <summary>Requires all commands to be authentic and unexpired at the block's height. Otherwise the block gets no vote.</summary>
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
        if (block.Segments.Count < ParallelFrom || Environment.ProcessorCount == 1)
            return block.Segments.Select(segment => Check(segment)).FirstOrDefault(refusal => refusal is not null);
        var isGood = Parallel.For(0, block.Segments.Count, (i, loop) =>
        {
            if (Check(block.Segments[i]) is not null)
                loop.Stop();
        }).IsCompleted;
        return isGood ? null : Refusal.UnsignedCommands;
    }
}
