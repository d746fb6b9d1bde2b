using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Simulation.Tests;

/// <summary>Simulated replicas with a node's defaults, and clients in a closed loop. A test may make the last f replicas faulty.</summary>
internal sealed class BusyCluster
{
    // The one-way delays of benchmarks/five-places.txt.
    private static readonly int[][] Places =
        [[1, 37, 50, 86, 101], [37, 1, 80, 55, 73], [50, 80, 1, 126, 142], [86, 55, 126, 1, 52], [101, 73, 142, 52, 1]];

    private readonly Random _random = new(1);
    private readonly Dictionary<BatchKey, Action> _onResult = [];
    private readonly Dictionary<View, Block> _proposed = [];
    private readonly double _baseline;
    private long _results;

    public BusyCluster(int size = 4, bool isWide = false, string protocol = "hotstuff2", int batch = 1)
    {
        Cluster = new SimulatedCluster(
            size,
            new ReplicaOptions { Limits = ChainOptions.Default.Limits },
            protocol: protocol,
            leaders: committee => LeaderElections.Create(LeaderElections.Default, committee)!);
        foreach (var replica in Cluster.Replicas)
            replica.Settings = new DriverSettings(SpreadAbove: 1024 * 1024, ViewsInTimeout: 4);
        Cluster.Latency = envelope =>
        {
            if (envelope.Message is Proposal proposal)
                _proposed[proposal.Block.View] = proposal.Block;
            var distance = isWide ? Places[envelope.FromNode % 5][envelope.ToNode % 5] : 1.5;
            return TimeSpan.FromMilliseconds(distance + _random.NextDouble() + ExtraMs(envelope));
        };
        Cluster.Executed += (_, block, _) =>
        {
            foreach (var batch in block.Batches)
                _onResult.GetValueOrDefault(batch.Key)?.Invoke();
        };
        Cluster.Start();
        for (var client = 1; client <= 4; client++)
            Submit(new ModelClientSigner(Committee.Chain, client), 1, batch);
        var seconds = isWide ? 60 : 1;
        Cluster.Run(TimeSpan.FromSeconds(seconds));
        _baseline = (double)_results / seconds;
    }

    public SimulatedCluster Cluster { get; }

    public Func<Envelope, double> ExtraMs { get; set; } = _ => 0;

    public bool HasClients { get; set; } = true;

    private Committee Committee => Cluster.Keys.Committee;

    public bool IsFaulty(int node) => node >= Committee.Quorum;

    public Block? ParentOf(Block block) => _proposed.GetValueOrDefault(block.Justify.View);

    /// <summary>The block that a message proposes or votes for.</summary>
    public Block? BlockOf(Envelope envelope) => envelope.Message switch
    {
        Proposal proposal => proposal.Block,
        ForwardedProposal forwarded => forwarded.Proposal.Block,
        Vote vote => _proposed.GetValueOrDefault(vote.Statement.View),
        _ => null,
    };

    /// <summary>The retained throughput, the smallest share of its turns that an honest leader kept, and the last replica's share.</summary>
    public (double Retained, double Honest, double Last) Run(int seconds)
    {
        var (results, height) = (_results, Cluster.Replicas[0].Committed.Count);
        Cluster.Run(TimeSpan.FromSeconds(seconds));
        var blocks = Cluster.Replicas[0].Committed.Skip(height).ToList();
        var turns = Committee.Validators.Select(member => blocks.Average(block => block.Proposer == member ? Committee.Size : 0)).ToList();
        return ((_results - results) / _baseline / seconds, turns.Take(Committee.Quorum).Min(), turns[^1]);
    }

    public CommandBatch Batch(IClientSigner client, long first, int count) => CommandBatch.Create(
        Committee.Chain, client, first, new Height(1_000_000), [.. Enumerable.Repeat<ReadOnlyMemory<byte>>(KeyValueCommand.Noop([]), count)]);

    private void Submit(IClientSigner client, long first, int count)
    {
        if (!HasClients)
            return;
        var (batch, replies) = (Batch(client, first, count), 0);
        _onResult[batch.Key] = () =>
        {
            if (++replies < Committee.OneHonest)
                return;
            _onResult.Remove(batch.Key);
            _results++;
            Cluster.Schedule(TimeSpan.FromMilliseconds(4 * _random.NextDouble()), () => Submit(client, first + count, count));
        };
        Cluster.Submit(new ReplicaId(_random.Next(Committee.Quorum)), batch);
    }
}
