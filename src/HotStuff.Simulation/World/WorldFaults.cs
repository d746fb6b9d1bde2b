namespace HotStuff.Simulation;

/// <summary>Injects crashes, clock faults, Byzantine behaviours and broken links.</summary>
internal sealed class WorldFaults
{
    private readonly World _world;
    private readonly Dice _dice;
    private readonly bool[] _losesWrites;
    private readonly bool[] _isDead;
    private readonly TimeSpan[] _return;
    private readonly List<(SimulatedReplica One, SimulatedReplica Other)> _lost = [];
    private readonly List<HostileClient> _hostileClients = [];
    // Whether replicas notice a lost connection in this run. It is drawn from its own generator, so that the seeds of regression tests
    // still produce the same runs.
    private readonly bool _connectionsEnd;
    private bool _crashesNow;

    public WorldFaults(World world, Dice dice)
    {
        _world = world;
        _dice = dice;
        _losesWrites = new bool[world.Cluster.Replicas.Count];
        _isDead = new bool[world.Cluster.Replicas.Count];
        _return = new TimeSpan[world.Cluster.Replicas.Count];
        _connectionsEnd = new Dice(world.Plan.Seed ^ 0x10E7).Chance(500);
        world.Cluster.Crashed += OnCrashed;
    }

    private SimulatedCluster Cluster => _world.Cluster;

    public void Prepare()
    {
        foreach (var fault in _world.Plan.Faults)
        {
            switch (fault)
            {
                case Fault.Clock clock:
                    Cluster.Replicas[clock.Replica].Clock = clock.PerSecond;
                    break;
                case Fault.ClockSet set:
                    Cluster.Schedule(set.From, () => Cluster.Replicas[set.Replica].ClockSet += set.By);
                    break;
                case Fault.Byzantine byzantine:
                    var behaviour = Behaviours.Create(byzantine.Behaviour, (int)(byzantine.Chance >> 33));
                    (behaviour as Improviser)?.MaxDelay = WorldPlan.Pacemaker.BaseTimeout;
                    Cluster.Replicas[byzantine.Replica].Behaviour = behaviour;
                    break;
                case Fault.HostileClient client:
                    _hostileClients.Add(new HostileClient(_world, client));
                    break;
                case Fault.Crash crash:
                    Cluster.Schedule(crash.From, () => Begin(crash));
                    break;
                case Fault.Stall stall:
                    Cluster.Schedule(stall.From, () => Begin(stall));
                    break;
                case Fault.Blackout blackout:
                    Cluster.Schedule(blackout.From, () => Begin(blackout));
                    break;
                case Fault.Restore restore:
                    Cluster.Schedule(restore.From, () => Begin(restore));
                    break;
                case Fault.Partition { Proves: true } partition:
                    Cluster.Schedule(partition.From, () => Lose(partition));
                    Cluster.Schedule(partition.Until, () => Prove(partition));
                    break;
                default:
                    break;
            }

            if (fault.From < fault.Until)
                Cluster.Schedule(fault.From, () => _world.Tracer?.Note(fault.ToString()));
        }
    }

    /// <summary>Enforces permanent crashes at GST and restarts all other replicas.</summary>
    public void End()
    {
        foreach (var fault in _world.Plan.Faults)
        {
            if (fault is Fault.Crash { Stays: true } crash)
                CrashNow(crash.Replica);
        }

        for (var replica = 0; replica < _isDead.Length; replica++)
        {
            Cluster.Replicas[replica].StayUp();
            End(replica);
        }

        foreach (var (one, other) in _lost)
        {
            if (other.IsUp)
                one.Advance(new ReplicaEvent.PeerAuthenticated(other.Id));
        }
    }

    /// <summary>Stops the attackers that would keep the cluster busy indefinitely.</summary>
    public void RetireAttackers()
    {
        _hostileClients.ForEach(client => client.HasRetired = true);
        foreach (var improviser in Cluster.Replicas.Select(replica => replica.Behaviour).OfType<Improviser>())
            improviser.HasRetired = true;
    }

