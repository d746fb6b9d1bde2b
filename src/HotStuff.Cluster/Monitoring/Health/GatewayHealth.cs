using HotStuff.Client;

namespace HotStuff.Cluster;

/// <summary>Keeps the findings about a node's HTTP gateway, because most outputs cannot wait for its client. Thread-safe.</summary>
internal sealed class GatewayHealth
{
    private volatile ClientHealth? _client;
    private volatile IReadOnlyList<Finding> _findings = [];

    /// <summary>The result of the last check.</summary>
    public IReadOnlyList<Finding> Findings => _client is null ? [] : _findings;

    /// <summary>Takes the gateway's client, or null if there is no gateway.</summary>
    public void Watch(ClientHealth? client) => _client = client;

    public async Task CheckAsync()
    {
        if (_client is not { } client)
            return;
        // Anyone may read the findings, so they omit the members' addresses.
        _findings = await client.WhyDeniedAsync() is { } denial ? [new(ReplicaCondition.GatewayDenied) { Detail = denial }]
            : await client.WhyCutOffAsync() is not null ? [new(ReplicaCondition.GatewayCutOff)]
            : [];
    }
}
