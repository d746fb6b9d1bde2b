using HotStuff.StateMachine;

namespace HotStuff.Simulation;

/// <summary>A cluster and its clients under planned faults. Safety is checked at every step, liveness after GST.</summary>
internal sealed class World
{
    private static readonly TimeSpan GiveUpAfter = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(2);

    // Some waits are bounded in time, however many views pass meanwhile: for a lane, and, while an attacker keeps the views short, for a
    // retry at an honest gateway and for a client's share of the blocks.
    private static readonly TimeSpan MaxWait = 2 * LaneContext.MaxWaitTimeouts * WorldPlan.Pacemaker.BaseTimeout;

    private readonly WorldFaults _faults;
    private readonly WorldOperators _operators;
    private readonly Dice _dice;
    private readonly TimeSpan[] _lastSent;
    private View _lastTimeout;

    private World(WorldPlan plan, bool traced, Action<SimulatedCluster>? watch)
    {
        Plan = plan;
        Cluster = new SimulatedCluster(
            plan.Spec.Replicas,
            plan.OwnOptions,
            protocol: plan.Spec.Protocol,
            leaders: committee => LeaderElections.Create(plan.Leaders, committee)
                ?? throw new ArgumentException($"no such leaders: {plan.Leaders}", nameof(plan)),
            rules: plan.Spec.Rules?.Invoke())
        {
            HasSigners = plan.Spec.Signers,
            KeptBlocks = plan.Faults.OfType<Fault.Pruning>().FirstOrDefault()?.Blocks,
        };
        Cluster.AddReplicas(plan.Joining);
        foreach (var replica in Cluster.Replicas)
            replica.Settings = plan.SettingsOf(replica.Node);
        _dice = new Dice(plan.Seed ^ 0x776F726C64);
        _lastSent = new TimeSpan[Cluster.Replicas.Count * Cluster.Replicas.Count];
        Network = new WorldNetwork(Cluster, plan, Counters);
        Tracer = traced ? new Tracer(Cluster) : null;
        watch?.Invoke(Cluster);
        Invariants = new Invariants(Cluster);
        var hasLanes = Cluster.Replicas.Any(replica => replica.Settings.SpreadAbove > 0);
        var tactics = plan.Faults.OfType<Fault.HostileClient>().SelectMany(client => client.Tactics).ToList();
        Liveness = new Liveness(Cluster)
        {
            Grace = hasLanes || tactics.Count > 0 ? MaxWait : TimeSpan.Zero,
            HasFloodingClient = tactics.Contains(ClientTactic.Flood),
        };
        WorldSync.Attach(Cluster, plan);
        ClientRecord = new ClientRecord(Invariants.IsCommitted);
        Cluster.Doing += CountViewChanges;
        Cluster.Executed += Reply;
        Cluster.Arrived += CountOvertaking;
        Clients = [.. plan.Clients.Select(client => new WorldClient(this, client, _dice.Fork()))];
        _faults = new WorldFaults(this, _dice.Fork());
        _operators = new WorldOperators(this);
    }

    /// <summary>The plan.</summary>
    public WorldPlan Plan { get; }

    /// <summary>The replicas.</summary>
    public SimulatedCluster Cluster { get; }

    /// <summary>The safety checker.</summary>
    public Invariants Invariants { get; }

    /// <summary>The event counts.</summary>
    public WorldCounters Counters { get; } = new();

    /// <summary>The liveness checker.</summary>
    public Liveness Liveness { get; }

    /// <summary>The checker of client results.</summary>
    public ClientRecord ClientRecord { get; }

    /// <summary>Whether more than f replicas are faulty, which voids all guarantees.</summary>
    internal bool IsOver { get; set; }

    internal WorldNetwork Network { get; }

    internal Tracer? Tracer { get; }

    internal IReadOnlyList<WorldClient> Clients { get; }

    /// <summary>Runs a plan.</summary>
    public static WorldResult Run(WorldPlan plan) => Run(plan, traced: false, null, out _);

    /// <summary>Runs and traces a plan.</summary>
    public static WorldResult Run(WorldPlan plan, out IReadOnlyList<TraceEvent> trace) => Run(plan, null, out trace);

    /// <summary>Runs and traces a plan. <paramref name="watch"/> receives the cluster before it starts.</summary>
    public static WorldResult Run(WorldPlan plan, Action<SimulatedCluster>? watch, out IReadOnlyList<TraceEvent> trace)
    {
        var result = Run(plan, traced: true, watch, out var tracer);
        trace = tracer!.Events;
        return result;
    }

    /// <summary>Runs a plan. <paramref name="watch"/> receives the cluster before it starts.</summary>
    internal static WorldResult Run(WorldPlan plan, Action<SimulatedCluster> watch) => Run(plan, traced: false, watch, out _);

