using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>The simulator's seeded worlds, with all their faults, as <c>hotstuff simulate</c> runs them.</summary>
internal static class Worlds
{
    // Three times the latest seed that finds a mutant, as in Turmoil: 140 finds "the old epoch goes on after its end".
    private const int Seeds = 420;
    private const int SelectedSeeds = 80;

    private static readonly string[] OfOneEpoch = [.. FaultKinds.Names.Except(["reconfigure", "salvage"])];

    public static IReadOnlyDictionary<string, Action> Hunts { get; } =
        ProtocolRules.Names
            .SelectMany(protocol => new (string Name, IEnumerable<WorldPlan> Plans)[]
            {
                ($"worlds {protocol}", Plans(new WorldSpec { Protocol = protocol }).Take(Seeds)),
                ($"worlds of one epoch {protocol}", Plans(new WorldSpec { Protocol = protocol, Faults = OfOneEpoch }).Take(Seeds)),
            })
            // Invariants do not watch a Byzantine replica, so its mutated core may throw before they see anything.
            .Append((Name: "worlds of honest replicas", Plans: Plans(new WorldSpec { Faults = ["loss", "partition", "crash"] }).Take(20)))
            .Append((Name: "worlds of wrong clocks", Plans: FastWith(
                fault => fault is Fault.Byzantine { Behaviour: WrongClock.Name }, fault => fault is Fault.ShortViews)))
            .Append((Name: "worlds of slow networks", Plans: FastWith(
                fault => fault is Fault.Crash { Stays: true }, fault => fault is Fault.ShortViews)))
            .Append((Name: "worlds of full mailboxes", Plans: FastWith(
                fault => fault is Fault.Reconfigure, fault => fault is Fault.Stall)))
            .Append((Name: "worlds of lying peers", Plans: Plans(new WorldSpec()).Take(10_000)
                .Where(plan => plan.Faults.OfType<Fault.Byzantine>().Any() && plan.Faults.OfType<Fault.Pruning>().Any())))
            .ToDictionary(hunt => hunt.Name, hunt => (Action)(() => Hunt(hunt.Plans)), StringComparer.Ordinal);

    private static IEnumerable<WorldPlan> Plans(WorldSpec spec) =>
        Enumerable.Range(1, 100_000).Select(seed => Planner.Draw((ulong)seed, spec));

    /// <summary>Skips the seeds without both faults: drawing a plan costs much less than running it.</summary>
    private static IEnumerable<WorldPlan> FastWith(Func<Fault, bool> one, Func<Fault, bool> other) =>
        Plans(new WorldSpec { Protocol = "fast" }).Where(plan => plan.Faults.Any(one) && plan.Faults.Any(other)).Take(SelectedSeeds);

    private static void Hunt(IEnumerable<WorldPlan> plans)
    {
        foreach (var plan in plans)
        {
            if (World.Run(plan).Violation is { } violation)
                throw new InvariantBrokenException(violation.Invariant, $"seed {plan.Seed}, {violation.Message}");
        }
    }
}
