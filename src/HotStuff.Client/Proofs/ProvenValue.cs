using HotStuff.Consensus;

namespace HotStuff.Client;

/// <summary>
/// A key's value at a checkpoint, signed by f+1 replicas. Only the client and <see cref="StateProof.Verify"/> create one.
/// </summary>
public sealed class ProvenValue
{
    internal ProvenValue(StateProof proof) => Proof = proof;

    /// <summary>The proof for third parties.</summary>
    public StateProof Proof { get; }

    /// <summary>The key.</summary>
    public ReadOnlyMemory<byte> Key => Proof.Content.Key;

    /// <summary>The value; null when the key had none.</summary>
    public ReadOnlyMemory<byte>? Value => Proof.Content.Value;

    /// <summary>The height of the checkpoint: later commands may have changed the value.</summary>
    public Height Height => Proof.Content.Height;

    /// <summary>The signers' epoch.</summary>
    public Epoch Epoch => Proof.Content.Epoch;

    /// <summary>At least f+1 signers, in ascending order.</summary>
    public IReadOnlyList<ReplicaId> Signers => [.. Proof.Content.Signatures.Select(signed => signed.Replica).Order()];
}