    private void Begin(Fault.Crash crash)
    {
        _losesWrites[crash.Replica] = crash.LosesWrites;
        _return[crash.Replica] = crash.Until - crash.From;
        _isDead[crash.Replica] |= crash.Stays;
        if (crash.Effects == 0)
            CrashNow(crash.Replica);
        else
            Cluster.Replicas[crash.Replica].CrashAfter(crash.Effects, crash.LosesWrites);
    }

    private void Begin(Fault.Stall stall)
    {
        var (replica, dice) = (Cluster.Replicas[stall.Replica], new Dice(stall.Chance));
        replica.Stall = (
            Flush: () => dice.Between(TimeSpan.Zero, stall.MaxDelay),
            // A few messages wait long enough for an epoch to end.
            Mailbox: () => dice.Between(TimeSpan.Zero, dice.Chance(50) ? _world.Plan.Gst / 2 : stall.MaxDelay / 4));
        Cluster.Schedule(stall.Until - stall.From, () => replica.Stall = null);
    }

    private void End(int replica)
    {
        if (_isDead[replica] || Cluster.Replicas[replica].IsUp)
            return;
        _world.Tracer?.Started(replica);
        Cluster.Replicas[replica].Start();
    }

    private void Begin(Fault.Blackout blackout)
    {
        var dice = new Dice(blackout.Chance);
        _world.Tracer?.Note(blackout.ToString());
        for (var replica = 0; replica < _isDead.Length; replica++)
        {
            _losesWrites[replica] = blackout.LosesWrites;
            _return[replica] = dice.Between(TimeSpan.Zero, blackout.Return);
            CrashNow(replica);
        }
    }

    private void Begin(Fault.Restore restore)
    {
        var forgetting = new Forgetting(_world, restore);
        Cluster.Schedule(restore.Until - restore.From, () =>
        {
            _return[restore.Replica] = _world.Plan.Delay * 2;
            CrashNow(restore.Replica);
            forgetting.Begin();
            _world.Counters.Restored++;
        });
    }

    private void CrashNow(int replica)
    {
        _crashesNow = true;
        Cluster.Replicas[replica].Crash();
        _crashesNow = false;
    }

    private void OnCrashed(SimulatedReplica replica)
    {
        _world.Counters.Crashes++;
        if (!_crashesNow)
            _world.Counters.CrashesBetweenEffects++;
        var anyUp = false;
        foreach (var other in Cluster.Replicas)
            anyUp |= other.IsUp;
        if (!anyUp)
            _world.Counters.AllDown++;
        var lost = _losesWrites[replica.Node] ? _dice.Between(Math.Min(1, replica.Disk.Unflushed), replica.Disk.Unflushed) : 0;
        replica.Disk.Lose(lost);
        _world.Counters.LostWrites += lost;
        _world.Tracer?.Crashed(replica.Node, lost);
        foreach (var other in Cluster.Replicas)
            Cluster.Schedule(TimeSpan.Zero, () => Lose(other, replica));
        Cluster.Schedule(_return[replica.Node], () => End(replica.Node));
    }

    /// <summary>Reports a connection lost to a crash or partition.</summary>
    private void Lose(SimulatedReplica one, SimulatedReplica other, bool isDead = true)
    {
        if (!_connectionsEnd || one == other || (isDead && other.IsUp))
            return;
        if (!_lost.Contains((one, other)))
            _lost.Add((one, other));
        one.Advance(new ReplicaEvent.PeerLost(other.Id));
    }

    private void Lose(Fault.Partition partition)
    {
        foreach (var one in Cluster.Replicas)
        {
            foreach (var other in Cluster.Replicas)
            {
                if (partition.IsOnSide(one.Node) != partition.IsOnSide(other.Node))
                    Lose(one, other, isDead: false);
            }
        }
    }

    private void Prove(Fault.Partition partition)
    {
        foreach (var one in Cluster.Replicas)
        {
            foreach (var other in Cluster.Replicas)
            {
                if (partition.IsOnSide(one.Node) != partition.IsOnSide(other.Node) && other.IsUp)
                    one.Advance(new ReplicaEvent.PeerAuthenticated(other.Id));
            }
        }
    }
}
