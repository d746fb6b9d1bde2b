using HotStuff.Consensus;

namespace HotStuff.Cluster.Gateway;

/// <summary>A gateway's record of one client session. Only the gateway actor uses it.</summary>
internal sealed class GatewayClient(ClientId id)
{
    // The initial estimate exceeds the cost of most commands.
    private (double Seconds, double Commands) _measured = (50e-6, 1);

    public ClientId Id => id;

    /// <summary>Connections that receive the client's results, oldest first. <see cref="ConnectedClients"/> maintains them.</summary>
    public List<ClientConnection> Connections { get; } = [];

    /// <summary>Unanswered batches. <see cref="BatchAdmission"/> maintains them.</summary>
    public Dictionary<BatchKey, GatewayBatch> Pending { get; } = [];

    /// <summary>The owner of the session's valid grant. <see cref="ConnectedClients"/> maintains it.</summary>
    public string? Owner { get; set; }

    /// <summary>Whether the executor has confirmed the right to write since the last sweep. Batches then need no check.</summary>
    public bool MayWrite { get; set; }

    /// <summary>Null until the executor reports it, since commands from an earlier connection may have run.</summary>
    public long? HighestExecuted { get; set; }

    public long HighestAtLastSweep { get; set; }

    /// <summary>Updates the estimate of execution time; the latest commands count as much as all before them.</summary>
    public void Measure(int commands, double seconds) =>
        _measured = ((_measured.Seconds / 2) + seconds, (_measured.Commands / 2) + commands);

    public double ExpectedTimeOf(int commands) => _measured.Seconds / _measured.Commands * commands;
}
