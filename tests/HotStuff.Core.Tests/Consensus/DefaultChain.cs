using System.Collections.Immutable;
#pragma warning disable IDE0005 // Other projects compile this file too, without the global using.
using HotStuff.Crypto;
#pragma warning restore IDE0005
using HotStuff.Simulation;
using HotStuff.StateMachine;

namespace HotStuff.Consensus.Tests;

/// <summary>Simulated replicas and clients with the formats of a new chain.</summary>
internal static class DefaultChain
{
    public static readonly ReplicaOptions DefaultOptions = new() { Limits = Formats.Default.Limits };
    public static readonly string DefaultProtocol = ChainOptions.Default.Protocol;

    /// <summary>Seeded runs of a new chain. <c>new WorldSpec()</c> has the oldest formats.</summary>
    public static readonly WorldSpec DefaultWorld = WorldSpec.NewChain;

    private static readonly Height ValidUntil = new(1_000_000);
    private static readonly ChainId Chain = SimulatedKeys.Model(1).Committee.Chain;

    public static SimulatedCluster DefaultCluster(int size, string protocol, string leaders, ReplicaOptions? options = null) =>
        new(size, options ?? DefaultOptions, protocol: protocol, leaders: committee => LeaderElections.Create(leaders, committee)!);

    /// <summary>The default <paramref name="time"/> is the start of a simulation, so that voters do not reject the block as too old.</summary>
    public static Block DefaultBlock(
        ChainId chain,
        Epoch epoch,
        View view,
        Height height,
        ReplicaId proposer,
        QuorumCertificate justify,
        IReadOnlyList<CommandBatch> batches,
        ImmutableArray<Exclusion>? exclusions = null,
        DateTimeOffset? time = null) =>
        Formats.Default.CreateBlock(chain, epoch, view, height, proposer, justify, batches, exclusions, time ?? SimulatedReplica.FirstDay);

    public static ClientId ClientOf(int client) => new ModelClientSigner(Chain, client).Client;

    public static CommandBatch EmptyCommands(int client, int count) =>
        CommandBatch.Create(Chain, new ModelClientSigner(Chain, client), 1, ValidUntil, new ReadOnlyMemory<byte>[count]);

    public static CommandBatch SignedCommands(int client, long first, int count = 1) =>
        SignedCommands(Chain, new ModelClientSigner(Chain, client), first, count);

    public static CommandBatch SignedCommands(ChainId chain, IClientSigner client, long first, int count = 1)
    {
        ReadOnlyMemory<byte> command = KeyValueCommand.Increment("count"u8, 1);
        return CommandBatch.Create(chain, client, first, ValidUntil, [.. Enumerable.Repeat(command, count)]);
    }
}
