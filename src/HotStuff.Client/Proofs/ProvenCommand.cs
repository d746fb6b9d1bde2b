using HotStuff.Consensus;

namespace HotStuff.Client;

/// <summary>A command execution signed by f+1 replicas. Only the client and <see cref="Receipt.Verify"/> create one.</summary>
public sealed class ProvenCommand
{
    internal ProvenCommand(Receipt receipt) => Receipt = receipt;

    /// <summary>The proof for third parties.</summary>
    public Receipt Receipt { get; }

    /// <summary>The command.</summary>
    public ReadOnlyMemory<byte> Command => Receipt.Content.Command;

    /// <summary>The state machine's result.</summary>
    public ReadOnlyMemory<byte> Result => Receipt.Content.Result;

    /// <summary>The height of the block that ordered the command.</summary>
    public Height Height => Receipt.Content.Height;

    /// <summary>The signers' epoch: the block's, or a later one if the client asked late.</summary>
    public Epoch Epoch => Receipt.Content.Epoch;

    /// <summary>The submitting session.</summary>
    public ClientId Client => Receipt.Content.Client;

    /// <summary>The sequence number in that session, from 1.</summary>
    public long Sequence => Receipt.Content.Sequence;

    /// <summary>At least f+1 signers, in ascending order.</summary>
    public IReadOnlyList<ReplicaId> Signers => [.. Receipt.Content.Signatures.Select(signature => signature.Replica).Order()];
}
