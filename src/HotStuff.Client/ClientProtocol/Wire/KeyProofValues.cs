using Google.Protobuf;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using Signature = HotStuff.Consensus.Signature;

namespace HotStuff.ClientProtocol;

/// <summary>Wire conversion of state proofs. Invalid input yields null, never an exception.</summary>
internal static class KeyProofValues
{
    /// <summary>
    /// A proof is requested for up to this many checkpoints. Replicas take checkpoints at slightly different times, but share one of their
    /// last two.
    /// </summary>
    public const int MaxCheckpoints = 2;

    public static KeyProof ToWire(
        Epoch epoch, Height height, BlockId block, int count, IEnumerable<EntryProof> entries, Signature signature) => new()
        {
            Epoch = (ulong)epoch.Number,
            Height = (ulong)height.Number,
            Block = WireValues.ToWire(block.Hash),
            Count = (uint)count,
            Entries = { entries.Select(ToWire) },
            Signature = UnsafeByteOperations.UnsafeWrap(signature.Bytes),
        };

    /// <summary>Signs a value from an incremental snapshot.</summary>
    public static KeyProof ToWire(StateProofContent value, IReplicaSigner signer, SigningScope scope)
    {
        var wire = ToWire(value.Epoch, value.Height, value.Block, 0, [], signer.Sign(scope.Bind(value.FindStatement(out _)!)));
        wire.SignedValue = new SignedValue();
        if (value.SignedValue is { } current)
            wire.SignedValue.Value = UnsafeByteOperations.UnsafeWrap(current);
        return wire;
    }

    /// <summary>Decodes a proof without verifying it.</summary>
    public static StateProofContent? Read(ChainId chain, ReplicaId replica, ReadOnlyMemory<byte> key, KeyProof proof)
    {
        var entries = proof.Entries.Select(Read).ToList();
        return WireValues.Digest(proof.Block) is { } block && proof.Count <= int.MaxValue && !entries.Contains(null)
            && (proof.SignedValue is null || entries.Count == 0)
            ? new StateProofContent
            {
                Chain = chain,
                Epoch = WireValues.Epoch(proof.Epoch),
                Height = WireValues.Height(proof.Height),
                Block = new BlockId(block),
                Count = (int)proof.Count,
                Key = key,
                Entries = [.. entries.OfType<EntryProof>()],
                IsValueSigned = proof.SignedValue is not null,
                SignedValue = proof.SignedValue is { HasValue: true } signed ? signed.Value.Memory : default(ReadOnlyMemory<byte>?),
                Signatures = [(replica, new Signature(proof.Signature.Memory))],
            }
            : null;
    }

    private static ProvenEntry ToWire(EntryProof entry)
    {
        var wire = new ProvenEntry
        {
            Position = (uint)entry.Position,
            Key = UnsafeByteOperations.UnsafeWrap(entry.Key),
            Path = { entry.Path.Select(WireValues.ToWire) },
        };
        if (entry.Value is { } value)
            wire.Value = UnsafeByteOperations.UnsafeWrap(value);
        else
            wire.Digest = WireValues.ToWire(entry.ValueDigest);
        return wire;
    }

    private static EntryProof? Read(ProvenEntry entry)
    {
        var value = entry.HasValue ? entry.Value.Memory : default(ReadOnlyMemory<byte>?);
        var path = entry.Path.Select(WireValues.Digest).ToList();
        return (value is { } shown ? Digest.Of(shown.Span) : WireValues.Digest(entry.Digest)) is { } digest
            && entry.Position <= int.MaxValue && !path.Contains(null)
            ? new EntryProof((int)entry.Position, entry.Key.Memory, value, digest, [.. path.OfType<Digest>()])
            : null;
    }
}
