using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Simulation.Tests;

/// <summary>
/// A cluster with f Byzantine replicas: messages are lost until the network heals, and clients retry unexecuted commands at another honest
/// replica. A seed determines the whole run.
/// </summary>
internal sealed class ByzantineRun
{
    private const int Batches = 12;

    private readonly Random _random;
    private readonly Invariants _invariants;
    private readonly List<SimulatedReplica> _byzantine;
    private readonly List<SimulatedReplica> _honest;
    private readonly ModelClientSigner _client;

    public ByzantineRun(string behaviour, string protocol, int size, int seed)
    {
        _random = new Random(seed);
        var leaders = LeaderElections.Names.ElementAt(_random.Next(LeaderElections.Names.Count));
        Cluster = new SimulatedCluster(
            size,
            new ReplicaOptions
            {
                Limits = DefaultOptions.Limits with { MaxBlockCommands = 64 },
                MempoolCommands = 64,
                Pacemaker = new PacemakerSettings
                {
                    BaseTimeout = TimeSpan.FromMilliseconds(60),
                    MaxTimeout = TimeSpan.FromMilliseconds(1_000),
                    ComplaintRetry = TimeSpan.FromMilliseconds(40),
                    FetchDelay = TimeSpan.FromMilliseconds(10),
                    Delta = TimeSpan.FromMilliseconds(10),
                    RecoveryTimeout = TimeSpan.FromMilliseconds(40),
                },
            },
            protocol: protocol,
            leaders: committee => LeaderElections.Create(leaders, committee)!);
        _invariants = new Invariants(Cluster);
        _client = new ModelClientSigner(Cluster.Keys.Committee.Chain, 1);
        _byzantine = [.. Cluster.Replicas.OrderBy(_ => _random.Next()).Take(Cluster.Keys.Committee.MaxFaulty)];
        _honest = [.. Cluster.Replicas.Except(_byzantine)];
        foreach (var replica in _byzantine)
            replica.Behaviour = Behaviours.Create(behaviour, _random.Next());
    }

    public SimulatedCluster Cluster { get; }

    /// <summary>Runs the cluster, and returns how often the Byzantine replicas deviated from the protocol.</summary>
    public long Run()
    {
        var loss = _random.NextDouble() * 0.3;
        Cluster.Deliver = _ => _random.NextDouble() >= loss;
        Cluster.Latency = _ => TimeSpan.FromMilliseconds(_random.NextDouble() < 0.1 ? _random.Next(80) : 1 + _random.Next(5));
        Cluster.Start();
        for (var i = 1; i <= Batches; i++)
        {
            Submit(i);
            Submit(1 + _random.Next(i));
            Cluster.Run(TimeSpan.FromMilliseconds(_random.Next(200)));
        }

        Cluster.Deliver = _ => true;
        Cluster.Latency = _ => TimeSpan.FromMilliseconds(1 + _random.Next(3));
        for (var attempt = 0; attempt < 60 && !Cluster.RunUntil(HonestHaveExecutedAll, TimeSpan.FromSeconds(2)); attempt++)
            Remind(attempt);
        Assert.True(
            HonestHaveExecutedAll(),
            $"executed: {string.Join(' ', _honest.Select(Executed))} of {Batches}");
        _invariants.CheckExecuted();
        Cluster.AssertSafe();
        return _byzantine.Sum(replica => replica.Behaviour!.Acts);
    }

    /// <summary>Like nodes, replicas remind one peer at a time of their view, in case all messages of the last block were lost.</summary>
    private void Remind(int attempt)
    {
        foreach (var replica in Cluster.Replicas)
            replica.Advance(new ReplicaEvent.PeerAuthenticated(
                Cluster.Replicas[(replica.Node + 1 + (attempt % (Cluster.Replicas.Count - 1))) % Cluster.Replicas.Count].Id));
    }

    private int Executed(SimulatedReplica replica) =>
        replica.CommittedBatches().Where(batch => batch.Client == _client.Client).Select(batch => batch.FirstSequence).Distinct().Count();

    private bool HonestHaveExecutedAll() => _honest.All(replica => Executed(replica) == Batches);

    private void Submit(int number) =>
        Cluster.Submit(_honest[_random.Next(_honest.Count)].Id, Command(number));

    private CommandBatch Command(int number) => CommandBatch.Create(
        Cluster.Keys.Committee.Chain, _client, number, new Height(1_000), [KeyValueCommand.Increment("count"u8, 1)]);
}
