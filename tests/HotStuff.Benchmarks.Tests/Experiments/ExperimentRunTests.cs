using System.Buffers.Binary;

namespace HotStuff.Benchmarks.Tests;

/// <summary>Experiments with fake runs.</summary>
public sealed class ExperimentRunTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    // Drawing charts would take longer than all the rest.
    private ExperimentDefinition _definition = TestExperiments.Definition with { Charts = [] };

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("Run", "long")]
    public async Task A_run_that_fails_is_recorded_with_its_reason_and_the_others_continue()
    {
        _definition = TestExperiments.Definition;

        var failed = await RunAsync(bench: combination => combination.Contains("low", StringComparison.Ordinal)
            ? throw new ProblemException("no luck,\nnone")
            : TestExperiments.Outcome(50));

        Assert.Equal(4, failed);
        Assert.Equal(8, Directory.GetFiles(_directory.File("raw")).Length);
        Assert.Equal("no luck, none", RawRun.Load(_directory.File("raw/leaders=reputation,load=low.1.json")).Failure);
        Assert.Contains("\"no luck, none\"", await File.ReadAllTextAsync(_directory.File("results.csv")), StringComparison.Ordinal);
        Assert.Contains("round-robin,low,0,2,,", await File.ReadAllTextAsync(_directory.File("summary.csv")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_run_whose_checks_fail_keeps_its_results_and_does_not_count()
    {
        _definition = TestExperiments.Definition;
        var outcome = TestExperiments.Outcome(50);

        Assert.Equal(8, await RunAsync(bench: _ => outcome with { Report = outcome.Report with { Lost = 1 } }));

        var run = RawRun.Load(_directory.File("raw/leaders=reputation,load=low.1.json"));
        Assert.Equal(("check failed: 1 acknowledged commands are lost", 50), (run.Failure, run.Report!.ThroughputRps));
        Assert.False(File.Exists(_directory.File("a.png")));
    }

    [Fact]
    public async Task An_error_that_would_affect_every_run_ends_the_experiment_and_is_not_recorded()
    {
        var problem = await Assert.ThrowsAsync<ProblemException>(() => RunAsync(bench: _ => throw ProblemException.Usage("port 4053 is in use")));

        Assert.Equal("port 4053 is in use", problem.Message);
        Assert.Empty(Directory.GetFiles(_directory.File("raw")));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_summary_has_the_median_the_minimum_and_the_maximum_of_the_repeats()
    {
        var throughput = 0;
        await RunAsync(repeats: 3, bench: _ => TestExperiments.Outcome(throughput += 100), seed: 0, only: "leaders=reputation,load=low");

        var lines = await File.ReadAllLinesAsync(_directory.File("summary.csv"));
        var (names, figures) = (lines[0].Split(','), lines[3].Split(','));
        Assert.Equal(["reputation", "low", "3", "0"], figures[..4]);
        Assert.Equal(["200", "100", "300"], figures[Array.IndexOf(names, "throughput_rps_median")..][..3]);
        // Half a second of CPU time for 200 commands.
        Assert.Equal("2500", figures[Array.IndexOf(names, "replica_user_us_median")]);
        Assert.Equal(4, (await File.ReadAllLinesAsync(_directory.File("results.csv"))).Length);
    }

    [Fact]
    public async Task The_retained_throughput_is_the_median_ratio_of_the_pairs_in_which_both_runs_succeeded()
    {
        const string Only = "crash,replicas=4";
        _definition = TestExperiments.Paired;
        // Each baseline precedes its run. The last baseline fails its check, and the ratio of the medians would be 0.45.
        var outcomes = new Queue<BenchOutcome>(((double[])[100, 90, 200, 20, 400, 240, 1, 90]).Select(TestExperiments.Outcome)
            .Select((outcome, i) => outcome with { Report = outcome.Report with { Consistent = i != 6 } }));

        await RunAsync(repeats: 4, _ => outcomes.Dequeue(), only: Only);
        Run().WriteSection(_definition.Plan(repeats: 4, seed: 1, Only), _directory.File("page.md"), "command");

        Assert.EndsWith(",0.6,0.1,0.9", (await File.ReadAllLinesAsync(_directory.File("summary.csv")))[3], StringComparison.Ordinal);
        Assert.Contains("| crash | 4 | 0.6 |", await File.ReadAllTextAsync(_directory.File("page.md")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_experiment_replaces_its_own_section_of_a_page_and_nothing_else()
    {
        var (page, plan) = (_directory.File("page.md"), _definition.Plan(repeats: 2, seed: 1, only: "load=low"));
        await File.WriteAllTextAsync(page, "# Before\n");
        await RunAsync();
        Run().WriteSection(plan, page, "first command");
        await File.AppendAllTextAsync(page, "After\n");

        Run().WriteSection(plan, page, "second command");

        var text = await File.ReadAllTextAsync(page);
        Assert.StartsWith("# Before\n\n<!-- experiment small -->\n`second command`\n", text, StringComparison.Ordinal);
        Assert.Contains($"on {Environment.ProcessorCount} CPU cores (", text, StringComparison.Ordinal);
        Assert.EndsWith("|\n| reputation | low | 10 | 50 | 99 |\n\n<!-- end of small -->\nAfter\n", text, StringComparison.Ordinal);
        await File.WriteAllTextAsync(page, "<!-- experiment small -->\nNotes\n");
        Assert.Throws<ProblemException>(() => Run().WriteSection(plan, page, "third command"));
    }

    [Theory]
    [InlineData(1, 123_456.7, "Each row is one run, ", "| 123,000 |")]
    [InlineData(2, 4.567, "Each row is the median of 2 runs, ", "| 4.57 |")]
    public async Task A_section_names_the_version_and_the_repeats_and_has_three_significant_digits(
        int repeats, double throughput, string caption, string cell)
    {
        var page = _directory.File("page.md");
        await RunAsync(repeats, _ => TestExperiments.Outcome(throughput));

        Run().WriteSection(_definition.Plan(repeats, seed: 1, only: null), page, "command");

        var text = await File.ReadAllTextAsync(page);
        Assert.Contains(caption, text, StringComparison.Ordinal);
        Assert.Matches(@"with version \d+\.\d+\.\d+\S* on ", text);
        Assert.Contains(cell, text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_output_and_the_section_list_the_settings_that_the_stored_runs_changed()
    {
        var (file, page) = (_directory.File("plain.json"), _directory.File("page.md"));
        await File.WriteAllTextAsync(file, """{ "name": "plain", "description": "One run" }""");
        _definition = ExperimentFile.Load(file);
        var outcome = TestExperiments.Outcome(100);
        await RunAsync(repeats: 1, _ => outcome with { Report = outcome.Report with { ChangedSettings = [new("size", "2", "1")] } });

        var result = await BenchmarksProgram.RunInProcessAsync("experiment", file, "--out", _directory.Path, "--markdown", page);

        Assert.Contains("changed: size = 2 (default: 1)", result.Succeeded(), StringComparison.Ordinal);
        Assert.Contains("Changed settings: size = 2 (default: 1).", await File.ReadAllTextAsync(page), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_command_writes_the_same_section_to_every_page_that_it_is_given()
    {
        var file = _directory.File("plain.json");
        await File.WriteAllTextAsync(file, """{ "name": "plain", "description": "One run" }""");
        _definition = ExperimentFile.Load(file);
        // The command resumes the experiment, finds its run complete, and so starts no cluster.
        await RunAsync(repeats: 1);
        string[] pages = [_directory.File("a.md"), _directory.File("b.md")];

        var result = await BenchmarksProgram.RunInProcessAsync("experiment", file, "--out", _directory.Path, "--markdown", pages[0], "--markdown", pages[1]);

        result.Succeeded();
        var first = await File.ReadAllTextAsync(pages[0]);
        Assert.Contains("| 100 | 50 | 99 |", first, StringComparison.Ordinal);
        Assert.Equal(first, await File.ReadAllTextAsync(pages[1]));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Charts_of_all_kinds_are_drawn_from_the_files_of_the_runs()
    {
        await RunAsync();
        _definition = TestExperiments.Definition;

        Run().WriteResults();

        Assert.Equal(
            Chart.Kinds.Keys.Order(StringComparer.Ordinal), _definition.Charts.Select(chart => chart.Kind).Order(StringComparer.Ordinal));
        Assert.All(_definition.Charts, chart => Assert.Equal((1200, 750), SizeOf(_directory.File($"{chart.File}.png"))));
    }

    [Fact]
    public async Task A_file_that_is_not_a_result_is_reported()
    {
        await RunAsync();
        var file = _directory.File("raw/leaders=reputation,load=low.1.json");
        await File.WriteAllTextAsync(file, "{}");

        Assert.StartsWith($"{file} is not the result of a run", (await Assert.ThrowsAsync<ProblemException>(() => RunAsync())).Message, StringComparison.Ordinal);
    }

    private Task<int> RunAsync(int repeats = 2, Func<string, BenchOutcome>? bench = null, int seed = 1, string? only = null) =>
        Run(bench).RunAsync(_definition.Plan(repeats, seed, only), CancellationToken.None);

    private ExperimentRun Run(Func<string, BenchOutcome>? bench = null) => new(_definition, _directory.Path, combination => Task.FromResult(
        bench?.Invoke(combination.Name) ?? TestExperiments.Outcome(combination.Name.Contains("low", StringComparison.Ordinal) ? 10 : 100)));

    // In a PNG, the width and height follow the signature and the first chunk's length and name.
    private static (int Width, int Height) SizeOf(string file)
    {
        var bytes = File.ReadAllBytes(file);
        Assert.Equal("PNG"u8.ToArray(), bytes[1..4]);
        return (BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(16)), BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(20)));
    }
}
