using HotStuff.Client;
using HotStuff.PrivateValues;

namespace HotStuff.NodeSimulation;

/// <summary>One of a member's hosts of private values: its machine, its two directories, and the supervisor that starts it.</summary>
internal sealed class SimulatedHost
{
    private readonly NodeWorld _world;
    private readonly ValueWorkload _workload;
    private readonly SimulatedNode? _node;
    private readonly Machine _machine;
    private int _outages;
    private int _changesLeft;

    /// <summary>Creates a host that is down. Without a node, it has no replica.</summary>
    public SimulatedHost(NodeWorld world, ValueWorkload workload, ListedOwner member, SimulatedNode? node)
    {
        (_world, _workload, _node, Member) = (world, workload, node, member);
        _machine = world.NewMachine($"the host of {member.Name}{(node is null ? "" : $" with {node.Id}")}");
        Disk = NewDisk();
        Backup = _machine.Dice.Chance(500) ? NewDisk() : null;
    }

    public ListedOwner Member { get; }

    public string Name => _machine.Name;

    public ReplicaId? Replica => _node?.Id;

    public bool IsHostile => Member.Name == "delta" && Faults.Has(ValueFault.SlowHolder | ValueFault.FalseBytes | ValueFault.Flood);

    public bool IsSlow => IsHostile && Faults.Has(ValueFault.SlowHolder);

    public ValueDisk Disk { get; }

    public ValueDisk? Backup { get; }

    public bool IsBackupAway { get; set; }

    public bool IsSwitchedOff { get; set; }

    /// <summary>Null while the host is down.</summary>
    public RunningHost? Running { get; private set; }

    private ValuePlan Faults => _world.Plan.Values!;

    public bool Has(Secret secret) => secret.IsOn(Disk, withDrafts: false);

    public bool HasTraceOf(Secret secret) => secret.IsOn(Disk, withDrafts: true) || (Backup is not null && secret.IsOn(Backup, true));

    public void Start()
    {
        if (Running is not null || _outages > 0)
            return;
        _world.Note($"{Name} starts");
        Disk.DeleteDrafts();
        Backup?.DeleteDrafts();
        var process = new SimulatedProcess(_machine);
        // A host with a replica may have any grant.
        var grant = _world.Operator.Grant(process, Member.Name, new GrantTerms(_node is null ? "service" : "client"));
        var client = new ReconnectingClient(_world.OptionsOf(process) with { Credentials = grant });
        var link = new ValueLink(_workload.Links, process)
        {
            BytesPerSecond = IsSlow ? 30_000 : long.MaxValue,
            AltersBytes = IsHostile && Faults.Has(ValueFault.FalseBytes),
            BreaksAfter = Member.Name == "alpha" && Faults.Has(ValueFault.BrokenLink) ? 100_000 : long.MaxValue,
        };
        IValueFiles files = Backup is null ? Disk : new MirroredFiles(Disk, Backup, _ => RequireBackup());
        var hosts = new MemberHosts(() => _node?.Id.Index, replica => client.Capabilities.FindNode(replica), IsSwitchedOff);
        var holder = new Holder(client, files, link, hosts) { Grants = new HostGrants(client, hasReplica: _node is not null) };
        var synchronizer = new Synchronizer(holder);
        var host = new ValueHost(holder, synchronizer)
        {
            Warn = problem => _world.Note($"{Name} warns: {problem}"),
            Counters = () => _node?.Node?.Counters,
        };
        var running = Running = new(process, holder, host, new(client), new(() => Task.FromResult(holder), TimeSpan.FromSeconds(5)));
        _world.Launch(process, async () =>
        {
            await synchronizer.ListenAsync(CancellationToken.None);
            _workload.Use(this, running);
            await host.RunAsync(CancellationToken.None);
        });
    }

    /// <summary>Kills the process, and returns the action that lets the supervisor start it again.</summary>
    public Action ShutDown()
    {
        _world.Note($"{Name} is killed");
        Running?.Process.Kill();
        (Running, _changesLeft) = (null, 0);
        _outages++;
        return () =>
        {
            _outages--;
            Start();
        };
    }

    /// <summary>Kills the process just before one of its next changes of a file.</summary>
    public void DieWhileWriting(int changes) => _changesLeft = changes;

    private ValueDisk NewDisk() => new(
        () => Running!.Process.Time.GetUtcNow(), (before, after) => _workload.Books.Changed(this, before, after))
    {
        Changing = () =>
        {
            if (_changesLeft > 0 && --_changesLeft == 0 && !_world.IsHealed)
            {
                _world.Count("hosts killed while writing");
                _world.Agenda.Schedule(TimeSpan.FromMilliseconds(400), ShutDown());
            }

            if (SimulatedProcess.Current.IsDead)
                throw new InvalidOperationException("The process is dead.");
        },
    };

    private void RequireBackup()
    {
        if (IsBackupAway)
            throw new DirectoryNotFoundException("the backup directory is missing");
    }
}

/// <summary>One start of a <see cref="SimulatedHost"/>.</summary>
internal sealed record RunningHost(
    SimulatedProcess Process, Holder Holder, ValueHost Host, Typed.TypedClient Chain, PrivateValueClient Values);
