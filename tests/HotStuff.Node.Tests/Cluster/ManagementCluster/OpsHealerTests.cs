using Akka.Configuration;

namespace HotStuff.Cluster.Tests;

/// <summary>Real members on loopback, with short timeouts. The first two are the seeds. <c>HealingTests</c> uses processes.</summary>
public sealed class OpsHealerTests : IAsyncLifetime
{
    private readonly int[] _ports = [PeerPorts.Next(), PeerPorts.Next(), PeerPorts.Next(), PeerPorts.Next()];
    private readonly OpsSeed?[] _nodes = new OpsSeed?[4];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_nodes.OfType<OpsSeed>().Select(node => node.DisposeAsync().AsTask()));

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    [InlineData(1, 2)]
    [Trait("Run", "long")]
    public async Task A_dead_node_stays_listed_until_another_one_restarts(int dead, int restarted)
    {
        await StartAsync(0, 1, 2, 3);
        var bystander = Ops(3);

        await Ops(dead).System.Terminate();
        await Eventually.Holds(() => bystander.Members.Any(member => !member.IsReachable));
        // Ten ticks of the healer.
        await Task.Delay(TimeSpan.FromSeconds(1));
        Assert.Equal(4, bystander.Members.Count(member => member.Status == "up"));

        await Ops(restarted).System.Terminate();
        Start(restarted);

        await FormOneClusterAsync([.. Enumerable.Range(0, 4).Except([dead])]);
        Assert.False(bystander.HasEnded);
    }

    [Fact]
    [Trait("Run", "long")]
    public Task The_second_seed_founds_a_cluster_if_the_first_is_dead() => StartAsync(1, 2);

    [Fact]
    [Trait("Run", "long")]
    public async Task The_smaller_of_two_clusters_joins_the_larger_one()
    {
        await StartAsync(0, 2, 3);
        var larger = Ops(0);

        // A node that is its own only seed founds a cluster at once.
        Start(1, seeds: [1]);

        await FormOneClusterAsync(0, 1, 2, 3);
        Assert.False(larger.HasEnded);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_downed_node_rejoins_unless_an_operator_has_removed_it()
    {
        await StartAsync(0, 2);
        var downed = Ops(2);

        Akka.Cluster.Cluster.Get(Ops(0).System).Down(Akka.Actor.Address.Parse(downed.Address));
        await downed.System.WhenTerminated.Soon();
        await FormOneClusterAsync(0, 2);
        Assert.False(_nodes[2]!.WhenRemoved.IsCompleted);

        Ops(0).Down(Ops(0).Members.Single(member => member.IsAt(downed.Address)));
        await _nodes[2]!.WhenRemoved.Soon();
    }

    private OpsSystem Ops(int node) => _nodes[node]!.Ops!;

    private Task StartAsync(params int[] nodes)
    {
        foreach (var node in nodes)
            Start(node);
        return FormOneClusterAsync(nodes);
    }

    private Task FormOneClusterAsync(params int[] nodes) => Eventually.Holds(() => nodes.All(node =>
        _nodes[node]!.Ops?.Members is { } members
        && members.Count == nodes.Length
        && members.All(member => member is { Status: "up", IsReachable: true })));

    private void Start(int node, int[]? seeds = null)
    {
        var addresses = string.Join(',', (seeds ?? [0, 1]).Select(seed => $"\"127.0.0.1:{_ports[seed]}\""));
        var settings = NodeSettings.From(ConfigurationFactory.ParseString(
                $"hotstuff {{ log-level = off, tls = off, ops {{ port = {_ports[node]}, seeds = [{addresses}], leave-timeout = 0 ms }} }}")
            .WithFallback(NodeConfiguration.Reference));
        var akka = ConfigurationFactory.ParseString(QuickMembership.SettingsWithDeath);
        _nodes[node] = OpsSeed.Start(settings with { Ops = settings.Ops with { Akka = akka } }, []);
    }
}
