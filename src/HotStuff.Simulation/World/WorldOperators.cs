namespace HotStuff.Simulation;

/// <summary>Submits planned epoch changes sequentially, retrying at other replicas.</summary>
internal sealed class WorldOperators
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(30);

    private readonly World _world;
    private readonly Queue<Fault.Reconfigure> _changes;
    private CommandBatch? _change;
    private int _asked;

    public WorldOperators(World world)
    {
        _world = world;
        _changes = new Queue<Fault.Reconfigure>(world.Plan.Faults.OfType<Fault.Reconfigure>());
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
            return;
        var replica = Cluster.Replicas[_asked++ % Cluster.Replicas.Count];
        if (replica.IsUp && replica.Epoch == latest)
            replica.Advance(new ReplicaEvent.CommandsArrived([change], IsForwarded: false));
        Cluster.Schedule(RetryDelay, Go);
    }

    private static CommandBatch Draft(SimulatedEpoch epoch, Fault.Reconfigure change)
    {
        var validators = epoch.Committee.Validators.Where(id => id.Index != change.Leaves).ToList();
        if (change.Joins is { } joins)
            validators.Add(new ReplicaId(joins));
        return ModelEpochs.Create(epoch.Committee, [.. validators.Order()], change.Protocol ?? epoch.Rules.Name, change.BlockCommands);
    }
}
