using System.Collections.Frozen;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Simulation;
using HotStuff.Storage;

namespace HotStuff.NodeSimulation;

/// <summary>Injects one planned fault. Each kind is a method, which begins the fault and schedules its end.</summary>
internal sealed class NodeFaults(NodeWorld world, PlannedFault fault)
{
    public const string Disaster = "disaster";
    public const string Salvage = "salvage";
    public const string LifeCycle = "lifecycle";
    public const string Member = "member";
    public const string Clock = "clock";
    public const string Absence = "absence";

    private static readonly (string Name, Timing Timing, Action<NodeFaults> Inject)[] Kinds =
    [
        // Messages between replicas are lost, repeated or delayed, or those of one kind are lost.
        ("loss", Timing.Repeated, one => one.Lose()),
        ("duplication", Timing.Once, one => one.Duplicate()),
        ("reordering", Timing.Once, one => one.Reorder()),
        ("filter", Timing.Repeated, one => one.Filter()),
        // Links are cut, also in one direction only, or connections break.
        ("partition", Timing.Repeated, one => one.Partition()),
        ("resets", Timing.Repeated, one => one.ResetConnections()),
        // One replica dies, all lose their power, or one stops cleanly. A restart may try a build with a changed rule, which must stop.
        ("crash", Timing.Repeated, one => one.Crash()),
        ("blackout", Timing.Once, one => one.Blackout()),
        ("restart", Timing.Repeated, one => one.Restart()),
        (Absence, Timing.Once, one => one.StayAway()),
        // A process is frozen or paused by its operator, or its disk or executor is slow.
        ("pause", Timing.Repeated, one => one.Pause()),
        ("stall", Timing.Repeated, one => one.Stall()),
        // Writes fail, archives and snapshots are damaged, or a disk is replaced by a backup or an empty one.
        ("disk", Timing.Repeated, one => one.FailDisk()),
        ("corruption", Timing.Repeated, one => one.Corrupt()),
        ("restore", Timing.Once, one => one.Restore()),
        // Clocks differ by seconds and drift, or jump by hours.
        (Clock, Timing.Repeated, one => one.SetClock()),
        ("jump", Timing.Once, one => one.JumpClocks()),
        // A replica misbehaves in consensus, delays its proposals, lies to clients and to peers that fetch, or claims another's address.
        ("byzantine", Timing.Always, one => one.Misbehave()),
        ("slow", Timing.Once, one => one.LeadSlowly()),
        ("liars", Timing.Always, one => one.Lie()),
        ("moves", Timing.Once, one => one.ClaimAddress()),
        // A hostile client floods, signs conflicting batches, sends garbage or never reads. An honest client freezes.
        ("clients", Timing.Once, one => one.Attack()),
        ("readers", Timing.Repeated, one => one.StallReader()),
        // An epoch changes the configuration, or activates new rules, perhaps first without a quorum.
        ("reconfigure", Timing.Repeated, one => one.Reconfigure()),
        ("upgrade", Timing.Once, one => one.Events.Enqueue(LifeEvent.Upgrade)),
        // All machines lose their unsynced writes, and the members restore the chain from their data directories.
        (Salvage, Timing.Once, one => one.Events.EnqueueWithWork([LifeEvent.Salvage])),
        // A backup seeds a replica. Or all disks are lost, and the members restore from any copies, perhaps twice or to an earlier height.
        ("backup", Timing.Once, one => one.BackUp()),
        (Disaster, Timing.Once, one => one.Events.EnqueueWithWork([LifeEvent.Disaster])),
        // Observers join, are promoted or removed, crash or are hostile.
        ("observers", Timing.Once, one => one.Events.Enqueue(LifeEvent.Observers)),
        // A liar confirms the outdated answers of an honest replica that hears nothing from its peers.
        ("stale", Timing.Always, one => one.ConfirmStale()),
        // Several events, such as key rotations and restores, happen in any order.
        (LifeCycle, Timing.Once, one => one.RunLifeCycle()),
        // A hostile member uses its old disks, its retired keys, the approvals of a cancelled restore and harmful drafts.
        (Member, Timing.Always, one => one.TurnHostile()),
    ];

