using System.Collections.Immutable;

namespace HotStuff.Simulation;

/// <summary>Rolls back a replica's disk. These guarantees hold alongside up to f Byzantine replicas.</summary>
/// <remarks>
/// <list type="bullet">
/// <item>Until it trusts its record, the replica neither votes nor proposes.</item>
/// <item>Once it knows the view up to which it must not vote, it is honest again.</item>
/// <item>If its lost signatures remain unknown after all running honest replicas respond, or after
/// <see cref="PacemakerSettings.RecoveryTimeout"/>, it permanently counts as faulty. If f others are faulty, the run ends without
/// guarantees.</item>
/// </list>
/// A replica that trusts its record earlier could vote twice, and stays fully checked.
/// </remarks>
internal sealed class Forgetting
{
    private readonly World _world;
    private readonly Fault.Restore _fault;
    private readonly SimulatedReplica _replica;
    private readonly Queue<SimulatedDisk> _copies = [];
    private readonly HashSet<int> _answered = [];
    private TimeSpan _started;
    private bool _begun;

    public Forgetting(World world, Fault.Restore fault)
    {
        _world = world;
        _fault = fault;
        _replica = world.Cluster.Replicas[fault.Replica];
        _copies.Enqueue(fault.Empty ? new SimulatedDisk(world.Cluster.Keys.Committee.Chain) : _replica.Disk.Copy());
        world.Cluster.Doing += Watch;
        world.Cluster.Observe += Foresee;
        world.Cluster.Arrived += Count;
    }

    /// <summary>Installs the old disk in the stopped replica.</summary>
    public void Begin()
    {
        _begun = true;
        _replica.Replace(_copies.Peek());
        _world.Invariants.Forgets(_replica);
    }

    private void Watch(SimulatedReplica replica, Effect effect)
    {
        if (replica != _replica)
            return;
        if (!_begun)
        {
            if (effect is Effect.Persist && _fault is { Empty: false, Records: > 0 })
                Keep(replica.Disk.Copy());
            return;
        }

        if (effect is Effect.EnteredView { Reason: EntryReason.Start })
        {
            _answered.Clear();
            _started = _world.Cluster.Now;
        }
        else if (TrustsOldRecord(effect))
        {
            _world.Invariants.Excuse(replica);
            _world.IsOver |= _world.Plan.IsBeyondBound;
        }
    }

    /// <summary>
    /// Stops the replay through the Dafny model as soon as the replica decides to trust its old record. Waiting for that effect to run
    /// would be too late, since one fsync can write the next vote together with earlier records.
    /// </summary>
    private void Foresee(SimulatedReplica replica, ReplicaEvent happened, ImmutableArray<Effect> effects)
    {
        if (_begun && replica == _replica && happened is not ReplicaEvent.Started && effects.Any(TrustsOldRecord))
            _world.Invariants.LeaveModel();
    }

    private bool TrustsOldRecord(Effect effect) => effect is Effect.TrustRecord { IsLatest: true }
        && _replica.Replica.Record.Floor == View.Genesis && (HaveAllAnswered() || IsLate());

    /// <summary>
    /// Keeps a copy of the disk from before each write, as many as the fault loses records. The oldest copy thus lacks that number of
    /// records.
    /// </summary>
    private void Keep(SimulatedDisk copy)
    {
        _copies.Enqueue(copy);
        if (_copies.Count > _fault.Records)
            _copies.Dequeue();
    }

    private void Count(Envelope envelope, TimeSpan sent)
    {
        if (envelope.ToNode == _replica.Node && envelope.Message is Recollection && sent >= _started)
            _answered.Add(envelope.FromNode);
    }

    private bool HaveAllAnswered() => _world.Cluster.Replicas.All(
        other => other == _replica || other is not { IsUp: true, Behaviour: null } || !_replica.Epoch.Committee.Contains(other.Id)
            || _answered.Contains(other.Node));

    private bool IsLate() => _world.Cluster.Now - _started >= _replica.Lasting(WorldPlan.Pacemaker.RecoveryTimeout);
}
