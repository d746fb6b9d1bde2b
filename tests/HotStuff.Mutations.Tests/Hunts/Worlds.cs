using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>The simulator's seeded worlds, with all their faults, as <c>hotstuff simulate</c> runs them.</summary>
internal static class Worlds
{
    // Three times the latest seed that finds a mutant, as in Turmoil: 140 finds "the old epoch goes on after its end".
    private const int Seeds = 420;
    private const int SelectedSeeds = 80;

    // The mutants of the voting rules need no attack on dissemination, and worlds without one run faster.
    private static readonly string[] OfVoting = [.. FaultKinds.Names.Except(["settings", "pipelining", "clients", "improvisers"])];
    private static readonly string[] OfOneEpoch = [.. OfVoting.Except(["reconfigure", "salvage"])];

    /// <summary>Searches of the default run's first 10,000 seeds. Each skips the seeds without its attacker.</summary>
    public static IReadOnlyDictionary<string, Func<WorldPlan, bool>> Searches { get; } =
        new Dictionary<string, Func<WorldPlan, bool>>(StringComparer.Ordinal)
        {
            ["worlds of lying peers"] = plan => plan.Faults.OfType<Fault.Byzantine>().Any() && plan.Faults.OfType<Fault.Pruning>().Any(),
            ["worlds of clients that sign again"] = plan =>
                plan.Faults.Any(fault => fault is Fault.HostileClient { Tactics: [ClientTactic.SignAgain] }),
            ["worlds of conflicting batches"] = plan =>
                plan.Faults.OfType<Fault.HostileClient>().Any(client => client.Tactics.Contains(ClientTactic.Conflict)),
            ["worlds of improvisers"] = plan => plan.Faults.Any(fault => fault is Fault.Byzantine { Behaviour: Improviser.Name })
                && plan.Faults.OfType<Fault.HostileClient>().Any()
                && plan.Faults.Any(fault => fault is Fault.Settings { Driver.SpreadAbove: 1024 * 1024 }),
        };

    public static IReadOnlyDictionary<string, Action> Hunts { get; } =
        ProtocolRules.Names
            .SelectMany(protocol => new (string Name, IEnumerable<WorldPlan> Plans)[]
            {
                ($"worlds {protocol}", Plans(new WorldSpec { Protocol = protocol, Faults = OfVoting }).Take(Seeds)),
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
            .Concat(Searches.Select(search => (Name: search.Key, Plans: Plans(new WorldSpec()).Take(10_000).Where(search.Value))))
            .ToDictionary(hunt => hunt.Name, hunt => (Action)(() => Hunt(hunt.Plans)), StringComparer.Ordinal);

    private static IEnumerable<WorldPlan> Plans(WorldSpec spec) =>
        Enumerable.Range(1, 100_000).Select(seed => Planner.Draw((ulong)seed, spec));

    /// <summary>Skips the seeds without both faults: drawing a plan costs much less than running it.</summary>
    private static IEnumerable<WorldPlan> FastWith(Func<Fault, bool> one, Func<Fault, bool> other) =>
        Plans(new WorldSpec { Protocol = "fast", Faults = OfVoting })
            .Where(plan => plan.Faults.Any(one) && plan.Faults.Any(other)).Take(SelectedSeeds);

    private static void Hunt(IEnumerable<WorldPlan> plans)
    {
        foreach (var plan in plans)
        {
            if (World.Run(plan).Violation is { } violation)
                throw new InvariantBrokenException(violation.Invariant, $"seed {plan.Seed}, {violation.Message}");
        }
    }
}
