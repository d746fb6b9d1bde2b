using HotStuff.Cluster;

namespace HotStuff.NodeSimulation;

/// <summary>The hostile owner of one of the f faulty replicas. It continues after it has been replaced.</summary>
internal sealed class HostileMember(NodeWorld world, SimulatedNode node, Dice dice)
{
    private readonly Hoard _hoard = new(world, node, dice.Fork());
    private readonly SimulatedProcess _process = world.NewProcess($"owner of {node.Id}");

    public SimulatedNode Node => node;

    public HostileDrafts Drafts => field ??= new HostileDrafts(world, node, _process);

    public Takeover Takeover => field ??= new Takeover(world, _process);

    public HostileCopies Copies { get; } = new(world, node);

    public bool StartsWithOldDisk => Uses(Tactics.OldDisk);

    public void KeepDisk() => _hoard.KeepDisk();

    public void KeepOffering(UnusedRestore restore) => Repeat(restore.Offer);

    public void Start(TimeSpan draftsAfter)
    {
        world.Note($"the owner of {node.Id} is hostile: {world.Plan.Tactics}");
        node.IsByzantine = true;
        if (Uses(Tactics.OldCheckpoints))
        {
            world.PeerTraffic.Rules.Add(_hoard.AnswerFromOldDisk);
            Repeat(_ => _hoard.PlantCheckpoint());
        }

        if (Uses(Tactics.OldMessages))
        {
            world.PeerTraffic.Rules.Add(_hoard.KeepMessage);
            Repeat(_hoard.RepeatMessages);
        }

        if (Uses(Tactics.OldBatches))
            Repeat(_hoard.ForwardBatches);
        if (Uses(Tactics.Connections))
            world.Await("the idle connections", _process, new HeldConnections(world, node, _process).RunAsync);
        // A user's service may need the limits that it has.
        if (Uses(Tactics.ExtremeDrafts) && world.Workload is not UserWorkload)
            world.Agenda.Schedule(draftsAfter, () => world.Operator.Enqueue("an epoch with extreme limits", Drafts.ProposeLimitsAsync));
        world.Launch(_process, Drafts.ActAloneAsync);
    }

    private bool Uses(Tactics tactic) => world.Plan.Tactics.HasFlag(tactic);

    private void Repeat(Action<PeersSnapshot> act) => world.Launch(_process, async () =>
    {
        for (; !world.IsServed; await _process.Delay(TimeSpan.FromMilliseconds(dice.Between(100, 900))))
            node.WithPeers(act);
    });
}
