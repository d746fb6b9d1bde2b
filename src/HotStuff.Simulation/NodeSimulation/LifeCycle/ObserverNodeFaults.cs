using HotStuff.Cluster;

namespace HotStuff.NodeSimulation;

/// <summary>
/// Adds observers in an epoch, makes some of them faulty for good, and later promotes or removes one. Observers are not among the f faulty
/// replicas, so all other checks must hold whatever they do.
/// </summary>
internal sealed class ObserverNodeFaults(NodeWorld world, PlannedFault fault, Dice dice)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    private readonly SimulatedProcess _process = world.NewProcess("operator of observers");
    private readonly List<SimulatedNode> _observers = [];

    // Set before the owners approve anything: a hostile member may submit a copy of their draft first, which also invites the observer.
    private SimulatedNode? _promoted;

    private EpochConfiguration Current => world.Operator.Current;

    public async Task AddAsync()
    {
        world.PeerTraffic.Rules.Add(RequireNoFetchFromObserver);
        // More than f observers could satisfy an f+1 rule on their own.
        var keys = Enumerable.Range(world.Nodes.Count, dice.Between(1, 3)).Select(i => world.Operator.NewKeys(new ReplicaId(i))).ToList();
        var draft = NextEpoch.DraftWithObservers(Current, keys.Select(Operator.Describe));
        foreach (var own in keys)
        {
            var node = world.AddNode(own, draft);
            _observers.Add(node);
            world.Count("observers added");
            if (dice.Chance(300))
                node.Start();
        }

        await world.Operator.ChangeAsync($"the observers {string.Join(", ", _observers.Select(node => node.Id))}", draft);
        foreach (var node in _observers)
        {
            node.Start();
            Afflict(node);
        }

        // Other events may come in between.
        world.Await("the observers to run", _process, async () =>
        {
            await _process.Delay(fault.Duration / 2);
            world.Operator.Enqueue("a promotion or removal of an observer", ChangeOneAsync);
        });
    }

    private void Afflict(SimulatedNode node)
    {
        var delay = dice.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1));
        switch (dice.Below(6))
        {
            case 0:
                world.Count("observers crashed");
                world.Agenda.Schedule(delay, () => node.Crash(fault.Duration, world.Plan.Durability == Storage.Durability.Fsync));
                break;
            case 1:
                world.Count("observers slow");
                world.Note($"the observer {node.Id} has a slow executor and disk");
                node.Machine.ExecutorDelay = node.Machine.DiskDelay = TimeSpan.FromMilliseconds(dice.Pick([50, 300]));
                world.Launch(_process, () => SpeedUpAtTheEndAsync(node));
                break;
            case 2:
                world.Count("observers frozen");
                world.Note($"the observer {node.Id} is about to freeze for good");
                node.IsByzantine = true;
                world.Agenda.Schedule(delay, () => node.Process?.PausedUntil = TimeSpan.FromDays(1));
                break;
            case 3 or 4:
                world.Count("observers hostile");
                HostileObserverNode.Start(world, node, dice.Fork());
                break;
        }
    }

    /// <summary>The final comparison waits for a slow observer too, which could take minutes for a long chain.</summary>
    private async Task SpeedUpAtTheEndAsync(SimulatedNode node)
    {
        while (!world.IsServed)
            await _process.Delay(Pause);
        SpeedUp(node);
    }

    private static void SpeedUp(SimulatedNode node) =>
        (node.Machine.ExecutorDelay, node.Machine.DiskDelay) = (TimeSpan.Zero, Machine.UsualDiskDelay);

    private async Task ChangeOneAsync()
    {
        var node = dice.Pick(_observers);
        if (!node.IsByzantine && dice.Chance(650))
        {
            world.Count("observers promoted");
            _promoted = node;
            SpeedUp(node);
            var promotion = NextEpoch.Draft(Current, [.. Current.Validators, Current.FindObserver(node.Id)!]);
            await world.Operator.ChangeAsync($"the observer {node.Id} is promoted", promotion);
        }
        else if (dice.Chance(600))
        {
            world.Count("observers removed");
            var removal = NextEpoch.DraftWithObservers(Current, Current.Observers.Where(observer => observer.Replica != node.Id));
            await world.Operator.ChangeAsync($"the observer {node.Id} is removed", removal);
        }
    }

    /// <summary>Whoever asks an observer for data would also count its answers among those of f+1 peers.</summary>
    private bool RequireNoFetchFromObserver(PeerMessageInFlight message)
    {
        if (message.Manifest is Manifests.BlockRequest or Manifests.RangeRequest or Manifests.SnapshotRequest
            && _observers.Find(node => node.Machine == message.To) is { } asked
            && asked != _promoted)
        {
            world.Fail(Checks.OnlyObserves, $"{message.From.Name} fetches from the observer {asked.Id}");
        }

        return false;
    }
}
