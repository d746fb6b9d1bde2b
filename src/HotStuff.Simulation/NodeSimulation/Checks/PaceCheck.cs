using HotStuff.Simulation;

namespace HotStuff.NodeSimulation;

/// <summary>Keeps the chain busy after the faults, and bounds the time that it loses to a leader that is still late.</summary>
internal sealed class PaceCheck(NodeWorld world)
{
    // Longer than a view or a client's round trip on the networks where the check runs.
    private static readonly TimeSpan FreeGap = TimeSpan.FromMilliseconds(40);
    private static readonly TimeSpan MaxLatency = TimeSpan.FromMilliseconds(1);

    // These faults never end, or change the committee, and may cost time of their own.
    private static readonly string[] Lasting =
    [
        "byzantine", "liars", "clients", "stale", "reconfigure",
        NodeFaults.Member, NodeFaults.LifeCycle, NodeFaults.Disaster, NodeFaults.Salvage,
    ];

    private LostTime? _lost;

    public bool HasLateLeader { get; set; }

    public void Committed(Block block) => _lost?.Committed(block.Height, world.Agenda.Now);

    public async Task RunAsync(SimulatedProcess judge)
    {
        var committee = world.Operator.Current.Committee;
        // "fast" excludes nobody. In "basic", each command of one client finds the chain idle, so only its gateway notices the delay.
        if (!HasLateLeader || world.Plan.Protocol is "fast" or "basic" || world.Plan.Latency > MaxLatency
            || world.Plan.Faults.Any(fault => Lasting.Contains(fault.Kind, StringComparer.Ordinal)))
        {
            return;
        }

        // Until then, a replica that has restarted may use its longer start timeout.
        var warm = world.Chain.Height.Number + Pacemaker.BlocksOfStart;
        var lost = new LostTime(committee, world.Nodes[0].Settings.Pacemaker.BaseTimeout, FreeGap);
        world.ExtendDeadline();
        await world.Workload.KeepBusyAsync(judge, until: () =>
        {
            _lost = world.Chain.Height.Number >= warm ? lost : null;
            return lost.IsComplete;
        });
        world.ExtendDeadline();
        world.Count("pace checks");
        if (lost.Excess is { } excess)
            world.Fail(Checks.KeepsPace, excess);
    }
}
