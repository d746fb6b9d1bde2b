using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Simulation.Tests;

/// <summary>Four simulated replicas with the default settings of a node, and honest clients beside whatever a test does to them.</summary>
internal sealed class DefaultCluster
{
    private readonly Dictionary<BatchKey, TimeSpan> _submitted = [];
    private readonly List<TimeSpan> _latencies = [];
    private long _clients = 1_000;

    public DefaultCluster(string protocol, int delayMs, long mempoolBytes = 64 * 1024 * 1024)
    {
        Cluster = new SimulatedCluster(
            4,
            new ReplicaOptions { Limits = ChainOptions.Default.Limits, MempoolBytes = mempoolBytes },
            latency: Ms(delayMs),
            protocol: protocol,
            leaders: committee => LeaderElections.Create(LeaderElections.DefaultOf(protocol), committee)!);
        foreach (var replica in Cluster.Replicas)
            replica.Settings = new DriverSettings(SpreadAbove: 1024 * 1024, ViewsInTimeout: 4);
        Cluster.Executed += NoteLatencies;
        Cluster.Start();
        Cluster.Run(Ms(500));
    }

    public SimulatedCluster Cluster { get; }

    /// <summary>Called just after a gateway gets an honest batch.</summary>
    public Action<CommandBatch> Submitted { get; set; } = _ => { };

    public static TimeSpan Ms(double milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    public ModelClientSigner NewClient() => new(Cluster.Keys.Committee.Chain, ++_clients);

    public CommandBatch Batch(IClientSigner client, long sequence, long validUntil = 1_000_000, int bytes = 0, int commands = 1)
    {
        ReadOnlyMemory<byte> command = KeyValueCommand.Put("key"u8, new byte[bytes]);
        return CommandBatch.Create(
            Cluster.Keys.Committee.Chain, client, sequence, new Height(validUntil), [.. Enumerable.Repeat(command, commands)]);
    }

    public void Every(TimeSpan period, Action action) => Cluster.Schedule(period, () =>
    {
        action();
        Every(period, action);
    });

    /// <summary>Submits 30 commands 50 ms apart to r0, r1 and r2 in rotation, without retries. Returns the highest latency at r0.</summary>
    public TimeSpan WorstHonestLatency()
    {
        _latencies.Clear();
        for (var i = 0; i < 30; i++)
        {
            var batch = Batch(NewClient(), 1);
            _submitted.Add(batch.Key, Cluster.Now);
            Cluster.Submit(new ReplicaId(i % 3), batch);
            Submitted(batch);
            Cluster.Run(Ms(50));
        }

        return Cluster.RunUntil(() => _submitted.Count == 0, Ms(5_000)) ? _latencies.Max() : TimeSpan.MaxValue;
    }

    private void NoteLatencies(SimulatedReplica replica, Block block, IReadOnlyList<BatchResults> results)
    {
        foreach (var batch in replica.Node == 0 ? block.Batches : [])
        {
            if (_submitted.Remove(batch.Key, out var at))
                _latencies.Add(Cluster.Now - at);
        }
    }
}
