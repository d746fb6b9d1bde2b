using HotStuff.Crypto;

namespace HotStuff.Benchmarks.Tests;

public sealed class ExperimentFileTests
{
    [Fact]
    public void An_experiment_has_all_combinations_of_the_values_of_its_axes()
    {
        var combinations = TestExperiments.Definition.Combinations();

        Assert.Equal(
            ["leaders=round-robin,load=low", "leaders=round-robin,load=rate=100 payload=8", "leaders=reputation,load=low", "leaders=reputation,load=rate=100 payload=8"],
            combinations.Select(combination => combination.Name));
        Assert.Equal(
            "--replicas 4 --durability memory --duration 1s --in-process --leaders reputation --rate 100 --payload 8",
            string.Join(' ', combinations[3].Arguments));
    }

    [Fact]
    public void A_baseline_runs_once_in_each_repeat_between_the_runs_that_share_it()
    {
        var plan = TestExperiments.Paired.Plan(repeats: 3, seed: 1, only: null);

        Assert.Equal(18, plan.Count);
        Assert.Distinct(plan.Select(run => run.FileName), StringComparer.Ordinal);
        Assert.All(plan.Chunk(3), runs => Assert.All([runs[0], runs[2]], run =>
            Assert.Equal(runs[1].FileName, new PlannedRun(run.Combination.Baseline!, run.Repeat).FileName)));
    }

    [Fact]
    public void A_selected_run_brings_its_baseline_and_extends_its_options()
    {
        var plan = TestExperiments.Paired.Plan(repeats: 1, seed: 1, only: "crash,replicas=7");

        Assert.Equal(
            ["--outstanding 64 --clients 2 --replicas 7", "--outstanding 64 --crashed 1 --clients 1 --replicas 7"],
            plan.Select(run => string.Join(' ', run.Combination.Arguments)));
    }

    [Theory]
    [InlineData("x", "a.json is not a definition of an experiment: 'x' is an invalid start of a value")]
    [InlineData("""{ "name": "a", "description": "", "axis": {} }""", "a.json is not a definition of an experiment: The JSON property 'axis' could not be mapped")]
    [InlineData("""{ "name": "a/b", "description": "" }""", "a.json: name is 'a/b'; allowed: letters, digits, '-' and '_'")]
    [InlineData("""{ "name": "a", "description": "", "repeats": 0 }""", "a.json: repeats is 0; allowed: 1 to 1000")]
    [InlineData("""{ "name": "a", "description": "", "axes": { "rate": [] } }""", "a.json: axis rate has no values")]
    [InlineData("""{ "name": "a", "description": "", "axes": { "rate": [1, "1"] } }""", "a.json: axis rate has two values of the same label")]
    [InlineData("""{ "name": "a", "description": "", "options": { "rate": [1] } }""", "a.json: rate is [1]; allowed: a number, a text, or true for a flag")]
    [InlineData("""{ "name": "a", "description": "", "charts": [{ "kind": "pie", "file": "p", "title": "" }] }""", "a.json: chart p: kind is 'pie'; allowed: throughput-latency, ")]
    [InlineData("""{ "name": "a", "description": "", "charts": [{ "kind": "cpu", "file": "../p", "title": "" }] }""", "a.json: chart ../p: file is '../p'; allowed: letters")]
    [InlineData("""{ "name": "a", "description": "", "charts": [{ "kind": "bars", "file": "p", "title": "" }] }""", "a.json: chart p of kind bars needs x and y")]
    [InlineData("""{ "name": "a", "description": "", "charts": [{ "kind": "cpu", "file": "p", "title": "", "series": ["rate"] }] }""", "a.json: chart p: series is 'rate'; allowed: nothing")]
    [InlineData("""{ "name": "a", "description": "", "charts": [{ "kind": "lines", "file": "p", "title": "", "x": "p50_ms", "y": "joy" }] }""", "a.json: chart p: y is 'joy'; allowed: offered_rps, ")]
    [InlineData("""{ "name": "a", "description": "", "figures": ["joy"] }""", "a.json: figures has 'joy'; allowed: offered_rps, ")]
    [InlineData("""{ "name": "a", "description": "", "axes": { "x": [{ "label": "b", "baseline": "b" }] } }""", "a.json: baseline is 'b'; allowed: the label of an earlier")]
    public void An_invalid_definition_is_rejected_in_one_line(string text, string line)
    {
        var refused = Assert.Throws<ProblemException>(() => ExperimentFile.Parse(text, "a.json"));

        Assert.StartsWith(line, refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', refused.Message);
        Assert.Equal(ExitCode.BadUsage, refused.ExitCode);
    }

    [Fact]
    public void Every_row_of_the_headline_has_the_limits_and_settings_of_a_default_deployment()
    {
        var bench = new BenchCommand();
        var rows = ExperimentFile.Parse(Checkout.Read("benchmarks/experiments/headline.json"), "headline.json").Combinations()
            .Select(combination => bench.Read(bench.Parse(combination.Arguments)))
            .ToArray();

        Assert.Contains(rows, row => row.Cluster.Typed);
        Assert.All(rows, row =>
        {
            Assert.Equal(ChainOptions.Default.Limits, row.Cluster.Limits);
            Assert.Equal("fsync", row.Cluster.Durability);
            Assert.True(row.Cluster.Tls);
            Assert.True(row.Cluster.Operators);
            Assert.True(row.Load.Typed || row.Load.Payload > 0);
        });
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task All_bundled_experiment_definitions_are_valid()
    {
        var files = Directory.GetFiles(Path.Combine(Checkout.Root, "benchmarks", "experiments"), "*.json");

        Assert.Contains(files, file => Path.GetFileName(file) == "quick.json");
        // Reads the options of every combination, and fails when bench would reject one.
        foreach (var file in files)
            Assert.Equal(ExitCode.Ok, await ClusterCommands.CommandLine.RunAsync(["experiment", file, "--dry-run"]));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task An_invalid_combination_is_reported_before_any_run()
    {
        using var directory = new TemporaryDirectory();
        await File.WriteAllTextAsync(directory.File("bad.json"), """{ "name": "bad", "description": "", "axes": { "rate": [5, "fast"] } }""");

        var result = await BenchmarksProgram.RunInProcessAsync("experiment", directory.File("bad.json"), "--out", directory.File("out"));

        Assert.Equal(
            $"hotstuff: {directory.File("bad.json")}: rate=fast: --rate is 'fast'; allowed: a number of commands per second from 0.01 to 100000000", result.FailedWith(2));
        Assert.False(Directory.Exists(directory.File("out")));
    }
}
