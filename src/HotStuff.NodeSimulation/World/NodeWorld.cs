using System.Globalization;
using System.Net;
using HotStuff.Client;

namespace HotStuff.NodeSimulation;

/// <summary>
/// One seed: real nodes and clients on simulated machines. Faults happen until <see cref="NodePlan.Healed"/>. Then every client must be
/// served, the honest replicas must converge, and what the clients saw must fit the chain.
/// </summary>
internal sealed class NodeWorld
{
    // A run takes some tens of thousands of events. Far more mean that work multiplies without time passing.
    private const long MaxEvents = 20_000_000;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private readonly List<string> _trace = [];
    private readonly List<SimulatedNode> _nodes = [];
    private readonly List<(string What, Task Done)> _awaited = [];
    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);
    private readonly Dice _dice;
    private readonly TimeSpan _recoveryBound;
    private TimeSpan _deadline;
    private NodeViolation? _violation;
    private string _waitingFor = "the faults to end";
    private int _machines;

    private NodeWorld(long seed, NodeSpec spec, bool isTraced)
    {
        _dice = new Dice((ulong)seed);
        _recoveryBound = spec.RecoveryBound;
        IsTraced = isTraced;
        Plan = NodePlan.Draw(_dice.Fork(), spec);
        _deadline = Plan.Healed + _recoveryBound;
        Network = new SimulatedNetwork(Agenda, Plan, _dice.Fork());
        Operator = new Operator(this, NewProcess("operator"));
        Chain = new CommittedChain(this);
        Workload = spec.Service is { } service ? new UserWorkload(this, service)
            : Plan.IsTyped ? new LedgerWorkload(this)
            : Plan.IsEventStore ? new EventWorkload(this)
            : new KeyValueWorkload(this);
        Archives = Plan.HasArchives ? new NodeArchives(this) : null;
    }

    public Agenda Agenda { get; } = new();

    public NodePlan Plan { get; }

    public SimulatedNetwork Network { get; }

    public PeerTraffic PeerTraffic { get; } = new();

    public Operator Operator { get; }

    public CommittedChain Chain { get; }

    public Workload Workload { get; }

    public NodeArchives? Archives { get; }

    public Genesis Genesis => Operator.Genesis;

    public IReadOnlyList<SimulatedNode> Nodes => _nodes;

    public bool IsTraced { get; }

    public bool IsHealed => Agenda.Now >= Plan.Healed;

    /// <summary>Whether the clients have finished. Hostile ones stop then, so that the replicas can converge.</summary>
    public bool IsServed { get; private set; }

    public static NodeRun Run(long seed, NodeSpec spec, bool isTraced = false)
    {
        var world = new NodeWorld(seed, spec, isTraced);
        using (world.Archives)
            world.RunToEnd();
        world.Count("events", world.Agenda.Events);
        return new NodeRun(seed, world._violation, world._trace, world.Agenda.Fingerprint, world.Agenda.Now, world._counts);
    }

    public Machine NewMachine(string name, IPAddress? address = null, double clockRate = 1)
    {
        address ??= new IPAddress([10, 1, (byte)(++_machines >> 8), (byte)_machines]);
        var machine = new Machine(name, address, Network, _dice.Fork()) { ClockRate = clockRate, Reached = path => Count($"{path}") };
        Network.Add(machine);
        return machine;
    }

    public SimulatedProcess NewProcess(string name) => new(NewMachine(name));

    public SimulatedNode AddNode(ReplicaSigner keys, NextEpoch? joins)
    {
        var drifts = Plan.Faults.Any(fault => fault.Kind == NodeFaults.Clock);
        var address = IPAddress.Parse(Operator.AddressOf(keys.Replica.Index).Host);
        var machine = NewMachine($"{keys.Replica}", address, drifts ? _dice.Between(700, 1400) / 1000.0 : 1);
        var node = new SimulatedNode(this, machine, keys) { Joins = joins };
        _nodes.Add(node);
        return node;
    }

    /// <summary>The options of a client in that process, with a grant if the chain needs one.</summary>
    public ClientOptions OptionsOf(SimulatedProcess process) =>
        new ClientOptions { Genesis = Genesis, Tls = TlsMode.Off, Credentials = Operator.Grant(process) }.On(process);

    /// <summary>Starts an async method in a process. An exception from it fails the run.</summary>
    public void Launch(SimulatedProcess process, Func<Task> work) => _ = Watch(process, work);

    /// <summary>Like <see cref="Launch"/>, for work that must finish after the faults have ended.</summary>
    public void Await(string what, SimulatedProcess process, Func<Task> work) => _awaited.Add((what, Watch(process, work)));

    public void Note(string text)
    {
        if (_violation is null)
            _trace.Add(string.Create(CultureInfo.InvariantCulture, $"{Agenda.Now.TotalSeconds,10:0.000000} {text}"));
    }

    public void Count(string name, long by = 1) => _counts[name] = _counts.GetValueOrDefault(name) + by;

    /// <summary>Ends the run after the current event. It does not throw, because the node's own code would catch that.</summary>
    public void Fail(string check, string what, Exception? cause = null)
    {
        Note($"{check} is violated: {what}");
        _violation ??= new NodeViolation(check, what, Agenda.Now, cause);
    }

    private Task Watch(SimulatedProcess process, Func<Task> work) => process.Run(async () =>
    {
        try
        {
            await work();
        }
        catch (Exception exception) when (!process.IsDead)
        {
            Fail(Checks.NeverStops, $"unexpected {exception.GetType().Name} on {process.Machine.Name}: {exception.Message}", exception);
        }
    });

    private void RunToEnd()
    {
        Note($"{Plan}");
        Network.Connected += (near, far, port) =>
        {
            if (port == Operator.AddressOf(0).Ports.Consensus)
                PeerTraffic.Watch(near, far.Owner.Machine);
        };
        Operator.Found();
        NodeFaults.Prepare(this);
        _nodes.ForEach(node => node.Start());
        Workload.Start();
        var judge = NewProcess("judge");
        var judged = Watch(judge, () => JudgeAsync(judge));
        while (_violation is null && !judged.IsCompleted)
            Step();
    }

    private void Step()
    {
        try
        {
            if (!Agenda.RunNext(until: _deadline) || Agenda.Events > MaxEvents)
                Fail(Checks.Recovers, $"{(Agenda.Now - Plan.Healed).TotalSeconds:0} s after the faults, still waiting for {_waitingFor}");
        }
        catch (Exception exception)
        {
            Fail(Checks.NeverStops, $"unhandled {exception.GetType().Name}: {exception.Message}", exception);
        }

        if (Agenda.Stray is { } stack)
            Fail(Checks.Replayable, $"work has left the simulation's thread, by Task.Run, a real timer or ConfigureAwait(false):\n{stack}");
    }

    private async Task JudgeAsync(SimulatedProcess judge)
    {
        await judge.Delay(judge.Machine.Dice.Between(Plan.Healed / 2, Plan.Healed));
        CheckBounds(judge.Machine.Dice.Pick(_nodes));
        await judge.Delay(Plan.Healed - Agenda.Now);
        Note("the faults have ended");
        await WaitAsync(judge, () => Task.FromResult(_awaited.Find(work => !work.Done.IsCompleted).What)!);
        CheckBounds(judge.Machine.Dice.Pick(_nodes));
        IsServed = true;
        _waitingFor = "the last requests";
        await Workload.FinishAsync(judge);
        await WaitAsync(judge, () => Task.FromResult(Workload.WhyUnfinished()));
        await WaitAsync(judge, () => Chain.CompareReplicasAsync(judge));
        Workload.Verify();
        if (Plan.IsWatched && !Operator.Epochs.Any(epoch => epoch.Limits.PagedCheckpoints))
            Chain.Rehearse(Workload.CreateMachine(Operator.Epochs[^1].StateMachineVersion), Workload.CreateMachine(Workload.LatestVersion));
        await AuditAsync(judge);
        if (Plan.Faults.Any(fault => fault.Kind == NodeFaults.Disaster))
        {
            _waitingFor = "the chain to be restored";
            _deadline = Agenda.Now + _recoveryBound;
            await new Disaster(this).RunAsync(missing => WaitAsync(judge, missing));
            await AuditAsync(judge);
        }

        Count("blocks", Chain.Height.Number);
        Count("epochs", Operator.Epochs.Count - 1);
    }

    private Task AuditAsync(SimulatedProcess judge) => Archives?.AuditAsync(judge) ?? Task.CompletedTask;

    private void CheckBounds(SimulatedNode node)
    {
        if (node is { IsByzantine: false, Node: { } running } && BoundsCheck.FindExcess(running, node.Settings) is { } excess)
            Fail(Checks.Bounded, $"on {node.Id}, {excess}");
    }

    /// <summary>Polls until the function returns null instead of what is missing.</summary>
    private async Task WaitAsync(SimulatedProcess judge, Func<Task<string?>> missing)
    {
        while (await missing() is { } what)
        {
            _waitingFor = what;
            await judge.Delay(Poll);
        }
    }
}
