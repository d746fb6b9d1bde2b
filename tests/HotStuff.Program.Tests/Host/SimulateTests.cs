using System.CommandLine;
using System.Text.Json;
using HotStuff.Consensus;

namespace HotStuff.Host.Tests;

public sealed class SimulateTests
{
    [Theory]
    [InlineData("--seeds is '9..3'; allowed: FROM..TO, whole numbers from 0 to 2147483647, the first not above the last", "--seeds", "9..3")]
    [InlineData("--seeds is '7'; allowed: FROM..TO, whole numbers from 0 to 2147483647, the first not above the last", "--seeds", "7")]
    [InlineData(
        "--faults has 'rain'; allowed: all, none, or some of loss, duplication, reordering, partition, filter, crash, blackout, disk, clock, byzantine, restore, reconfigure, time, timeouts, snapshots, stall, load, settings, pipelining, clients, improvisers", "--faults", "loss,rain")]
    [InlineData("--protocol is 'paxos'; allowed: chained, hotstuff2, basic, fast", "--protocol", "paxos")]
    [InlineData("--leaders is 'me'; allowed: round-robin, reputation, shuffled, any", "--leaders", "me")]
    [InlineData("--replicas is '0'; allowed: a whole number from 1 to 64", "--replicas", "0")]
    [InlineData("--scenario is 'strange'; allowed: normal, view-change", "--scenario", "strange")]
    [InlineData("--replicas applies only to seeded runs; it cannot be combined with --scenario", "--scenario", "normal", "--replicas", "7")]
    [InlineData("--trace, --mermaid and --page show one run; they need --seed or --scenario", "--trace")]
    [InlineData("--seeds is for many seeds; it cannot be combined with --seed", "--seed", "1", "--seeds", "1..2")]
    [InlineData("--lanes applies only to the protocol alone; it cannot be combined with --nodes", "--nodes", "--lanes")]
    public async Task Bad_usage_gives_a_one_line_error_that_says_what_was_given_and_what_is_allowed(string line, params string[] arguments)
    {
        var result = await InProcess.RunAsync(["simulate", .. arguments]);

        Assert.Equal($"hotstuff: {line}", result.FailedWith(2));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_range_of_seeds_is_run_and_reported()
    {
        using var directory = new TemporaryDirectory();
        var file = directory.File("simulate.json");

        var output = (await Tool.RunAsync("simulate", "--protocol", "basic", "--seeds", "11..30", "--json", file)).Succeeded();

        Assert.Contains("20 seeds, basic, any leaders, 4 replicas", output, StringComparison.Ordinal);
        Assert.Contains("crashes", output, StringComparison.Ordinal);
        Assert.Matches("violations +none", output);
        var report = JsonElement.Parse(await File.ReadAllTextAsync(file));
        Assert.Equal(["protocol", "seeds", "steps", "commits", "violations", "seconds"], report.EnumerateObject().Select(property => property.Name));
        Assert.Equal("basic", report.GetProperty("protocol").GetString());
        Assert.Equal(20, report.GetProperty("seeds").GetInt64());
        Assert.True(report.GetProperty("steps").GetInt64() > 1000 && report.GetProperty("commits").GetInt64() > 20);
        Assert.Empty(report.GetProperty("violations").EnumerateArray());
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_seed_of_whole_nodes_gives_the_same_trace_in_two_processes_that_compete_for_the_cores()
    {
        string[] line = ["simulate", "--faults", "crash,liars,clients,reconfigure", "--nodes", "--seed", "5", "--trace"];

        var outputs = await Task.WhenAll(Enumerable.Range(0, 2).Select(async _ => (await Tool.RunAsync(line)).Succeeded()));

        // The lines of progress and speed depend on real time.
        var traces = outputs.Select(output => output.Split('\n')
            .Where(text => !text.Contains("seeds/s", StringComparison.Ordinal) && !text.Contains(" of 1 seeds, ", StringComparison.Ordinal))
            .Select(text => text.TrimEnd())).ToList();
        Assert.Equal(traces[0], traces[1]);
        Assert.Contains("is the first to commit height 5", outputs[0], StringComparison.Ordinal);
        Assert.Matches("fingerprint +[0-9a-f]{16}", outputs[0]);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_seed_is_replayed_as_a_diagram_the_same_each_time()
    {
        string[] line = ["simulate", "--seed", "3", "--faults", "crash,loss", "--leaders", "reputation", "--trace"];
        var first = Diagram((await Tool.RunAsync(line)).Succeeded());
        var second = Diagram((await Tool.RunAsync(line)).Succeeded());

        Assert.True(first.Count > 100);
        Assert.Equal(first, second);
        Assert.StartsWith("seed 3: hotstuff2, reputation, 4 replicas", first[0], StringComparison.Ordinal);
        Assert.Contains(first, text => text.Contains("PROPOSAL v1", StringComparison.Ordinal));

        static List<string> Diagram(string output) =>
            [.. output.Split('\n').SkipWhile(text => !text.StartsWith("seed ", StringComparison.Ordinal)).TakeWhile(text => !text.StartsWith("  worlds", StringComparison.Ordinal) && text.Length > 0)];
    }

    [Fact]
    public async Task A_scenario_is_written_as_a_Mermaid_diagram()
    {
        using var directory = new TemporaryDirectory();
        var file = directory.File("normal.mmd");

        (await Tool.RunAsync("simulate", "--protocol", "basic", "--scenario", "normal", "--mermaid", file)).Succeeded();

        var lines = await File.ReadAllLinesAsync(file);
        Assert.Equal("sequenceDiagram", lines[0]);
        Assert.Contains(lines, line => line.StartsWith("    r1->>r0: PREPARE v1", StringComparison.Ordinal));
        Assert.Contains(lines, line => line.Contains("PRE-COMMIT vote v1", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_violation_fails_and_is_in_the_report()
    {
        using var directory = new TemporaryDirectory();
        var file = directory.File("simulate.json");
        var root = new RootCommand { new SimulateCommand(() => new CommitsEarly()) };
        var run = root.Parse(["simulate", "--protocol", "chained", "--seeds", "5..6", "--faults", "none", "--json", file]);

        var problem = await Assert.ThrowsAsync<ProblemException>(() => run.InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false }));

        Assert.Equal(ExitCode.Failed, problem.ExitCode);
        Assert.Equal("2 of 2 seeds break an invariant", problem.Message);
        var violations = JsonElement.Parse(await File.ReadAllTextAsync(file)).GetProperty("violations");
        Assert.Equal([5, 6], violations.EnumerateArray().Select(violation => violation.GetProperty("seed").GetInt32()));
        Assert.All(violations.EnumerateArray(), violation => Assert.Equal("NoCommitWithoutChain", violation.GetProperty("invariant").GetString()));
        Assert.All(violations.EnumerateArray(), violation => Assert.True(violation.GetProperty("step").GetInt64() > 0));
    }

    /// <summary>Chained HotStuff that commits what is only certified.</summary>
    private sealed class CommitsEarly : IProtocolRules
    {
        private readonly ChainedRules _rules = new();

        public string Name => _rules.Name;

        public IReadOnlyList<Phase> Phases => _rules.Phases;

        public bool WaitsAfterTimeout => false;

        public bool MayVote(Block block, QuorumCertificate @lock, BlockTree tree) => _rules.MayVote(block, @lock, tree);

        public QuorumCertificate LockAfter(QuorumCertificate seen, QuorumCertificate @lock, BlockTree tree) => _rules.LockAfter(seen, @lock, tree);

        public Block? CommitAfter(QuorumCertificate seen, BlockTree tree) => tree.Find(seen.Block);
    }
}
