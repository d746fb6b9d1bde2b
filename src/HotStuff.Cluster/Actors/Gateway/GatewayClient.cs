using HotStuff.Consensus;

namespace HotStuff.Cluster.Clients;

/// <summary>A gateway's record of one client session. Only the gateway actor uses it.</summary>
internal sealed class GatewayClient(ClientId id)
{
    public ClientId Id => id;

    /// <summary>Connections that receive the client's results, oldest first. <see cref="ConnectedClients"/> maintains them.</summary>
    public List<ClientConnection> Connections { get; } = [];

    /// <summary>Unanswered batches. <see cref="BatchAdmission"/> maintains them.</summary>
    public Dictionary<SegmentKey, GatewayBatch> Pending { get; } = [];

    public ExecutionScheduler.Client Costs { get; } = new();

    /// <summary>Whether the executor has confirmed the right to write since the last sweep. Batches then need no check.</summary>
    public bool MayWrite { get; set; }

    /// <summary>Null until the executor reports it, since commands from an earlier connection may have run.</summary>
    public long? HighestExecuted { get; set; }
}
