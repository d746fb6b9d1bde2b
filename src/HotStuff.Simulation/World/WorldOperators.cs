namespace HotStuff.Simulation;

/// <summary>Submits planned epoch changes and salvages sequentially, retrying at other replicas.</summary>
internal sealed class WorldOperators
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(30);

    private readonly World _world;
    private readonly Queue<Fault> _changes;
    private CommandBatch? _change;
    private int _asked;

    public WorldOperators(World world)
    {
        _world = world;
        _changes = new Queue<Fault>(world.Plan.Faults.Where(fault => fault is Fault.Reconfigure or Fault.Salvage));
    }

    public bool AreDone => _changes.Count == 0 && _change is null;

    private SimulatedCluster Cluster => _world.Cluster;

    public void Prepare()
    {
        if (_changes.Count > 0)
            Cluster.Schedule(_changes.Peek().From, Go);
    }

    private void Go()
    {
        var latest = Cluster.Latest;
        if (_change is { } done && EpochChange.NextOf(done) <= latest.Committee.Epoch)
        {
            _change = null;
            _world.Liveness.HasChanged = true;
        }

        if (_change is null && _changes.TryPeek(out var next))
        {
            if (next.From > Cluster.Now)
            {
                Cluster.Schedule(next.From - Cluster.Now, Go);
                return;
            }

            _changes.Dequeue();
            _change = Draft(latest, next);
            _asked = (int)(next.Chance % (ulong)Cluster.Replicas.Count);
            _world.Tracer?.Note(next.ToString());
        }

        if (_change is not { } change)
        {
            // No change is left, or a salvage found no certified block.
            _world.Liveness.HasChanged = true;
            if (_changes.Count > 0)
                Cluster.Schedule(RetryDelay, Go);
            return;
        }

        var replica = Cluster.Replicas[_asked++ % Cluster.Replicas.Count];
        if (replica.IsUp && replica.Epoch == latest)
            replica.Advance(new ReplicaEvent.CommandsArrived([change], IsForwarded: false));
        Cluster.Schedule(RetryDelay, Go);
    }

    private CommandBatch? Draft(SimulatedEpoch epoch, Fault next)
    {
        if (next is not Fault.Reconfigure change)
            return DraftSalvage(epoch);
        var validators = epoch.Committee.Validators.Where(id => id.Index != change.Leaves).ToList();
        if (change.Joins is { } joins)
            validators.Add(new ReplicaId(joins));
        return ModelEpochs.Create(epoch.Committee, [.. validators.Order()], change.Protocol ?? epoch.Rules.Name, change.BlockCommands);
    }

    private CommandBatch? DraftSalvage(SimulatedEpoch epoch)
    {
        var highest = Cluster.Replicas.Where(replica => replica.IsUp && replica.Epoch == epoch && replica.Behaviour is null)
            .Select(replica => replica.Replica.HighestCertified).MaxBy(certificate => certificate?.Step);
        return highest is null ? null : ModelEpochs.Create(
            epoch.Committee,
            [.. epoch.Committee.Validators],
            epoch.Rules.Name,
            new Salvage(Salvage.FirstView.Plus(Cluster.Now.Ticks / TimeSpan.TicksPerMicrosecond), highest));
    }
}
