using HotStuff.Client.Sessions;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests.Worlds;

/// <summary>Runs a client on the thread and the network of its simulation.</summary>
internal sealed class SimulatedRuntime(ClientWorld world) : ClientRuntime
{
    public override Task<Stream> ConnectAsync(ReplicaDialer dialer, Validator validator, CancellationToken cancellation) =>
        Task.FromResult(world.Gateways[validator.Replica.Index].Accept());

    public override Task Run(Func<Task> work) => world.Start(work);

    public override void Queue(IThreadPoolWorkItem work) => world.Time.Schedule(TimeSpan.Zero, work.Execute);

    public override int RandomBelow(int bound) => world.Dice.Below(bound);

    public override async Task Relay(Task task) => await task;

    public override async Task<T> Relay<T>(Task<T> task) => await task;

    public override Task CancelAsync(CancellationTokenSource source)
    {
        world.Time.Schedule(TimeSpan.Zero, source.Cancel);
        return world.Time.Start(() => Task.CompletedTask);
    }
}