    private static readonly FrozenSet<string> SyncResponses =
        FrozenSet.Create(StringComparer.Ordinal, Manifests.BlockResponse, Manifests.RangeResponse, Manifests.SnapshotResponse);

    private readonly Dice _dice = new(fault.Seed);

    private enum Timing
    {
        Once,
        Repeated,
        Always,
    }

    public static IReadOnlyList<string> Names { get; } = [.. Kinds.Select(kind => kind.Name)];

    private SimulatedNode Victim => field ??= world.Nodes[_dice.Pick(world.Plan.Victims)];

    private IEnumerable<SimulatedNode> Victims => world.Plan.Victims.Select(index => world.Nodes[index]);

    private LifeCycle Events => new(world, fault, _dice);

    private bool ToleratesVictim => world.Plan.Victims.Length > 0;

    // Without signed commands a Byzantine replica can forge them, and nothing is promised to clients.
    private bool ToleratesByzantine => ToleratesVictim && world.Plan.Limits.SignedCommands;

    private bool SurvivesPowerLoss => world.Plan.Durability == Durability.Fsync;

    public static bool MayRepeat(string kind) => Array.Find(Kinds, known => known.Name == kind).Timing == Timing.Repeated;

    public static void Prepare(NodeWorld world)
    {
        foreach (var fault in world.Plan.Faults)
        {
            var (_, timing, inject) = Array.Find(Kinds, known => known.Name == fault.Kind);
            if (timing == Timing.Always)
                inject(new NodeFaults(world, fault));
            else
                world.Agenda.Schedule(fault.From, () => inject(new NodeFaults(world, fault)));
        }
    }

    private SimulatedNode AnyNode() => _dice.Pick(world.Nodes);

    private void Begin(string what, Action end)
    {
        world.Note($"for {fault.Duration.TotalMilliseconds:0} ms: {what}");
        world.Agenda.Schedule(fault.Duration, end);
    }

    private void Apply(string what, PeerTraffic.Rule rule)
    {
        world.PeerTraffic.Rules.Add(rule);
        Begin(what, () => world.PeerTraffic.Rules.Remove(rule));
    }

    private void Lose()
    {
        var perMille = _dice.Pick([20, 100, 400]);
        Apply($"{perMille} of 1000 messages are lost", _ => _dice.Chance(perMille));
    }

