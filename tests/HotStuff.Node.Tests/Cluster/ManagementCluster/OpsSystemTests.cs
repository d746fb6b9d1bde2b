using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>Real clusters on loopback.</summary>
[Trait("Run", "long")]
public sealed class OpsSystemTests : IAsyncLifetime
{
    private readonly List<ActorSystem> _systems = [];
    private readonly ConcurrentQueue<string> _log = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_systems.Select(system => system.Terminate()));

    [Fact]
    [Trait("Run", "long")]
    public async Task Two_nodes_become_members_and_one_leaves_cleanly()
    {
        var (a, b) = await StartTwo();
        Assert.Equal(a.Members.Select(member => member.ToString()), b.Members.Select(member => member.ToString()));
        Assert.Equal($"{a.Members[0].Address} | [replica] | up | reachable | {ProgramVersion.OfMember}", a.Members[0].ToString());
        await b.LeaveAsync();
        Assert.True(b.System.WhenTerminated.IsCompleted);
        Assert.DoesNotContain(_log, line => line.Contains("ExitCode", StringComparison.Ordinal));
        await Eventually.Holds(() => a.Members.Count == 1);
        Assert.All(Enum.GetValues<TransportRefusal>(), reason => Assert.Equal(0, TransportCounters.Of(a.System).Refused(reason)));
    }

    [Fact]
    public async Task Feed_frames_reach_the_other_members()
    {
        var (a, b) = await StartTwo();
        var received = new ConcurrentQueue<FeedFrame>();
        var exchange = a.System.ActorOf(FeedExchange.Props(0, () => 4, ActorRefs.Nobody));
        b.System.ActorOf(FeedExchange.Props(1, () => 4, b.System.ActorOf(Props.Create(() => new Feed(received)))));
        var frame = new FeedFrame
        {
            Replica = 0,
            Sequence = 1,
            At = 1,
            Span = 1,
            View = 7,
            Leader = 0,
            Committed = 1,
            LockedView = 1,
            HighQcView = 1,
            Pending = 0,
            Timeouts = 0,
        };

        await Eventually.Holds(() =>
        {
            // Frames are not queued for members that are not yet known to listen.
            exchange.Tell(new FeedExchange.Own(frame));
            return !received.IsEmpty;
        });

        Assert.All(received, one => Assert.Equal(7, one.View));
        foreach (var member in (OpsSystem[])[a, b])
            Assert.All(Enum.GetValues<TransportRefusal>(), reason => Assert.Equal(0, TransportCounters.Of(member.System).Refused(reason)));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_role_of_a_member_cannot_forge_an_output_line()
    {
        var a = Start("5 s", []);
        var cluster = Akka.Cluster.Cluster.Get(a.System);
        cluster.Join(cluster.SelfAddress);
        const string Role = @"x\nakka.tcp://ops@10.0.0.1:4053 | [replica] | up";
        var b = OpsSystem.Start(Settings("5 s"), "127.0.0.1", 0, [$"127.0.0.1:{PortOf(a)}"], [], Role);
        _systems.Add(b.System);
        await Eventually.Holds(() => a.Members.Count == 2);
        Assert.All(a.Members, member => Assert.DoesNotContain('\n', member.ToString()));
    }

    [Fact]
    public async Task Leaving_times_out_when_the_other_members_are_gone()
    {
        var (a, b) = await StartTwo("200 ms");
        await a.System.Terminate();
        await b.LeaveAsync().WaitAsync(TimeSpan.FromSeconds(15));
        Assert.True(b.System.WhenTerminated.IsCompleted);
    }

    [Fact]
    public async Task A_node_that_is_no_member_yet_ends_without_waiting_for_others()
    {
        var ops = Start("1 m", [$"127.0.0.1:{PeerPorts.Next()}"]);
        await ops.LeaveAsync().WaitAsync(TimeSpan.FromSeconds(30));
        Assert.True(ops.System.WhenTerminated.IsCompleted);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_member_that_is_downed_ends_its_membership_and_neither_its_process_nor_its_consensus_system()
    {
        var (a, b) = await StartTwo();
        var consensus = ConsensusSystem.Start(Settings("5 s"), new PeerAddress(new ReplicaId(0), "127.0.0.1", 0), [], Samples.Limits, []);
        _systems.Add(consensus);
        a.Down(a.Members.Single(member => member.IsAt(b.Address)));
        await Eventually.Holds(() => b.HasEnded && a.Members.Count == 1);
        Assert.False(consensus.WhenTerminated.IsCompleted);
        var echo = consensus.ActorOf(Props.Create(() => new Echo()));
        Assert.Equal("alive", await echo.Ask<string>("alive", TimeSpan.FromSeconds(10)));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_member_that_dies_is_shown_as_unreachable_and_stays_a_member()
    {
        var (a, b) = await StartTwo(akka: QuickMembership.SettingsWithDeath);
        await b.System.Terminate();
        await Eventually.Holds(() => a.Members.Any(member => !member.IsReachable));
        Assert.Equal(2, a.Members.Count);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Membership_changes_are_reported_until_the_membership_ends()
    {
        var (a, b) = await StartTwo();
        var watch = a.Changes.WatchAsync(0).GetAsyncEnumerator();
        var first = watch.MoveNextAsync();
        a.Leave(a.Members.Single(member => member.IsAt(b.Address)));
        var seen = new List<string>();
        while (await first.AsTask().WaitAsync(TimeSpan.FromSeconds(40)))
        {
            seen.Add(watch.Current);
            if (seen[^1] == $"{b.Address} is removed")
                await a.System.Terminate();
            first = watch.MoveNextAsync();
        }

        Assert.Equal([$"{b.Address} is leaving", $"{b.Address} is exiting", $"{b.Address} is removed"], seen.Take(3));
        await Eventually.Holds(() => b.System.WhenTerminated.IsCompleted);
    }

    [Fact]
    public void A_port_in_use_gives_a_one_line_error_that_names_key_and_port()
    {
        var port = PortOf(Start("5 s", []));
        var refused = Assert.Throws<SettingsException>(() => OpsSystem.Start(Settings("5 s"), "127.0.0.1", port, [], []));
        Assert.StartsWith($"hotstuff.ops.port: 127.0.0.1:{port} cannot be listened on: ", refused.Message);
    }

    private static int PortOf(OpsSystem ops) => Akka.Cluster.Cluster.Get(ops.System).SelfAddress.Port!.Value;

    private static NodeSettings Settings(string leaveTimeout, string akka = QuickMembership.Settings)
    {
        var settings = NodeSettings.From(ConfigurationFactory.ParseString(
            $"hotstuff {{ log-level = off, ops.leave-timeout = {leaveTimeout} }}").WithFallback(NodeConfiguration.Reference));
        return settings with { Ops = settings.Ops with { Akka = ConfigurationFactory.ParseString(akka) } };
    }

    private async Task<(OpsSystem First, OpsSystem Second)> StartTwo(string leaveTimeout = "10 s", string akka = QuickMembership.Settings)
    {
        var a = Start(leaveTimeout, [], akka);
        var cluster = Akka.Cluster.Cluster.Get(a.System);
        cluster.Join(cluster.SelfAddress);
        var b = Start(leaveTimeout, [$"127.0.0.1:{PortOf(a)}"], akka);
        await Eventually.Holds(() => AreUp(a) && AreUp(b));
        return (a, b);

        static bool AreUp(OpsSystem ops) => ops.Members.Count(member => member.Status == "up") == 2;
    }

    private OpsSystem Start(string leaveTimeout, string[] seeds, string akka = QuickMembership.Settings)
    {
        var ops = OpsSystem.Start(Logged(Settings(leaveTimeout, akka)), "127.0.0.1", 0, seeds);
        _systems.Add(ops.System);
        return ops;
    }

    private NodeSettings Logged(NodeSettings settings) => settings with { LogLevel = "info", Log = new((_, text) => _log.Enqueue(text)) };

    private sealed class Feed(ConcurrentQueue<FeedFrame> received) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is FeedExchange.Others others)
                received.Enqueue(others.Frame);
        }
    }

    private sealed class Echo : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(message);
    }
}
