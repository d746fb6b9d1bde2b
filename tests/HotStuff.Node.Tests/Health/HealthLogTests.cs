using System.Collections.Concurrent;
using static HotStuff.Client.ReplicaCondition;

namespace HotStuff.Cluster.Tests;

/// <summary>The reasons that <c>/readyz</c> reports are also logged, for later analysis.</summary>
[Trait("Run", "long")]
public sealed class HealthLogTests : Akka.TestKit.Xunit2.TestKit
{
    private static readonly Finding[] Late = [new(WrongClock, -15)];

    // In these tests a log line arrives within microseconds.
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(50);

    private readonly HealthLog _log;

    public HealthLogTests() => _log = new HealthLog(observer: null!, Sys.Log, TimeProvider.System);

    [Fact]
    public void A_readiness_problem_is_logged_when_it_starts_and_when_it_ends()
    {
        EventFilter.Warning(start: "not ready: the clock is 15 s behind").ExpectOne(() => Note(Late, Late, Late));
        EventFilter.Warning().Expect(0, Moment, () => Note([new(WrongClock, -16)], Late));
        EventFilter.Info("ready again").ExpectOne(() => Note([], [], []));
        EventFilter.Warning(contains: "15 s").ExpectOne(() => Note(Late, Late));
    }

    [Fact]
    public void A_new_reason_is_logged_in_a_new_line()
    {
        Note(Late, Late);
        Finding[] lonely = [.. Late, new(TooFewPeers, 1, 2)];

        EventFilter.Warning(start: "not ready: ").ExpectOne(() => Note(lonely, lonely));
    }

    [Fact]
    public void A_problem_that_is_over_at_the_next_check_is_not_logged()
    {
        EventFilter.Warning().Expect(0, Moment, () => Note(Late, [], Late, []));
        EventFilter.Info().Expect(0, Moment, () => Note([], []));
    }

    [Fact]
    public async Task A_check_that_is_late_is_not_followed_by_another_at_once()
    {
        await using var node = Web.Tests.SampleNode.Create();
        var (time, asked, answer) = (new ManualTime(), new TaskCompletionSource(), new TaskCompletionSource<NodeReport>());
        node.Pause();
        node.Answer = _ =>
        {
            asked.TrySetResult();
            return answer.Task;
        };
        using var stop = new CancellationTokenSource();
        var running = new HealthLog(new NodeObserver(node, time), Sys.Log, time).RunAsync(stop.Token);
        time.Advance(HealthLog.Interval);
        await asked.Task;

        time.Advance(4 * HealthLog.Interval);

        await EventFilter.Warning().ExpectAsync(0, 10 * Moment, () => Task.Run(() => answer.SetResult(node.Report!)));
        await stop.CancelAsync();
        await running;
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task With_two_of_four_paused_no_replica_is_ready_in_its_log_for_its_operator_or_for_a_client()
    {
        var lines = new BlockingCollection<string>();
        await using var nodes = new TestNodes(4) { Log = new ActorLog((_, text) => lines.Add(text)) };
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, "log-level = info");
        await using var client = await nodes.ConnectAsync();
        await client.SubmitAsync(KeyValueCommand.Put("k"u8, "v"u8));
        Assert.Null(await StallOf(nodes.Nodes[0]) ?? await StallOf(nodes.Nodes[1]));

        // They stay connected, so that nothing but the missing commits is wrong.
        nodes.Nodes[2].Pause();
        nodes.Nodes[3].Pause();
        await Assert.ThrowsAsync<HotStuffClientException>(() => client.SubmitAsync(KeyValueCommand.Put("k"u8, "w"u8)).AsTask());
        Assert.Contains(Until("not ready: commands have waited"), line => line.Contains("and nothing was committed", StringComparison.Ordinal));
        // The line is from the replica that has held the command longest, and the client picks its gateways at random.
        Assert.NotNull(await StallOf(nodes.Nodes[0]) ?? await StallOf(nodes.Nodes[1]));

        var chain = await HotStuffClient.AskStatusAsync(new ClientOptions { Genesis = nodes.Genesis }, false, TimeSpan.FromSeconds(10));
        var status = new ChainHealth(chain, Consensus.OwnerNames.None);
        Assert.Equal("Halted: 0 of 4 replicas are ready, and a commit needs 3.", status.Lines().First());
        foreach (var (index, node) in nodes.Nodes)
        {
            var own = NodeHealth.Of(node, await node.ReportAsync(withDigest: false, CancellationToken.None));
            Assert.Equal((index < 2 ? SilentPeers : Paused, status.Verdict.Code), (own.Findings[0].Code, own.Verdict.Code));
            Assert.Equal(own.Findings[0], status.FindingsOf(node.Self, chain.Replicas[index])[0]);
        }

        nodes.Nodes[2].Resume();
        nodes.Nodes[3].Resume();
        Until("ready again");

        static async Task<TimeSpan?> StallOf(IOperatedNode node) =>
            (await node.ReportAsync(withDigest: false, CancellationToken.None)).Stalled;

        List<string> Until(string start)
        {
            var seen = new List<string>();
            using var bound = new CancellationTokenSource(TimeSpan.FromMinutes(2));
            do
                seen.Add(lines.Take(bound.Token));
            while (!seen[^1].StartsWith(start, StringComparison.Ordinal));
            return seen;
        }
    }

    private void Note(params ReadOnlySpan<Finding[]> looks)
    {
        foreach (var look in looks)
            _log.Note(look);
    }
}
