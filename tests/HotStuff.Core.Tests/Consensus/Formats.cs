using System.Collections.Immutable;
#pragma warning disable IDE0005 // Other projects compile this file too, without the global using.
using HotStuff.Crypto;
#pragma warning restore IDE0005

namespace HotStuff.Consensus.Tests;

/// <summary>Creates batches and blocks in the formats that a chain's limits select.</summary>
internal sealed class Formats(ProtocolLimits limits)
{
    /// <summary>The formats of a new chain.</summary>
    public static Formats Default { get; } = new(ChainOptions.Default.Limits);

    /// <summary>The oldest formats: unsigned commands and block version 1.</summary>
    public static Formats Unsigned { get; } = new(ProtocolLimits.Oldest);

    public ProtocolLimits Limits => limits;

    public static Formats Of(bool isSigned) => isSigned ? Default : Unsigned;

    /// <summary>A batch for code that does not verify it: its signature, if any, is zero.</summary>
    public CommandBatch CreateBatch(ClientId client, long first, IReadOnlyList<ReadOnlyMemory<byte>> commands) =>
        limits.SignedCommands
            ? CommandBatch.Create(default, new ZeroSigner(client), first, new Height(long.MaxValue), commands)
            : CommandBatch.Create(client, first, commands);

    /// <summary>On a chain with timestamps, the default <paramref name="time"/> is the Unix epoch.</summary>
    public Block CreateBlock(
        ChainId chain,
        Epoch epoch,
        View view,
        Height height,
        ReplicaId proposer,
        QuorumCertificate justify,
        IReadOnlyList<CommandBatch> batches,
        ImmutableArray<Exclusion>? exclusions = null,
        DateTimeOffset? time = null)
    {
        time ??= limits.TimedBlocks ? DateTimeOffset.UnixEpoch : null;
        return Block.Create(chain, epoch, view, height, time, proposer, justify, batches, exclusions ?? [], limits.BatchDigests);
    }

    private sealed class ZeroSigner(ClientId client) : IClientSigner
    {
        public ClientId Client => client;

        public ReadOnlyMemory<byte> PublicKey => new byte[BatchProof.KeySize];

        public Signature Sign(ReadOnlySpan<byte> statement) => new(new byte[BatchProof.SignatureSize]);
    }
}
