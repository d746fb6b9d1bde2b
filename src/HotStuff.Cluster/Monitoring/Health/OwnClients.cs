using HotStuff.Client;

namespace HotStuff.Cluster;

/// <summary>The clients through which a node's process serves its callers.</summary>
internal sealed class OwnClients
{
    public ClientFindings Gateway { get; } = new(ReplicaCondition.GatewayDenied, ReplicaCondition.GatewayCutOff);

    public ClientFindings Host { get; } = new(ReplicaCondition.ClientDenied, ReplicaCondition.ClientCutOff);

    public IReadOnlyList<Finding> Findings => [.. Gateway.Last, .. Host.Last];

    public Task CheckAsync() => Task.WhenAll(Gateway.CheckAsync(), Host.CheckAsync());
}
