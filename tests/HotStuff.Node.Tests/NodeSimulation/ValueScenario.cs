namespace HotStuff.NodeSimulation.Tests;

/// <summary>Runs with hosts of private values that have only the given faults. The hunts of mutants use them too.</summary>
internal static class ValueScenario
{
    public static NodeSpec Of(ValueFault faults, params LifeEvent[] events) => new()
    {
        Faults = [ValuePlan.Fault],
        Adjust = plan => plan with
        {
            Values = new ValuePlan(faults),
            Limits = plan.Limits with { TypedFormat = Consensus.ProtocolLimits.LatestTypedFormat },
            Faults = events.Length == 0 ? [] : [new PlannedFault(NodeFaults.LifeCycle, plan.Healed / 2, plan.Healed / 4, Seed: 1)],
            Events = events,
        },
    };
}
