using HotStuff.Simulation;
using HotStuff.StateMachine;

namespace HotStuff.Consensus.Tests;

/// <summary>Simulated replicas and clients with the formats of a new chain. Those of <see cref="Scenario"/> have the oldest formats.</summary>
internal static class DefaultChain
{
    public static readonly ReplicaOptions DefaultOptions = new() { Limits = Formats.Default.Limits };

    private static readonly ChainId Chain = SimulatedKeys.Model(1).Committee.Chain;

    public static SimulatedCluster DefaultCluster(int size, string protocol, string leaders, ReplicaOptions? options = null) =>
        Scenario.Cluster(size, protocol, leaders, options ?? DefaultOptions);

    public static CommandSegment SignedCommands(int client, long first, int count = 1) =>
        SignedCommands(Chain, new ModelClientSigner(Chain, client), first, count);

    public static CommandSegment SignedCommands(ChainId chain, IClientSigner client, long first, int count = 1)
    {
        ReadOnlyMemory<byte> command = KeyValueCommand.Increment("count"u8, 1);
        return CommandSegment.Create(chain, client, first, new Height(1_000_000), [.. Enumerable.Repeat(command, count)]);
    }
}
