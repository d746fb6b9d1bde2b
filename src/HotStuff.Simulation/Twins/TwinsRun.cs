using System.Collections.Immutable;

namespace HotStuff.Simulation;

/// <summary>A scenario's outcome.</summary>
/// <param name="Scenario">The scenario.</param>
/// <param name="Steps">Events handled and checked.</param>
/// <param name="Commits">Length of the longest committed chain.</param>
/// <param name="Stale">Twins' proposals on the genesis block.</param>
/// <param name="ReachedEnd">Whether all rounds ended before the network healed.</param>
/// <param name="Violation">The violation, or null.</param>
internal sealed record TwinsResult(TwinsScenario Scenario, long Steps, int Commits, long Stale, bool ReachedEnd, string? Violation)
{
    public override string ToString() => $"{Scenario}: {Violation ?? "all invariants hold"} ({Steps} steps, {Commits} blocks committed)";
}

/// <summary>
/// Runs Twins scenarios. The highest view that any node has entered selects the partition. The network heals after the last round, or when
/// a round stalls. Each honest replica must then commit a block of a later view.
/// </summary>
/// <remarks>
/// The paper partitions each message by its own round. Here complaints are repeated and carry votes. Under the paper's rule, a node that
/// forms a view's TC could also form its QC, so no QC would ever be hidden.
/// </remarks>
internal static class TwinsRun
{
    private const int BlocksToHeal = 16;

    private static readonly TimeSpan TimeOfRound = TimeSpan.FromMilliseconds(60);
    private static readonly TimeSpan TimeToHeal = TimeSpan.FromSeconds(5);

    private static readonly ReplicaOptions Options = new()
    {
        ProposalMaxCommands = 1,
        Pacemaker = new PacemakerSettings
        {
            BaseTimeout = TimeSpan.FromMilliseconds(20),
            MaxTimeout = TimeSpan.FromMilliseconds(20),
            ComplaintRetry = TimeSpan.FromMilliseconds(10),
            FetchDelay = TimeSpan.FromMilliseconds(4),
            Delta = TimeSpan.FromMilliseconds(4),
        },
    };

    /// <summary>
    /// Runs a scenario with one of <see cref="ProtocolRules.Names"/>. <paramref name="prepare"/> receives the cluster before it starts.
    /// </summary>
    public static TwinsResult Run(TwinsScenario scenario, string protocol, Action<SimulatedCluster>? prepare = null) =>
        Run(
            scenario,
            ProtocolRules.Create(protocol) ?? throw new ArgumentException($"no such protocol: {protocol}", nameof(protocol)),
            prepare);

    /// <summary>Runs a scenario with custom, possibly broken rules. Their name selects the commit rule to check.</summary>
    public static TwinsResult Run(TwinsScenario scenario, IProtocolRules rules, Action<SimulatedCluster>? prepare = null) =>
        Run(scenario, rules, withChange: false, prepare);

    /// <summary>Runs a scenario with an epoch change, which every honest replica must complete.</summary>
    public static TwinsResult RunWithChange(TwinsScenario scenario, string protocol) => Run(
        scenario,
        ProtocolRules.Create(protocol) ?? throw new ArgumentException($"no such protocol: {protocol}", nameof(protocol)),
        withChange: true,
        null);

