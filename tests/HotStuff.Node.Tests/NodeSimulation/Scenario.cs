namespace HotStuff.NodeSimulation.Tests;

/// <summary>Specs that force a situation on the default chain of <c>keygen</c>. The seed decides little more than the schedule.</summary>
internal static class Scenario
{
    /// <summary>A client without a grant floods a chain that has authorities.</summary>
    public static NodeSpec OfFloodingStranger => Of().With(plan => plan with { HasAuthorities = true, Healed = 2 * plan.Healed }) with
    {
        Script = world =>
        {
            HostileClient.Start(world, SimulatedProcess.Current.Machine.Dice, "floods");
            return Task.CompletedTask;
        },
    };

    /// <summary>A short run of the ledger with these faults. The faulty replicas are the last ones.</summary>
    public static NodeSpec Of(params string[] faults) => new()
    {
        Protocol = "hotstuff2",
        RecoveryBound = TimeSpan.FromSeconds(40),
        Adjust = plan => plan with
        {
            Limits = plan.Limits with
            {
                SignedCommands = true,
                BatchDigests = true,
                PagedCheckpoints = true,
                TypedFormat = Consensus.ProtocolLimits.LatestTypedFormat,
                SnapshotBlocks = NodePlan.MinSnapshotBlocks,
            },
            IsTyped = true,
            IsPlain = false,
            IsEventStore = false,
            HasArchives = false,
            HasAuthorities = false,
            Durability = Storage.Durability.Fsync,
            Latency = TimeSpan.FromMilliseconds(1),
            Clients = 1,
            Think = TimeSpan.FromSeconds(1),
            Healed = TimeSpan.FromSeconds(2),
            Victims = [.. Enumerable.Range(0, plan.Replicas).TakeLast(plan.Victims.Length)],
            LostBlocks = 8,
            Survivors = Survivors.None,
            LosesAddresses = false,
            Mishap = Mishap.None,
            Latecomer = Latecomer.None,
            ActivatesEarly = false,
            Faults = [.. faults.Select(kind => new PlannedFault(kind, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), SeedOf(plan)))],
        },
    };

    /// <summary>The events happen in this order, with a hostile member that uses these tactics.</summary>
    public static NodeSpec Of(Tactics tactics, params LifeEvent[] events) =>
        Of(NodeFaults.LifeCycle, NodeFaults.Member).With(plan => plan with { Tactics = tactics, Events = events });

    public static NodeSpec With(this NodeSpec spec, Func<NodePlan, NodePlan> adjust) =>
        spec with { Adjust = plan => adjust(spec.Adjust(plan)) };

    private static ulong SeedOf(NodePlan plan) => plan.Faults[0].Seed;
}
