using HotStuff.NodeSimulation;
using HotStuff.NodeSimulation.Tests;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>Seeds of whole nodes, with the faults that each hunt's name lists. <c>hotstuff simulate --nodes</c> is their control.</summary>
internal static class NodeHunts
{
    private const int Seeds = 300;

    private static readonly string[] Faults = ["none", "clients", "upgrade", "liars,reconfigure", "stale", "restart"];

    // What the plan of a seed with a hostile member needs for each attack.
    private static readonly Dictionary<string, Action> Members = new(StringComparer.Ordinal)
    {
        ["member: old checkpoints"] = () => SearchAll(Tactics.OldCheckpoints, plan => HasDisaster(plan) && plan.LostBlocks > 32),
        ["member: old batches"] = () => SearchAll(Tactics.OldBatches, HasDisaster),
        ["member: old disk"] = () => SearchAll(Tactics.OldDisk, HasDisaster),
        ["member: lost epoch"] = () => SearchAll(Tactics.OldDisk, HasDisaster, mishap: Mishap.LostEpoch),
        ["member: withdrawn restore"] = () => SearchAll(default, HasDisaster, mishap: Mishap.WithdrawnRestore),
        ["member: connections"] = () => SearchAll(Tactics.Connections, _ => true),
        ["member: guests"] = () => SearchAll(Tactics.Guests, _ => true),
        ["member: removal"] = () => SearchAll(default, HasAdmission),
        // A mutant that takes notices from guests also sends blocks to them.
        ["member: notices"] = () => SearchAll(Tactics.Guests | Tactics.Notices, HasAdmission, ignored: Checks.Bounded),
    };

    public static IReadOnlyDictionary<string, Action> Searches { get; } = Faults
        .Select(faults => KeyValuePair.Create<string, Action>($"nodes: {faults}", () => Search(faults)))
        .Append(new("nodes: busy", () => Search("none", Busy)))
        .Append(new("nodes: unmounted disks", () => Search("none", script: UnmountedDisks.RunAsync)))
        .Concat(Enum.GetValues<ValueFault>().Select(fault => OfValues($"{fault}", ValueScenario.Of(fault))))
        .Concat([OfValues("none", ValueScenario.Of(default)), OfValues("restore", ValueScenario.Of(default, LifeEvent.Disaster))])
        .Append(new("values: several", () => Search(new NodeSpec { Replicas = null, Faults = [ValuePlan.Fault] }, seeds: 2_000)))
        .Concat(Members).Append(new(MembershipMutants.Hunt, MembershipMutants.RunTests)).ToDictionary(StringComparer.Ordinal);

    private static KeyValuePair<string, Action> OfValues(string name, NodeSpec spec) => new($"values: {name}", () => Search(spec));

    // Some command then arrives while timers are overdue.
    private static NodePlan Busy(NodePlan plan) => plan with { Think = TimeSpan.FromMilliseconds(100), Healed = TimeSpan.FromSeconds(5) };

    private static bool Has(NodePlan plan, string kind) => plan.Faults.Any(fault => fault.Kind == kind);

    private static bool HasDisaster(NodePlan plan) => Has(plan, NodeFaults.Disaster);

    private static bool HasAdmission(NodePlan plan) =>
        Has(plan, NodeFaults.LifeCycle) && plan.Events[0] is LifeEvent.Admission or LifeEvent.Replacement;

    /// <summary>Searches the first 10,000 seeds with all faults, but runs only those whose plans have the attack.</summary>
    private static void SearchAll(Tactics tactics, Func<NodePlan, bool> fits, string? ignored = null, Mishap mishap = Mishap.None)
    {
        // The attacks need lost blocks, which a restore from the old backup alone leaves most of.
        var spec = new NodeSpec { Replicas = null, Adjust = plan => plan with { Survivors = Survivors.None, Mishap = mishap } };
        var seeds = Enumerable.Range(1, 10_000).Where(seed => NodePlan.Draw(new Dice((ulong)seed).Fork(), spec) is var plan
            && Has(plan, NodeFaults.Member) && plan.Limits.SignedCommands && plan.Tactics.HasFlag(tactics) && fits(plan)
            && (mishap == Mishap.None || plan.Mishap == mishap));
        foreach (var seed in seeds.Take(Seeds).FromFirstSeed(seed => seed))
        {
            if (NodeWorld.Run(seed, spec).Violation is { } violation && violation.Check != ignored)
                throw new InvariantBrokenException(violation.Check, $"seed {seed}: {violation.What}");
        }
    }

    private static void Search(string faults, Func<NodePlan, NodePlan>? adjust = null, Func<NodeWorld, Task>? script = null)
    {
        // These faults are mild, so the unmodified code recovers at once, and waiting for minutes would only take time.
        var spec = new NodeSpec { Faults = faults.Split(','), RecoveryBound = TimeSpan.FromSeconds(20) };
        Search(spec with { Adjust = adjust ?? spec.Adjust, Script = script });
    }

    private static void Search(NodeSpec spec, int seeds = Seeds)
    {
        foreach (var seed in Enumerable.Range(1, seeds).FromFirstSeed(seed => seed))
        {
            if (NodeWorld.Run(seed, spec).Violation is { } violation)
                throw new InvariantBrokenException(violation.Check, $"seed {seed}: {violation.What}");
        }
    }
}