    private void Duplicate() => Apply("messages arrive twice", message =>
    {
        if (_dice.Chance(300))
            message.SendAfter(_dice.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)));
        return false;
    });

    private void Reorder()
    {
        var longest = TimeSpan.FromMilliseconds(_dice.Pick([5, 50, 600]));
        world.Network.Jitter = longest;
        world.Agenda.Schedule(fault.Duration, () => world.Network.Jitter = TimeSpan.Zero);
        Apply($"messages take up to {longest.TotalMilliseconds} ms longer, and overtake each other", message =>
        {
            message.SendAfter(_dice.Chance(300) ? _dice.Between(TimeSpan.Zero, longest) : TimeSpan.Zero);
            return true;
        });
    }

    private void Filter()
    {
        var manifest = _dice.Pick([.. Manifests.WithAnnounced, Manifests.Proposal, Manifests.Vote, Manifests.Spread, Manifests.Spread]);
        var (machine, isSender) = (AnyNode().Machine, _dice.Chance(500));
        Apply(
            $"messages {manifest} {(isSender ? "from" : "to")} {machine.Name} are lost",
            message => message.Manifest == manifest && (isSender ? message.From : message.To) == machine);
    }

    private void Partition()
    {
        var count = world.Nodes.Count;
        var side = _dice.Some(_dice.Between(1, Math.Max(1, count / 2)), count).Select(index => world.Nodes[index].Machine).ToList();
        var (isOneWay, cutsClients) = (_dice.Chance(250), _dice.Chance(500));
        var replicas = world.Nodes.Select(node => node.Machine).ToList();
        Func<Machine, Machine, bool> cuts = (from, to) => side.Contains(from) != side.Contains(to)
            && (!isOneWay || side.Contains(from))
            && (cutsClients || (replicas.Contains(from) && replicas.Contains(to)));
        world.Network.Cuts.Add(cuts);
        Begin(
            $"{string.Join(", ", side.Select(machine => machine.Name))} cannot reach the others{(cutsClients ? ", nor the clients" : "")}",
            () => world.Network.Cuts.Remove(cuts));
    }

    private void ResetConnections()
    {
        world.Note("connections break");
        var perMille = _dice.Pick([100, 500, 1000]);
        foreach (var stream in world.Network.Streams.Where(_ => _dice.Chance(perMille)).ToList())
            stream.Reset();
    }

    /// <summary>The replica dies just before one of its next writes, or soon anyway.</summary>
    private void Crash()
    {
        var (node, losesPower, end) = (AnyNode(), SurvivesPowerLoss && _dice.Chance(600), world.Agenda.Now + fault.Duration);
        var hasCrashed = false;
        node.Drive.Before(_dice.Below(12), CrashNow);
        world.Agenda.Schedule(fault.Duration / 3, CrashNow);

        void CrashNow()
        {
            if (!hasCrashed)
                node.Crash(end - world.Agenda.Now, losesPower);
            hasCrashed = true;
        }
    }

    private void Blackout()
    {
        foreach (var node in world.Nodes)
            node.Crash(_dice.Between(TimeSpan.Zero, fault.Duration), SurvivesPowerLoss);
    }

    private void Restart()
    {
        var node = AnyNode();
        world.Note($"the operator restarts {node.Id}");
        // A victim's disk may lack checksums, and its state may be wrong.
        if (node.TypedMachine is Ledger && !Victims.Contains(node) && _dice.Chance(700))
            ChangedRules.Restart(world, node, kills: _dice.Chance(500));
        else
            node.Restart();
    }

    /// <summary>A replica is down while the chain grows by hundreds of blocks.</summary>
    private void StayAway()
    {
        if (!ToleratesVictim)
            return;
        var comeBack = Victim.ShutDown(losesPower: false);
        var (process, end) = (world.NewProcess("busy client"), world.Chain.Height.Number + 340);
        var client = new ReconnectingClient(world.OptionsOf(process));
        world.Note($"{Victim.Id} is down until height {end}");
        // Other faults may leave too few replicas for a quorum, so the absence also ends with time.
        var latest = world.Plan.Healed + TimeSpan.FromSeconds(30);
        world.Await($"{Victim.Id} to return", process, async () =>
        {
            while (world.Chain.Height.Number < end && world.Agenda.Now < latest)
            {
                world.Launch(process, () => Workload.TryAsync(() => client.SubmitAsync(world.Workload.Garbage([], process)).AsTask()));
                await process.Delay(world.Plan.Latency * 4 + TimeSpan.FromMilliseconds(20));
            }

            comeBack();
        });
    }

    private void Pause()
    {
        var node = AnyNode();
        if (_dice.Chance(300) && node.Node is { } running)
        {
            running.Pause();
            Begin($"the operator pauses {node.Id}", running.Resume);
        }
        else
        {
            node.Process?.PausedUntil = world.Agenda.Now + fault.Duration;
            Begin($"the process of {node.Id} is frozen", () => { });
        }
    }

    private void Stall()
    {
        var (node, delay) = (AnyNode(), TimeSpan.FromMilliseconds(_dice.Pick([20, 100, 800])));
        var (machine, drive) = (node.Machine, node.Drive);
        if (_dice.Chance(400))
        {
            machine.ExecutorDelay = delay;
            Begin($"the executor of {node.Id} takes up to {delay.TotalMilliseconds} ms", () => machine.ExecutorDelay = TimeSpan.Zero);
            return;
        }

        machine.DiskDelay = delay;
        drive.Backlog = _dice.Pick([0, 0.5, 0.9]);
        Begin($"the disk of {node.Id} takes up to {delay.TotalMilliseconds} ms", () =>
        {
            machine.DiskDelay = Machine.UsualDiskDelay;
            drive.Backlog = 0;
        });
    }

    private void FailDisk()
    {
        var node = AnyNode();
        var drive = node.Drive;
        if (world.Archives is { } archives && _dice.Chance(700))
        {
            archives.Of(node).Inject(_dice.Pick(Enum.GetValues<ArchiveFault>()), fault.Duration);
            return;
        }

        if (_dice.Chance(500))
        {
            drive.IsFull = true;
            Begin($"the disk of {node.Id} is full", () => drive.IsFull = false);
            return;
        }

        drive.Before(_dice.Below(20), () => throw drive.Fail("input/output error"));
        Begin($"one write of {node.Id} fails", drive.Disarm);
    }

    private void Corrupt()
    {
        if (!ToleratesVictim)
            return;
        var drive = Victim.Drive;
        var databases = drive.State.Names.Where(_ => _dice.Chance(700)).ToList();
        var snapshots = drive.Snapshots.All.Where(_ => _dice.Chance(700)).ToList();
        drive.DamagedDatabases.UnionWith(databases);
        drive.DamagedSnapshots.UnionWith(snapshots.Select(snapshot => snapshot.Manifest.Digest));
        world.Note($"{snapshots.Count} snapshots and these databases of {Victim.Id} are damaged: {string.Join(", ", databases)}");
        if (_dice.Chance(600))
            Victim.Crash(fault.Duration, losesPower: false);
    }

    private void Restore()
    {
        if (!ToleratesVictim)
            return;
        var (isEmpty, history) = (_dice.Chance(500), world.Chain.History);
        var backup = isEmpty ? new Drive(world.Genesis.ChainId) : Victim.Drive.BackUp();
        world.Agenda.Schedule(fault.Duration * 0.8, () =>
        {
            // An honest owner does not bring back a disk from before a disaster.
            if (!world.Chain.IsIn(history))
                return;
            Victim.Crash(fault.Duration * 0.2, losesPower: false);
            world.Note($"{Victim.Id} gets {(isEmpty ? "an empty disk" : "its backup")}");
            Victim.Drive = backup;
        });
    }

    /// <summary>Only f replicas may lose their disks, and the fault <c>restore</c> has the same victims.</summary>
    private void BackUp() => new BackupOperator(world).Seed(ToleratesVictim ? Victim : null, after: fault.Duration / 2);

    /// <summary>The offsets stay within the chain's tolerance. With this kind of fault, the clocks also run at different rates.</summary>
    private void SetClock()
    {
        var (node, offset) = (AnyNode(), TimeSpan.FromMilliseconds(_dice.Between(-4000, 4000)));
        node.Machine.ClockOffset = offset;
        world.Note($"the clock of {node.Id} is set by {offset.TotalMilliseconds} ms");
    }

    /// <summary>Hours pass in an instant, as for suspended machines, or only one replica's or client's clock jumps.</summary>
    private void JumpClocks()
    {
        var offset = TimeSpan.FromMinutes(_dice.Pick([3, 120, 1200]));
        if (_dice.Chance(350))
        {
            world.Note($"all clocks jump by {offset.TotalMinutes} minutes");
            world.Network.Jump += offset;
            return;
        }

        var machines = world.Workload.Processes.Select(process => process.Machine).Concat(Victims.Select(node => node.Machine)).ToList();
        var machine = _dice.Pick(machines);
        machine.ClockOffset = _dice.Chance(500) ? offset : -offset;
        Begin($"the clock of {machine.Name} is set by {machine.ClockOffset.TotalMinutes} minutes", () => machine.ClockOffset = default);
    }

    private void Misbehave()
    {
        foreach (var node in Victims.Where(_ => ToleratesByzantine))
        {
            node.IsByzantine = true;
            node.Behaviour = _dice.Pick(Behaviours.WithoutDelays);
            world.Note($"{node.Id} is Byzantine: {node.Behaviour}");
        }
    }

    /// <summary>From now on, a leader sends each proposal late: to all peers within the timeout, or much later to one.</summary>
    private void LeadSlowly()
    {
        if (!ToleratesByzantine)
            return;
        var delay = Victim.Settings.Pacemaker.BaseTimeout * (_dice.Between(2, 9) / 10.0);
        Victim.IsByzantine = true;
        world.Pace.HasLateLeader = true;
        var target = _dice.Chance(500) ? _dice.Pick<SimulatedNode>([.. world.Nodes.Where(node => node != Victim)]).Machine : null;
        delay *= target is null ? 1 : 2;
        world.Note($"{Victim.Id} delays its proposals{(target is null ? "" : $" for {target.Name}")} by {delay.TotalMilliseconds} ms");
        world.PeerTraffic.Rules.Add(message =>
        {
            var isDelayed = message.From == Victim.Machine && message.Manifest == Manifests.Proposal
                && (target is null || message.To == target);
            if (isDelayed)
                message.SendAfter(delay);
            return isDelayed;
        });
    }

    private void Lie()
    {
        foreach (var node in Victims.Where(_ => ToleratesByzantine))
            Lie(node);
    }

    private void Lie(SimulatedNode liar)
    {
        liar.IsByzantine = true;
        world.Note($"{liar.Id} lies to clients, and to peers that catch up");
        world.Network.Connected += (near, far, port) =>
        {
            if (far.Owner.Machine == liar.Machine && port == Operator.AddressOf(0).Ports.Client)
                ClientLiar.Intercept(near, far, liar.Keys[0], world.Genesis.ChainId, _dice.Fork());
        };
        world.PeerTraffic.Rules.Add(message =>
        {
            // The payload is at the end of the frame, apart from a short trailer.
            if (message.From == liar.Machine && SyncResponses.Contains(message.Manifest) && message.PayloadBytes > 200 && _dice.Chance(500))
                message.Frame[^_dice.Between(40, message.PayloadBytes - 100)] ^= 1;
            return false;
        });
    }

    /// <summary>An honest replica hears nothing from its peers, and a liar confirms its outdated answers to clients.</summary>
    private void ConfirmStale()
    {
        if (!ToleratesByzantine)
            return;
        var behind = _dice.Pick(world.Nodes.Except(Victims).ToList());
        var liars = new Dictionary<Machine, ClientLiar>();
        Victim.IsByzantine = true;
        world.Note($"{behind.Id} will fall behind, and {Victim.Id} repeats its answers");
        world.PeerTraffic.Rules.Add(message => message.To == behind.Machine && world.Agenda.Now > fault.From / 2 && !world.IsHealed);
        world.Network.Connected += (near, far, port) =>
        {
            if (port != Operator.AddressOf(0).Ports.Client)
                return;
            var client = near.Owner.Machine;
            if (far.Owner.Machine == Victim.Machine)
            {
                liars[client] = ClientLiar.Intercept(near, far, Victim.Keys[0], world.Genesis.ChainId, _dice.Fork());
                liars[client].OnlyEchoes = true;
            }
            else if (far.Owner.Machine == behind.Machine)
            {
                far.Tap = new FrameTap(isLittleEndian: false, frame =>
                {
                    far.Send(frame);
                    liars.GetValueOrDefault(client)?.Echo(frame);
                }).Write;
            }
        };
    }

    /// <summary>A Byzantine member announces that it has moved to the address of another one.</summary>
    private void ClaimAddress()
    {
        var other = world.Nodes[_dice.Below(world.Plan.Replicas)];
        if (!ToleratesByzantine || other == Victim)
            return;
        Victim.IsByzantine = true;
        world.Note($"{Victim.Id} claims the address of {other.Id}");
        var process = world.NewProcess("mover");
        var address = other.Address;
        var notice = AddressNotice.Create(Victim.Keys[0], world.Genesis.ChainId, address, process.Time.GetUtcNow());
        world.Launch(process, () => HotStuffClient.ExchangeAddressesAsync(world.OptionsOf(process), [notice], TimeSpan.FromSeconds(2)));
    }

    private void Attack()
    {
        if (world.Plan.Limits.SignedCommands)
            HostileClient.Start(world, _dice);
    }

    private void StallReader()
    {
        if (world.Workload.Processes.Count == 0)
            return;
        var client = _dice.Pick(world.Workload.Processes);
        client.PausedUntil = world.Agenda.Now + fault.Duration;
        Begin($"{client.Machine.Name} is frozen, and reads nothing", () => { });
    }

    private void Reconfigure() => Events.Enqueue(
        _dice.Pick([LifeEvent.Protocol, LifeEvent.Limits, LifeEvent.KeyRotation, LifeEvent.Admission, LifeEvent.Replacement]));

    private void RunLifeCycle() => Events.EnqueueWithWork(world.Plan.Events);

    private void TurnHostile()
    {
        if (!ToleratesByzantine)
            return;
        world.Member = new HostileMember(world, Victim, _dice);
        world.Member.Start(draftsAfter: fault.From);
    }
}