    private static TwinsResult Run(TwinsScenario scenario, IProtocolRules rules, bool withChange, Action<SimulatedCluster>? prepare)
    {
        var last = new View(scenario.Rounds.Length);
        var healing = TimeOfRound * scenario.Rounds.Length;
        var cluster = new SimulatedCluster(
            scenario.Size,
            Options,
            leaders: committee => new ScheduledLeaders(committee, [.. scenario.Rounds.Select(round => round.Leader)]),
            twins: scenario.Twins,
            rules: rules);
        var invariants = new Invariants(cluster);
        var twins = cluster.Replicas.Where(replica => scenario.Twins.Contains(replica.Id)).ToList();
        foreach (var twin in twins)
            twin.Behaviour = new Twin(view => view <= last && RoundOf(scenario, view).Stale);
        var current = View.Genesis;
        cluster.Deliver = envelope =>
            current < View.Genesis.Next || current > last || cluster.Now >= healing || AreTogether(RoundOf(scenario, current), envelope);

        var reachedEnd = false;
        var waiting = cluster.Replicas.Except(twins).ToHashSet();
        cluster.Observe += (replica, _, effects) =>
        {
            foreach (var effect in effects)
            {
                if (withChange ? effect is Effect.BeginEpoch : effect is Effect.Commit commit && commit.Blocks[^1].View > last)
                    waiting.Remove(replica);
                else if (effect is Effect.EnteredView entered && entered.View > current)
                    (current, reachedEnd) = (entered.View, reachedEnd || (entered.View > last && cluster.Now < healing));
            }
        };

        prepare?.Invoke(cluster);
        var violation = (string?)null;
        try
        {
            cluster.Start();
            CommandBatch[] change = withChange
                ? [ModelEpochs.Create(cluster.Keys.Committee, [.. cluster.Keys.Committee.Validators], rules.Name)]
                : [];
            foreach (var replica in cluster.Replicas)
                replica.Advance(new ReplicaEvent.CommandsArrived([.. change, .. Commands(replica.Node, scenario)], IsForwarded: true));
            if (!cluster.RunUntil(() => waiting.Count == 0, healing + TimeToHeal))
                violation = $"EventualCommit: {string.Join(" and ", waiting.Select(replica => replica.Id))} "
                    + $"{(withChange ? "did not begin the next epoch" : $"committed nothing of a view after {last}")}";
        }
        catch (InvariantBrokenException broken)
        {
            violation = broken.Message;
        }

        return new TwinsResult(
            scenario,
            invariants.Steps,
            cluster.Replicas.Max(replica => replica.Committed.Count),
            twins.Sum(twin => twin.Behaviour!.Acts),
            reachedEnd,
            violation);
    }

    private static TwinsRound RoundOf(TwinsScenario scenario, View view) => scenario.Rounds[(int)view.Number - 1];

    private static bool AreTogether(TwinsRound round, Envelope envelope) => round.Sides[envelope.FromNode] == round.Sides[envelope.ToNode];

    /// <summary>Commands unique to this node, so that all blocks differ and no leader stays idle.</summary>
    private static ImmutableArray<CommandBatch> Commands(int node, TwinsScenario scenario) =>
    [
        .. Enumerable.Range(1, scenario.Rounds.Length + BlocksToHeal)
            .Select(i => CommandBatch.Create(new ClientId((UInt128)(node + 1)), i, [ReadOnlyMemory<byte>.Empty])),
    ];
}

/// <summary>
/// A twin that proposes and votes for a child of genesis in stale views opened by a TC. This exercises the locks, since honest leaders
/// never propose below one.
/// </summary>
internal sealed class Twin(Func<View, bool> stale) : IBehaviour
{
    public long Acts { get; private set; }

    public IEnumerable<Effect> Instead(ByzantineContext self, ReplicaEvent happened, ImmutableArray<Effect> effects)
    {
        foreach (var effect in effects)
        {
            if (effect is not Effect.Broadcast { Message: Proposal proposal } || !stale(proposal.Block.View)
                || self.Replica.Record.HighTc is not { } entry || entry.View.Next != proposal.Block.View)
            {
                yield return effect;
                continue;
            }

            Acts++;
            var chain = self.Committee.Chain;
            var genesis = Block.GenesisCertificate(chain);
            var justify = proposal.Block.Justify;
            var block = Block.Create(
                chain,
                proposal.Block.Epoch,
                proposal.Block.View,
                Height.Genesis.Next,
                proposal.Block.Time,
                self.Id(),
                // In the one-round protocol, keep the statuses in the justify, although they select another parent.
                justify.Statement.Phase == Phase.Status
                    ? justify with { Statement = genesis.Statement with { Phase = Phase.Status } }
                    : genesis,
                proposal.Block.Batches,
                []);
            yield return new Effect.Broadcast(self.Propose(block, entry));
            foreach (var vote in self.Votes(block).SelectMany(vote => Sent(self, block, vote)))
                yield return vote;
        }
    }

    private static IEnumerable<Effect> Sent(ByzantineContext self, Block block, Vote vote) =>
        self.Rules.CommitsInOneRound
            ? self.ToOthers(vote)
            : [new Effect.Send(vote.Statement.Phase == self.Rules.Phases[^1] ? self.Leaders.LeaderAfter(block) : self.Id(), vote)];
}
