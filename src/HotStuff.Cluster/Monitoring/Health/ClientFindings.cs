using HotStuff.Client;

namespace HotStuff.Cluster;

/// <summary>Keeps the findings about a client in the node's process, because most outputs cannot wait for it. Thread-safe.</summary>
/// <param name="denied">The code for a client whose requests are all denied.</param>
/// <param name="cutOff">The code for a client that reaches too few replicas.</param>
internal sealed class ClientFindings(ReplicaCondition denied, ReplicaCondition cutOff)
{
    private volatile ClientHealth? _client;
    private volatile IReadOnlyList<Finding> _last = [];

    /// <summary>The result of the last check.</summary>
    public IReadOnlyList<Finding> Last => _client is null ? [] : _last;

    /// <summary>Takes the client, or null if there is none.</summary>
    public void Watch(ClientHealth? client) => _client = client;

    public async Task CheckAsync()
    {
        if (_client is not { } client)
            return;
        // Anyone may read the findings, so they omit the members' addresses.
        _last = await client.WhyDeniedAsync() is { } denial ? [new(denied) { Detail = denial }]
            : await client.WhyCutOffAsync() is not null ? [new(cutOff)]
            : [];
    }
}
