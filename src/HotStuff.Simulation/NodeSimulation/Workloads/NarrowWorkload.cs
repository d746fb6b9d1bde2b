using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>Each member's host writes large values as fast as it can, over the uplink that it shares with its replica.</summary>
internal sealed class NarrowWorkload(NodeWorld world, NarrowPlan plan) : Workload(world)
{
    private const int Keys = 32;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private long _answeredBytes;

    public override IStateMachine CreateMachine(int version) => new KeyValueStore();

    public override void Start()
    {
        World.Note($"{plan}, blocks of up to {World.Plan.Limits.MaxBlockBytes} bytes");
        foreach (var node in World.Nodes)
        {
            var host = new SimulatedProcess(node.Machine);
            var client = new SimulatedClient(World, host, World.OptionsOf(host), patience: default);
            World.Await($"the host of {node.Id} to be served", host, () => LoadAsync(client));
        }

        var watcher = World.NewProcess("watcher");
        World.Launch(watcher, () => CheckPausesAsync(watcher));
        if (plan.Absent is { } absent)
        {
            World.Agenda.Schedule(
                TimeSpan.FromSeconds(1), () => World.Nodes[absent].Crash(World.Plan.Healed / 3, losesPower: false));
        }
    }

    public override Task FinishAsync(SimulatedProcess judge) => Task.CompletedTask;

    /// <summary>A command needs up to n transfers: one to its gateway, and one to each other replica. Twice that is allowed.</summary>
    public override void Verify()
    {
        var committed = Enumerable.Range(1, (int)World.Chain.Height.Number)
            .SelectMany(height => World.Chain.Find(new Height(height))!.Batches)
            .DistinctBy(batch => batch.Key)
            .Sum(batch => (long)batch.Encoded.Length);
        var (sent, factor) = (World.Nodes.Sum(node => node.Machine.Uplink!.SentBytes), 2 * World.Nodes.Count);
        World.Count("bytes sent on narrow links", sent);
        World.Count("bytes committed on narrow links", committed);
        if (sent > factor * committed)
            World.Fail(Checks.Bounded, $"the members sent {sent} bytes to commit {committed}, more than {factor} for each");
    }

    protected override async Task RequestAsync(SimulatedClient client) => await WriteAsync(client, CancellationToken.None);

    private async Task WriteAsync(SimulatedClient client, CancellationToken cancellation)
    {
        await client.Raw.SubmitAsync(KeyValueCommand.Put([(byte)client.Dice.Below(Keys)], new byte[plan.CommandBytes]), cancellation);
        _answeredBytes += plan.CommandBytes;
    }

    private async Task LoadAsync(SimulatedClient client)
    {
        using var end = new CancellationTokenSource(World.Plan.Healed, client.Process.Time);
        await Task.WhenAll(Enumerable.Range(0, plan.Callers).Select(async _ =>
        {
            try
            {
                // The pause lets time pass on a chain of one replica, whose commands cross no link.
                for (; !end.IsCancellationRequested; await client.Process.Delay(Poll))
                    await TryAsync(() => WriteAsync(client, end.Token));
            }
            catch (OperationCanceledException)
            {
                // The load ends, and commands that still wait in the client are not sent.
            }
        }));
        await RequestAsync(client);
        World.Count("batches on narrow links", client.Raw.Statistics.BatchesSent);
        World.Count("retries on narrow links", client.Raw.Statistics.Resends);
    }

    /// <summary>Counts results and not blocks, which may be empty or hold only duplicates.</summary>
    private async Task CheckPausesAsync(SimulatedProcess watcher)
    {
        await watcher.Delay(WarmUp);
        for (var (seen, since) = (_answeredBytes, World.Agenda.Now); !World.IsHealed; await watcher.Delay(Poll))
        {
            if (_answeredBytes > seen)
                (seen, since) = (_answeredBytes, World.Agenda.Now);
            else if (World.Agenda.Now - since > MaxPause)
                World.Fail(Checks.KeepsPace, $"no command was answered for {MaxPause.TotalSeconds} s, with {plan}");
        }
    }
}
