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

    // The socket's limit on unsent bytes for a peer, which lanes stay far below. A node's other sockets take megabytes.
    private const int PeerUnsentBytes = 64 * 1024;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private readonly List<string> _trace = [];
    private readonly List<SimulatedNode> _nodes = [];
    private readonly List<(string What, SimulatedProcess Process, Task Done)> _awaited = [];
    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);
    private readonly Dice _dice;
    private readonly NodeSpec _spec;
    private TimeSpan _deadline;
    private NodeViolation? _violation;
    private string _waitingFor = "the faults to end";
    private int _machines;

    public NodeWorld(long seed, NodeSpec spec, bool isTraced)
    {
        _dice = new Dice((ulong)seed);
        _spec = spec;
        Totals = new ByteTotals(this);
        Pace = new PaceCheck(this);
        IsTraced = isTraced;
        Plan = spec.Adjust(NodePlan.Draw(_dice.Fork(), spec));
        ExtendDeadline();
        Network = new SimulatedNetwork(Agenda, Plan, _dice.Fork());
        Operator = new Operator(this, NewProcess("operator"));
        Chain = new CommittedChain(this);
        Workload = spec.NewWorkload is { } create ? create(this)
            : spec.Service is { } service ? new UserWorkload(this, service)
            : Plan.Narrow is { } narrow ? new NarrowWorkload(this, narrow)
            : Plan.Values is { } values ? new ValueWorkload(this, values)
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

    public ByteTotals Totals { get; }

    public PaceCheck Pace { get; }

    public Workload Workload { get; }

    public NodeArchives? Archives { get; }

    public HostileMember? Member { get; set; }

    /// <summary>The hosts to which a hostile validator has directed its own traffic. It can share what it receives with anybody.</summary>
    public HashSet<string> Accomplices { get; } = new(StringComparer.Ordinal);

    public Genesis Genesis => Operator.Genesis;

    public IReadOnlyList<SimulatedNode> Nodes => _nodes;

    public bool IsTraced { get; }

    public IReadOnlyList<string> Trace => _trace;

    public NodeViolation? Violation => _violation;

    public bool IsHealed => Agenda.Now >= Plan.Healed;

    /// <summary>Whether the faults have ended, and the owners have nothing left to change.</summary>
    public bool IsSettled => IsHealed && !Operator.IsBusy;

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
        machine.Uplink = Plan.Narrow is { } narrow ? new NarrowUplink(Agenda, narrow.BytesPerSecondOf(keys.Replica)) : null;
        var node = new SimulatedNode(this, machine, keys) { Joins = joins, Version = _nodes.Max(other => (int?)other.Version) ?? 1 };
        _nodes.Add(node);
        return node;
    }

    /// <summary>The options of a client in that process, with a grant if the chain needs one.</summary>
    public ClientOptions OptionsOf(SimulatedProcess process) =>
        new ClientOptions { Genesis = Operator.Distributed, Tls = TlsMode.Off, Credentials = Operator.Grant(process) }.On(process);

    /// <summary>Starts an async method in a process. An exception from it fails the run.</summary>
    public void Launch(SimulatedProcess process, Func<Task> work) => _ = Watch(process, work);

    /// <summary>Like <see cref="Launch"/>, for work that must finish after the faults have ended, unless its process dies.</summary>
    public void Await(string what, SimulatedProcess process, Func<Task> work) => _awaited.Add((what, process, Watch(process, work)));

    /// <summary>Grants the full time for recovery again, after a planned step that outlasts the faults.</summary>
    public void ExtendDeadline() => _deadline = (IsHealed ? Agenda.Now : Plan.Healed) + _spec.RecoveryBound;

    /// <summary>Polls until the function returns null instead of what is missing.</summary>
    public async Task WaitAsync(SimulatedProcess process, Func<Task<string?>> missing)
    {
        for (string? noted = null; await missing() is { } what; noted = _waitingFor = what)
        {
            if (IsTraced && what != noted)
                Note($"{process.Machine.Name} waits for {what}");
            await process.Delay(Poll);
        }
    }

    public Task WaitAsync(SimulatedProcess process, Func<string?> missing) => WaitAsync(process, () => Task.FromResult(missing()));

    public void Note(string text)
    {
        text = Archives?.WithoutRoot(text) ?? text;
        if (_violation is null)
            _trace.Add(string.Create(CultureInfo.InvariantCulture, $"{Agenda.Now.TotalSeconds,10:0.000000} {text}"));
    }

    public void Count(string name, long by = 1) => _counts[name] = _counts.GetValueOrDefault(name) + by;

    /// <summary>Ends the run after the current event. It does not throw, because the node's own code would catch that.</summary>
    public void Fail(string check, string what, Exception? cause = null)
    {
        Note($"{check} is violated: {what}");
        _violation ??= new NodeViolation(check, Archives?.WithoutRoot(what) ?? what, Agenda.Now, cause);
    }

    /// <summary>Checks the memory of an honest node that is up, and returns the bytes that it holds.</summary>
    public long CheckBounds(SimulatedNode node)
    {
        if (node is not { IsByzantine: false, Node: { } running })
            return 0;
        var check = new BoundsCheck();
        if (check.FindExcess(running, KnownBounds.Of(node.Settings, Operator.Epochs)) is { } excess)
            Fail(Checks.Bounded, $"on {node.Id}, {excess}");
        Totals.CheckMemory(node, check);
        return check.Bytes;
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
            {
                PeerTraffic.Watch(near, far.Owner.Machine);
                near.MaxUnsentBytes = PeerUnsentBytes;
            }

            if (port != Operator.AddressOf(0).Ports.Client)
                Totals.Watch(near, far.Owner.Machine);
        };
        Operator.Found();
        NodeFaults.Prepare(this);
        _nodes.ForEach(node => node.Start());
        Workload.Start();
        if (_spec.Script is { } script)
            Await("the script", NewProcess("script"), () => script(this));
        var judge = NewProcess("judge");
        var judged = Watch(judge, () => JudgeAsync(judge));
        while (_violation is null && !judged.IsCompleted)
        {
            if (!RunNext(until: _deadline) || Agenda.Events > MaxEvents)
                Fail(Checks.Recovers, $"{(Agenda.Now - Plan.Healed).TotalSeconds:0} s after the faults, still waiting for {_waitingFor}");
        }
    }

    /// <inheritdoc cref="Agenda.RunNext"/>
    public bool RunNext(TimeSpan until)
    {
        var hasRun = true;
        try
        {
            hasRun = Agenda.RunNext(until);
        }
        catch (Exception exception)
        {
            Fail(Checks.NeverStops, $"unhandled {exception.GetType().Name}: {exception.Message}", exception);
        }

        if (Agenda.Stray is { } stack)
            Fail(Checks.Replayable, $"work has left the simulation's thread, by Task.Run, a real timer or ConfigureAwait(false):\n{stack}");
        return hasRun;
    }

    private async Task JudgeAsync(SimulatedProcess judge)
    {
        await judge.Delay(judge.Machine.Dice.Between(Plan.Healed / 2, Plan.Healed));
        CheckBounds(judge.Machine.Dice.Pick(_nodes));
        await judge.Delay(Plan.Healed - Agenda.Now);
        Note("the faults have ended");
        await WaitAsync(judge, () => _awaited
            .Where(work => !work.Done.IsCompleted && !work.Process.IsDead)
            .OrderBy(work => work.Process != Operator.Process) // The clients wait for the owners.
            .FirstOrDefault().What);
        await WaitAsync(judge, () => FindMissingLinkAsync(judge));
        CheckBounds(judge.Machine.Dice.Pick(_nodes));
        IsServed = true;
        if (_spec.Service is null)
            await Pace.RunAsync(judge);
        _waitingFor = "the last requests";
        await Workload.FinishAsync(judge);
        await WaitAsync(judge, Workload.WhyUnfinished);
        await WaitAsync(judge, () => Chain.CompareReplicasAsync(judge, Chain.LastCommands));
        Chain.VerifyLostCommands();
        Totals.CheckTrafficAndDisks();
        Workload.Verify();
        if (Plan.IsWatched && !Operator.Epochs.Any(epoch => epoch.Limits.PagedCheckpoints))
            Chain.Rehearse(Workload.CreateMachine(Operator.Epochs[^1].StateMachineVersion), Workload.CreateMachine(Workload.LatestVersion));
        if (Archives is not null)
            await Archives.AuditAsync(judge);
        if (!Workload.CanResume && Plan.Faults.FirstOrDefault(fault => fault.Kind is NodeFaults.Disaster or NodeFaults.Salvage) is { } loss)
        {
            _waitingFor = "the chain to be restored";
            ExtendDeadline();
            await new Disaster(this, loss.Kind == NodeFaults.Salvage ? LifeEvent.Salvage : LifeEvent.Disaster).RunAsync();
            await WaitAsync(judge, () => Chain.CompareReplicasAsync(judge, Chain.LastCommands));
        }

        Count("blocks", Chain.Height.Number);
        Count("epochs", Operator.Epochs.Count - 1);
    }

    /// <summary>A Byzantine replica that happens to vote would otherwise hide that it has separated two honest ones.</summary>
    private async Task<string?> FindMissingLinkAsync(SimulatedProcess judge)
    {
        var honest = Operator.Validators.Where(node => !node.IsByzantine).ToList();
        foreach (var node in honest)
        {
            var peers = await node.PeersAsync(judge);
            if (honest.Find(other => other != node && peers?.Find(other.Id) is not { IsUp: true }) is { } missing)
                return $"a link from {node.Id} to {missing.Id}";
        }

        return null;
    }
}
