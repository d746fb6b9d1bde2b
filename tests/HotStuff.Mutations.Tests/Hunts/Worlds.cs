using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>The simulator's seeded runs, with all their faults, as <c>hotstuff simulate</c> runs them.</summary>
internal static class Worlds
{
    // Three times the latest seed that finds a mutant: 61 finds "the old epoch continues after its end".
    private const int Seeds = 183;
    private const int SelectedSeeds = 80;
    private const int SearchedSeeds = 3_000;

    // The mutants of the voting rules need no attack on dissemination, and simulations without one are faster.
    private static readonly string[] OfVoting = [.. FaultKinds.Names.Except(["settings", "pipelining", "clients", "improvisers"])];
    private static readonly string[] OfOneEpoch = [.. OfVoting.Except(["reconfigure"])];

    /// <summary>
    /// Long searches, which end at the first violation. Each skips the seeds without the faults that it needs.
    /// <c>hotstuff simulate</c> is their control: its seeds draw the same faults, and some draw the block version too.
    /// </summary>
    public static IReadOnlyDictionary<string, IEnumerable<WorldPlan>> Searches { get; } =
        new Dictionary<string, IEnumerable<WorldPlan>>(StringComparer.Ordinal)
        {
            ["worlds of lying peers"] = DefaultWith(fault => fault is Fault.Byzantine, fault => fault is Fault.Pruning),
            ["worlds of clients that sign again"] =
                DefaultWith(fault => fault is Fault.HostileClient { Tactics: [ClientTactic.SignAgain] }),
            ["worlds of conflicting batches"] =
                DefaultWith(fault => fault is Fault.HostileClient client && client.Tactics.Contains(ClientTactic.Conflict)),
            ["worlds of improvisers"] = DefaultWith(
                fault => fault is Fault.Byzantine { Behaviour: Improviser.Name },
                fault => fault is Fault.HostileClient,
                fault => fault is Fault.Settings { Driver.SpreadAbove: 1024 * 1024 }),
            ["worlds of wrong clocks"] =
                FastWith(fault => fault is Fault.Byzantine { Behaviour: WrongClock.Name }, fault => fault is Fault.ShortViews),
            ["worlds of wrong clocks chained"] = With(
                new WorldSpec { Protocol = "chained", Faults = OfVoting }, fault => fault is Fault.Byzantine { Behaviour: WrongClock.Name })
                .Take(SelectedSeeds),
            ["worlds of full mailboxes"] = FastWith(fault => fault is Fault.Reconfigure, fault => fault is Fault.Stall),
            ["worlds of partitions fast"] = FastWith(fault => fault is Fault.Partition, fault => fault is Fault.Byzantine),
            // The model has no steps for a restored disk.
            ["worlds of epochs"] = With(
                new WorldSpec { Faults = [.. OfVoting.Except(["restore"])] }, fault => fault is Fault.Reconfigure).Take(SearchedSeeds),
        };

    public static IReadOnlyDictionary<string, Action> Hunts { get; } =
        ProtocolRules.Names
            .SelectMany(protocol => new (string Name, IEnumerable<WorldPlan> Plans)[]
            {
                ($"worlds {protocol}", Plans(DefaultWorld with { Protocol = protocol, Faults = OfVoting }).Take(Seeds)),
                ($"worlds of one epoch {protocol}", Plans(DefaultWorld with { Protocol = protocol, Faults = OfOneEpoch }).Take(Seeds)),
            })
            // Invariants do not watch a Byzantine replica, so its mutated core may throw before they see anything.
            .Append((Name: "worlds of honest replicas", Plans: Plans(DefaultWorld with { Protocol = "chained", Faults = ["loss", "partition", "crash"] }).Take(20)))
            .Append((Name: "worlds of slow networks", Plans: FastWith(
                fault => fault is Fault.Crash { Stays: true }, fault => fault is Fault.ShortViews).Take(SelectedSeeds)))
            .Concat(Searches.Select(search => (Name: search.Key, Plans: search.Value)))
            .ToDictionary(hunt => hunt.Name, hunt => (Action)(() => Hunt(hunt.Plans)), StringComparer.Ordinal);

    private static IEnumerable<WorldPlan> Plans(WorldSpec spec) =>
        Enumerable.Range(1, 100_000).Select(seed => Planner.Draw((ulong)seed, spec));

    /// <summary>Skips the seeds without all of these faults: drawing a plan costs much less than running it.</summary>
    private static IEnumerable<WorldPlan> With(WorldSpec spec, params Func<Fault, bool>[] faults) =>
        Plans(spec).Where(plan => faults.All(wanted => plan.Faults.Any(wanted)));

    private static IEnumerable<WorldPlan> DefaultWith(params Func<Fault, bool>[] faults) =>
        With(new WorldSpec(), faults).TakeWhile(plan => plan.Seed <= 10_000);

    private static IEnumerable<WorldPlan> FastWith(params Func<Fault, bool>[] faults) =>
        With(new WorldSpec { Protocol = "fast", Faults = OfVoting }, faults).Take(SearchedSeeds);

    private static void Hunt(IEnumerable<WorldPlan> plans)
    {
        foreach (var plan in plans.FromFirstSeed(plan => (int)plan.Seed))
        {
            if (World.Run(plan).Violation is { } violation)
                throw new InvariantBrokenException(violation.Invariant, $"seed {plan.Seed}, {violation.Message}");
        }
    }
}
