using System.Collections.Concurrent;

namespace HotStuff.Cluster.Tests;

/// <summary>The reasons that <c>/readyz</c> reports are also logged, for later analysis.</summary>
public sealed class ReadinessLogTests : Akka.TestKit.Xunit2.TestKit
{
    private static readonly Readiness Slow = new($"its clock is {15} s behind those of the others");

    // In these tests a log line arrives within microseconds.
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(50);

    private readonly ReadinessLog _log;

    public ReadinessLogTests() => _log = new ReadinessLog(observer: null!, Sys.Log, TimeProvider.System);

    [Fact]
    public void A_readiness_problem_is_logged_when_it_starts_and_when_it_ends()
    {
        EventFilter.Warning("not ready: its clock is 15 s behind those of the others").ExpectOne(() => Note(Slow, Slow, Slow));
        EventFilter.Warning().Expect(0, Moment, () => Note(new Readiness($"its clock is {16} s behind those of the others"), Slow));
        EventFilter.Info("ready again").ExpectOne(() => Note(Readiness.Ready, Readiness.Ready, Readiness.Ready));
        EventFilter.Warning(contains: "15 s").ExpectOne(() => Note(Slow, Slow));
    }

    [Fact]
    public void A_new_reason_is_logged_in_a_new_line()
    {
        Note(Slow, Slow);
        var lonely = new Readiness($"{1} peers have proven who they are, {2} are needed");

        EventFilter.Warning("not ready: 1 peers have proven who they are, 2 are needed").ExpectOne(() => Note(lonely, lonely));
    }

    [Fact]
    public void A_problem_that_is_over_at_the_next_check_is_not_logged()
    {
        EventFilter.Warning().Expect(0, Moment, () => Note(Slow, Readiness.Ready, Slow, Readiness.Ready));
        EventFilter.Info().Expect(0, Moment, () => Note(Readiness.Ready, Readiness.Ready));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Replicas_whose_commands_wait_without_a_commit_are_not_ready_and_log_it()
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
        Assert.Contains(Until("not ready: commands have waited"), line => line.EndsWith("and nothing was committed", StringComparison.Ordinal));
        // The line is from the replica that has held the command longest, and the client picks its gateways at random.
        Assert.NotNull(await StallOf(nodes.Nodes[0]) ?? await StallOf(nodes.Nodes[1]));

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

    private void Note(params ReadOnlySpan<Readiness> looks)
    {
        foreach (var look in looks)
            _log.Note(look);
    }
}
