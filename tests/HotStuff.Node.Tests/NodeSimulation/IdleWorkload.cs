namespace HotStuff.NodeSimulation.Tests;

/// <summary>A key-value store without clients, for tests whose script sends all requests.</summary>
internal sealed class IdleWorkload(NodeWorld world) : Workload(world)
{
    public override IStateMachine CreateMachine(int version) => new KeyValueStore();

    public override void Start()
    {
    }

    public override Task FinishAsync(SimulatedProcess judge) => Task.CompletedTask;

    protected override Task RequestAsync(SimulatedClient client) => Task.CompletedTask;
}
