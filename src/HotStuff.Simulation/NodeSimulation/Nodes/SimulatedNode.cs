using Akka.Event;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Simulation;
using HotStuff.Typed;

namespace HotStuff.NodeSimulation;

/// <summary>A replica's machine, drive and keys, and the supervisor that starts a real <see cref="ReplicaNode"/> on them.</summary>
internal sealed class SimulatedNode(NodeWorld world, Machine machine, ReplicaSigner firstKeys)
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromMilliseconds(400);

    private int _outages;
    private ChangedRules? _changedRules;

    public ReplicaId Id => firstKeys.Replica;

    public Machine Machine => machine;

    public List<ReplicaSigner> Keys { get; } = [firstKeys];

    public Drive Drive { get; set; } = new(world.Genesis.ChainId);

    /// <summary>Null while the replica is down.</summary>
    public SimulatedProcess? Process { get; private set; }

    /// <summary>Null unless the replica is up and has started.</summary>
    public ReplicaNode? Node { get; private set; }

    /// <summary>The state machine of the last start, if it is a typed one.</summary>
    public TypedStateMachine? TypedMachine { get; private set; }

    /// <summary>The latest version of the rules that the installed program has.</summary>
    public int Version { get; set; } = 1;

    /// <summary>The build for the next start only; null for the right one.</summary>
    public ChangedRules? NextBuild { get; set; }

    /// <summary>The epoch in which the replica joins; null for a founder.</summary>
    public NextEpoch? Joins { get; set; }

    /// <summary>The name of its Byzantine behaviour in the protocol; null if it follows the protocol.</summary>
    public string? Behaviour { get; set; }

    public bool IsByzantine { get; set; }

    /// <summary>Receives each error and reason for a stop, and returns whether the scenario expects it.</summary>
    public Predicate<string>? Expects { get; set; }

    /// <summary>Receives each statement that the replica signs.</summary>
    public Action<byte[]>? Signing { get; set; }

    /// <summary>Receives each piece of evidence that the replica has verified.</summary>
    public Action<Evidence>? Accusing { get; set; }

    /// <summary>Creates a filter that sees each step of the protocol, unless the replica has a <see cref="Behaviour"/>.</summary>
    public Func<Replica, EffectFilter>? Observe { get; set; }

    public bool HasLeft { get; private set; }

    public NodeSettings Settings { get; set; } = world.Plan.SettingsOf(firstKeys.Replica);

    public ReplicaAddress Address => Operator.AddressOf(Id.Index) with { Host = $"{machine.Address}" };

    public void Start()
    {
        if (Process is not null || _outages > 0 || HasLeft)
            return;
        world.Note($"{Id} starts");
        machine.IsOff = false;
        Drive.HasFailed = false;
        var process = Process = new SimulatedProcess(machine);
        world.Launch(process, () => RunAsync(process));
    }

    /// <summary>Kills the process, if there is one. The supervisor starts it again after the pause.</summary>
    public void Crash(TimeSpan pause, bool losesPower)
    {
        world.Note($"{Id} {(losesPower ? "loses its power" : "is down")} for {pause.TotalMilliseconds:0} ms");
        world.Agenda.Schedule(pause, ShutDown(losesPower));
    }

    /// <summary>Kills the process, if there is one, and returns the action that lets the supervisor start it again.</summary>
    public Action ShutDown(bool losesPower)
    {
        machine.IsOff |= losesPower;
        Process?.Kill();
        Process = null;
        Node = null;
        if (losesPower)
            Drive.LosePower(machine.Dice);
        world.Archives?.Of(this).Close(losesPower);
        _outages++;
        return () =>
        {
            _outages--;
            Start();
        };
    }

    /// <summary>Stops the node as its operator would. The supervisor starts it again.</summary>
    public void Restart()
    {
        if (Node is { } node)
            Process!.Soon(() => _ = node.StopAsync());
        else
            Crash(RestartDelay, losesPower: false);
    }

    public void Leave()
    {
        HasLeft = true;
        Restart();
    }

    /// <summary>Restarts the replica at another address, with <c>--moved-to</c>.</summary>
    public void MoveTo(string host)
    {
        world.Note($"{Id} moves to {host}");
        Crash(RestartDelay, losesPower: false);
        world.Network.Move(machine, System.Net.IPAddress.Parse(host));
        Settings = Settings with { MovedTo = host };
    }

    /// <inheritdoc cref="AskAsync"/>
    public Task<NodeStatus?> StatusAsync(SimulatedProcess asker) =>
        AskAsync(asker, async node => (await node.ReportAsync(withDigest: true, CancellationToken.None)).Status);

    /// <inheritdoc cref="AskAsync"/>
    public Task<PeersSnapshot?> PeersAsync(SimulatedProcess asker) => AskAsync(asker, node => node.PeersAsync(CancellationToken.None));

    /// <summary>Runs an action with the node's links in the node's process, if that is up.</summary>
    public void WithPeers(Action<PeersSnapshot> act)
    {
        if (Process is not { } process)
            return;
        world.Launch(process, async () =>
        {
            if (await PeersAsync(process) is { } peers)
                act(peers);
        });
    }

    /// <summary>Null if the replica is down or does not answer.</summary>
    private async Task<T?> AskAsync<T>(SimulatedProcess asker, Func<ReplicaNode, Task<T>> ask)
        where T : class
    {
        if (Node is not { } node)
            return null;
        T? answer = null;
        await Task.WhenAny(Process!.Run(async () => answer = await ask(node)), asker.Delay(TimeSpan.FromSeconds(1)));
        return answer;
    }

    private async Task RunAsync(SimulatedProcess process)
    {
        var store = new DriveStore(Drive, process)
        {
            Durability = Settings.Durability,
            Committed = block => world.Chain.Committed(this, block),
            Deleting = below => world.Archives?.Of(this).NoteDeletion(below),
            Accused = Accusing + (evidence => world.Chain.Accused(this, evidence)),
        };
        var stateMachine = world.Workload.CreateMachine(Version);
        var changed = NextBuild?.TryInstall(stateMachine, Drive);
        (stateMachine, _changedRules, NextBuild) = (changed ?? stateMachine, changed is null ? null : NextBuild, null);
        var environment = new SimulatedEnvironment(process, Drive, store)
        {
            HasChangedRules = _changedRules is not null,
            FirstStart = firstKeys.FirstStart,
            Joins = Joins,
            Logged = entry => OnLog(process, entry),
            Archive = (opened, epochs) => world.Archives?.Of(this).Open(opened, epochs),
        };
        if (world.Plan.Victims.Contains(Id.Index))
            (stateMachine as Ledger)?.LimitMemory();
        string? failure;
        try
        {
            var signer = new KeyRing(Keys, Keys[0], () => Signing) { SignsShare = RequireNoObserver };
            Func<Replica, EffectFilter>? misbehave = Behaviour is null ? Observe : Misbehave;
            var genesis = world.Operator.Distributed;
            CutOffCheck.Watch(world, this, process, genesis.Handovers.Concat(store.Handovers));
            var node = await ReplicaNode.StartCheckedAsync(
                environment, _ => { }, Settings, genesis, signer, stateMachine, loggers: [], misbehave, wrap: null, default);
            if (process.IsDead)
                return;
            (Node, TypedMachine) = (node, stateMachine as TypedStateMachine);
            if (TypedMachine is { } typed)
                world.Launch(process, () => TickAsync(process, node, typed));
            if (world.Plan.IsWatched && !IsByzantine)
                world.Launch(process, new NodeWatcher(world, process, node).RunAsync);
            failure = (await node.WhenStopped).Failure;
            // Neither a failed disk nor a Byzantine behaviour excuses this one.
            if (failure?.Contains(SafetyGuard.Failure, StringComparison.Ordinal) == true)
                world.Fail(Checks.NeverStops, $"{Id}: {failure}");
        }
        catch (HotStuffException exception)
        {
            failure = exception.Message;
        }

        if (process.IsDead)
            return;
        world.Note($"{Id} has stopped{(failure is null ? "" : $": {failure}")}");
        if (failure is not null && !IsExcused(failure))
            world.Fail(Checks.NeverStops, $"{Id} stopped on a healthy disk: {failure}");
        Crash(RestartDelay, losesPower: false);
    }

    /// <summary>Does what the host of a typed service does beside its replica.</summary>
    private Task TickAsync(SimulatedProcess process, ReplicaNode node, TypedStateMachine typed)
    {
        var client = new TypedClient(new ReconnectingClient(world.OptionsOf(process)));
        var observer = new NodeObserver(node, process.Time);
        var loop = new TickLoop(
            client,
            now => IsValidator() && typed.Due.NeedsTick(now, node.Configuration.StateMachineVersion),
            async () => IsValidator() && await observer.ReportAsync() is { Protocol.HasAbandonedCommands: true },
            problem => world.Note($"{Id} cannot tick: {problem}"));
        return loop.RunAsync(CancellationToken.None);

        bool IsValidator() => node.Configuration.Committee.Contains(Id);
    }

    private void RequireNoObserver()
    {
        // While the node starts, its epoch is unknown here, so the latest proposed one stands in.
        if (Joins?.Configuration.FindObserver(Id) is not null && (Node?.Configuration ?? world.Operator.Current) is var epoch
            && !world.Operator.Epochs.Any(earlier => earlier.Epoch <= epoch.Epoch && earlier.Committee.Contains(Id)))
        {
            world.Fail(Checks.OnlyObserves, $"the observer {Id} signed a share of a certificate in epoch {epoch.Epoch.Number}");
        }
    }

    private EffectFilter Misbehave(Replica replica)
    {
        var behaviour = Behaviours.Create(Behaviour!, machine.Dice.Below(int.MaxValue));
        var self = ByzantineContext.Of(replica);
        return (happened, effects) => behaviour.Instead(self, happened, effects);
    }

    private bool IsExcused(string error, Exception? cause = null) =>
        Drive.HasFailed || IsByzantine || Expects?.Invoke(error) == true || _changedRules?.Explains($"{error} {cause}") == true;

    private void OnLog(SimulatedProcess process, LogEvent entry)
    {
        if (process.IsDead)
            return;
        var isError = entry.LogLevel() == LogLevel.ErrorLevel;
        if (isError || world.IsTraced)
            world.Note($"{Id} logs: {entry.Message}");
        if (isError && !IsExcused($"{entry.Message}", entry.Cause))
            world.Fail(Checks.NeverStops, $"{Id} logged an error on a healthy disk: {entry.Message}", entry.Cause);
    }
}
