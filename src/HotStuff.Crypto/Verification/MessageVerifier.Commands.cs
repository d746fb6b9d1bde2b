using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <content>Client commands. Each replica authenticates them once, when it first sees them.</content>
internal sealed partial class MessageVerifier
{
    // Batches from before a salvage stay valid, because they may still wait in honest mempools. The client table does not run them.
    private HashSet<UInt128> SessionMarks { get; init; } = [UInt128.Zero];

    /// <summary>
    /// Verifies that the client id is bound to the session key, and that this key signed the commands for this chain. The check is
    /// stateless, so all replicas agree. Chains without client signatures accept only unsigned commands.
    /// </summary>
    public Verification<CommandBatch> Verify(Unverified<CommandBatch> batch) => new(batch.Value, Check(batch.Value));

    /// <summary>The batches of a block whose client signatures need verification.</summary>
    internal IReadOnlyList<CommandBatch> SignedBatchesOf(Block block) =>
        _clients is null || EpochChange.In(block) is not null ? [] : block.Batches;

    internal bool HasVerified(CommandBatch batch) =>
        batch.Proof is { } proof && _batches.Contains(CacheKey(batch, StatementOf(batch, proof)));

    // The key includes the session key, so that all replicas reject a wrong session key whether or not they have cached the commands.
    private static Digest CacheKey(CommandBatch batch, ReadOnlySpan<byte> statement) =>
        DigestCache.KeyOf(-1, statement, batch.EncodedProof.Span);

    private byte[] StatementOf(CommandBatch batch, BatchProof proof) =>
        SignedBytes.Commands(_committee.Chain, batch.Client, batch.FirstSequence, batch.Count, proof.ValidUntil, batch.BodyDigest);

    private Refusal? Check(CommandBatch batch)
    {
        if (EpochChange.IsChange(batch))
            return CheckChange(batch);
        if (batch.Proof is not { } proof)
            return _clients is null ? null : Refusal.UnsignedCommands;
        if (_clients is null)
            return Refusal.Malformed;
        var client = batch.Client;
        var statement = StatementOf(batch, proof);
        var key = CacheKey(batch, statement);
        if (_batches.Contains(key))
            return null;
        if (!SessionMarks.Contains(client.MarkFor(_committee.Chain, proof.SessionKey.Span))
            || !_clients.Verify(proof.SessionKey.Span, statement, proof.Signature.Bytes.Span))
        {
            return Refusal.UnsignedCommands;
        }

        _batches.Add(key);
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
        if (block.Batches.Any(batch => batch.ValidUntil < block.Height))
            return Refusal.ExpiredCommands;
        return null;
    }
}
