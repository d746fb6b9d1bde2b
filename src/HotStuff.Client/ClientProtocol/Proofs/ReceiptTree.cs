using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.ClientProtocol;

/// <summary>
/// A Merkle tree of a batch's commands and results, so that one signature gives each command a receipt (docs/internals/cryptography.md,
/// "Receipts"). Each leaf has a salt, so that a path confirms no guess about another command.
/// </summary>
internal sealed class ReceiptTree
{
    private readonly long _firstSequence;
    private readonly Digest[] _salts;
    private readonly List<Digest[]> _levels;

    /// <summary>The batch must be signed, and have the sequence numbers of the results.</summary>
    public ReceiptTree(CommandBatch batch, BatchResults results)
    {
        _firstSequence = batch.FirstSequence;
        _salts = new Digest[batch.Count];
        var leaves = new Digest[batch.Count];
        var commands = batch.GetEnumerator();
        var sessionKey = batch.Proof!.Value.SessionKey;
        foreach (var result in results)
        {
            commands.MoveNext();
            var position = result.Sequence - _firstSequence;
            _salts[position] = Salt(sessionKey.Span, batch.BodyDigest, result.Sequence);
            leaves[position] = Leaf(_salts[position], ReceiptDigests.Of(commands.Current.Span, result, results.Execution!.Value.Height));
        }

        _levels = MerkleTree.LevelsOver(leaves);
    }

    /// <summary>Stands for the batch in the signed list.</summary>
    public Digest Digest => Top(_salts.Length, _levels[^1][0]);

    /// <summary>Computes <see cref="Digest"/> from one command's digest; null if the path does not fit the place.</summary>
    public static Digest? DigestOver(Digest command, LeafPlace place, IReadOnlyList<Digest> path) =>
        MerkleTree.RootOver(Leaf(place.Salt, command), place.Position, place.Count, path) is { } root ? Top(place.Count, root) : null;

    public LeafPlace PlaceOf(long sequence) => new((int)(sequence - _firstSequence), _salts.Length, _salts[sequence - _firstSequence]);

    public ImmutableArray<Digest> PathOf(long sequence) => [.. MerkleTree.PathFrom((int)(sequence - _firstSequence), _levels)];

    // No receipt contains the session's public key or the batch's digest. Whoever has both has seen the batch.
    private static Digest Salt(ReadOnlySpan<byte> sessionKey, Digest commands, long sequence)
    {
        var writer = new CanonicalWriter(stackalloc byte[BatchProof.KeySize + Digest.Size + 8]);
        writer.Bytes(sessionKey);
        writer.Digest(commands);
        writer.Int64(sequence);
        return Digest.Of(writer.Written);
    }

    private static Digest Leaf(Digest salt, Digest command) => MerkleTree.Leaf(salt.ToArray(), command);

    // These 36 bytes are fewer than the digest of any results covers, so neither can pass for the other.
    private static Digest Top(int count, Digest root)
    {
        var writer = new CanonicalWriter(stackalloc byte[4 + Digest.Size]);
        writer.Int32(count);
        writer.Digest(root);
        return Digest.Of(writer.Written);
    }
}

/// <summary>A command's zero-based position among the leaves of a <see cref="ReceiptTree"/>, and its salt.</summary>
internal sealed record LeafPlace(int Position, int Count, Digest Salt);
