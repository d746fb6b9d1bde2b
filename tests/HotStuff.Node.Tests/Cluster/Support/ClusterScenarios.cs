using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

/// <summary>Scenarios on an <see cref="ActorCluster"/>, which itself checks at every commit that the replicas' chains agree.</summary>
public abstract class ClusterScenarios : ActorTests
{
    /// <summary>Longer than the messages of a few views take, and shorter than any timer of the protocol.</summary>
    protected static readonly TimeSpan Moment = Ms(20);

    private readonly List<ClusterRequest<CommandResult>> _increments = [];

    protected ActorCluster Cluster { get; private set; } = null!;

    /// <summary>The messages that have passed the filters.</summary>
    private protected List<ReplicaMessage> Delivered { get; } = [];

    protected void Start(string protocol, string? leaders, int replicas = 4) =>
        Start(new ActorClusterOptions { Replicas = replicas, Chain = new ChainOptions { Protocol = protocol, Leaders = leaders } });

    protected void Start(ActorClusterOptions? options = null)
    {
        Cluster = ActorCluster.Start(() => new KeyValueStore(), options);
        Cluster.Links.Sending = Delivered.Add;
    }

    protected int[] AllBut(params int[] replicas) => [.. Cluster.Replicas.Except(replicas)];

    /// <summary>Drops all messages of these replicas. After a partition, TCP would retransmit them.</summary>
    protected void Silence(params int[] replicas) => Cluster.Drop(message => replicas.Contains(message.From) || replicas.Contains(message.To));

    /// <summary>Submits one increment to each of these replicas.</summary>
    protected void Increment(params IEnumerable<int> gateways) =>
        _increments.AddRange(gateways.Select(gateway => Cluster.Submit(Counting.Increment, gateway)));

    /// <summary>Asserts that all increments are answered, and that these replicas execute each of them exactly once.</summary>
    protected void AssertExecuted(IEnumerable<int> replicas)
    {
        Assert.Equal(Enumerable.Range(1, _increments.Count), _increments.Select(one => (int)Counting.Sum(one.WaitForResponse())).Order());
        var height = Cluster.World.Chain.LastCommands;
        Cluster.AdvanceUntil(() => replicas.All(replica => StoreOf(replica).CommittedHeight >= height));
        Assert.NotNull(Assert.Single(Cluster.AskStatus(replicas).Select(status => status?.StateDigest).Distinct()));
    }

    /// <summary>Asserts that another replica proposed the last commands. A new view proves less: the same replica may lead it.</summary>
    protected void AssertReplaced(int leader) =>
        Assert.NotEqual(leader, Cluster.World.Chain.Find(Cluster.World.Chain.LastCommands)!.Proposer.Index);

    private protected ProtocolStatus StatusOf(int replica) => Assert.IsType<ProtocolStatus>(Cluster.Find(replica).Status);

    protected long ViewOf(int replica) => StatusOf(replica).View.Number;

    private protected NodeCounters CountersOf(int replica) => Cluster.Find(replica).Node.Node!.Counters;

    private protected IReplicaStore StoreOf(int replica) => Cluster.Find(replica).Node.Drive.Blocks;
}