    /// <summary>Submits a client's batch to a gateway, which responds from its client table or orders the batch.</summary>
    internal void Submit(SimulatedReplica gateway, CommandBatch batch, bool isRetry)
    {
        if (gateway.IsUp && gateway.State.FindResults(batch) is { } known)
            Answer(gateway, known);
        else
            gateway.Advance(new ReplicaEvent.CommandsArrived([batch], IsForwarded: false) { IsRetry = isRetry });
    }

    /// <summary>Replies to a client; Byzantine replicas may lie.</summary>
    private void Answer(SimulatedReplica replica, BatchResults results)
    {
        WorldClient? client = null;
        foreach (var candidate in Clients)
        {
            if (candidate.Id == results.Client)
                client = candidate;
        }

        if (client is null || Network.Loses())
            return;
        ReadOnlyMemory<byte> result = default;
        foreach (var one in results)
            result = one.Result;
        if (replica.Behaviour is not null && _dice.Chance(500))
            result = new byte[] { (byte)KeyValueStatus.Value, (byte)'7' };
        var epoch = replica.Epoch;
        Cluster.Schedule(Network.Latency(), () => client.Hear(replica, epoch, results.FirstSequence, result));
    }

    private static WorldResult Run(WorldPlan plan, bool traced, Action<SimulatedCluster>? watch, out Tracer? tracer)
    {
        var world = new World(plan, traced, watch);
        tracer = world.Tracer;
        Violation? violation = null;
        try
        {
            world.Run();
        }
        catch (InvariantBrokenException broken)
        {
            violation = world.Violated(broken.Invariant, broken.Message);
        }
        catch (Exception unexpected) when (unexpected is not OutOfMemoryException)
        {
            // Any exception would crash a real node.
            violation = world.Violated("NeverThrows", unexpected.ToString());
        }

        world.Count();
        return new WorldResult(plan, world.Counters, violation);
    }

    private Violation Violated(string invariant, string message)
    {
        Tracer?.Note(message);
        return new Violation(invariant, Invariants.Steps, Cluster.Now, message);
    }

    private void Run()
    {
        _faults.Prepare();
        _operators.Prepare();
        Cluster.Start();
        foreach (var client in Clients)
            client.Start();
        if (Cluster.RunUntil(() => IsOver, Plan.Gst))
            return;
        _faults.End();
        Tracer?.Note("GST: from here on everything arrives in time");
        if (Plan.IsBeyondBound)
        {
            _faults.RetireAttackers();
            Cluster.RunUntil(() => IsOver, Rest);
            return;
        }

        Liveness.BecomesSynchronous();
        if (!Cluster.RunUntil(IsDone, GiveUpAfter))
        {
            throw new InvariantBrokenException(
                "EventualCommit",
                $"{GiveUpAfter.TotalSeconds} s after GST clients wait for {Clients.Count(client => !client.IsDone)} answers"
                + $"{(_operators.AreDone ? "" : ", operators for a change of the epoch")}; {Liveness.Unexecuted()}");
        }

        _faults.RetireAttackers();
        Cluster.Run(Rest);
        Liveness.RequireRest();
        Invariants.CheckExecuted();
        WorldPace.Check(this, GiveUpAfter);
    }

    private bool IsDone()
    {
        if (!Liveness.HasChanged)
            return false;
        Liveness.HasChanged = false;
        foreach (var client in Clients)
        {
            if (!client.IsDone)
                return false;
        }

        return _operators.AreDone && Liveness.IsSynchronized && Liveness.HaveExecutedAll();
    }

    private void CountViewChanges(SimulatedReplica replica, Effect effect)
    {
        if (effect is Effect.EnteredView { Reason: EntryReason.TimeoutCertificate } entered
            && replica.Behaviour is null && entered.View > _lastTimeout)
        {
            _lastTimeout = entered.View;
            Counters.ViewChanges++;
        }
    }

    private void Reply(SimulatedReplica replica, Block block, IReadOnlyList<BatchResults> results)
    {
        foreach (var result in results)
            Answer(replica, result);
    }

    private void CountOvertaking(Envelope envelope, TimeSpan sent)
    {
        ref var last = ref _lastSent[(envelope.FromNode * Cluster.Replicas.Count) + envelope.ToNode];
        if (sent < last)
            Counters.Overtaken++;
        else
            last = sent;
    }

    private void Count()
    {
        Counters.Steps = Invariants.Steps;
        Counters.Commits = Invariants.Commits;
        Counters.Commands = Invariants.Commands;
        Counters.Views = Liveness.HighestView;
        Counters.Epochs = Cluster.Latest.Committee.Epoch.Number;
        Counters.Acknowledged = ClientRecord.Answers;
        Counters.ModelSteps = Invariants.ModelSteps;
        Counters.BeyondModel = Invariants.IsBeyondModel ? 1 : 0;
        Counters.LongestSync = Liveness.SynchronizedAfter;
        Counters.MostViewsToExecute = Liveness.MostViewsToExecute;
        foreach (var replica in Cluster.Replicas)
            Counters.ByzantineActs += replica.Behaviour?.Acts ?? 0;
    }
}
