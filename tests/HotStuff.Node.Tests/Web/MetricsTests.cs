using System.Text.RegularExpressions;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Transport;

namespace HotStuff.Web.Tests;

/// <summary>The metrics that dashboards collect.</summary>
[Trait("Run", "long")]
public sealed partial class MetricsTests
{
    [Fact]
    public async Task The_quotas_and_their_use_are_exported()
    {
        await using var server = await ServerUnderTest.StartAsync();

        var served = await server.Client.GetStringAsync("/metrics");

        Assert.Matches("hotstuff_storage_used_bytes{[^}]*member=\"all\"[^}]*} 81000", served);
        Assert.Matches("hotstuff_history_used_bytes{[^}]*member=\"all\"[^}]*} 5000", served);
        Assert.Matches("hotstuff_storage_quota_bytes{[^}]*} 100000", served);
        Assert.Matches("hotstuff_responses_used_bytes{[^}]*commands=\"withId\"[^}]*} 700", served);
        Assert.Matches("hotstuff_responses_limit_bytes{[^}]*commands=\"withId\"[^}]*} 900", served);
    }

    [Fact]
    public async Task A_hung_request_is_exported_until_it_returns()
    {
        await using var server = await ServerUnderTest.StartAsync();
        var healthy = server.Node.Report;
        Hang(server);

        var served = await server.Client.GetStringAsync("/metrics");

        Assert.Matches("hotstuff_hung_height{kind=\"query\",member=\"beta\",name=\"Find\"[^}]*} 22", served);
        Assert.Matches("hotstuff_banned_reads{[^}]*name=\"Find\"[^}]*} 1", served);
        server.Node.Report = healthy;
        await Eventually.Holds(async () => !(await server.Client.GetStringAsync("/metrics")).Contains("hung_height{", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Documentation_and_metrics_are_of_the_same_names_and_types()
    {
        await using var server = await ServerUnderTest.StartAsync();
        // Metrics that are recorded at an event exist only after the first such event.
        NodeInstruments.CommitLatency.Record(0.01, NodeInstruments.Tag(server.Node.Self));
        NodeInstruments.BlockCommands.Record(4, NodeInstruments.Tag(server.Node.Self));
        server.Node.Expiries[Expiring.HttpCertificate] = () => DateTimeOffset.UnixEpoch;
        server.Node.Counters.Values = new(0, 0, [], []);
        Hang(server);
        GC.Collect();
        Assert.Throws<InvalidOperationException>(Fail);

        var served = Types(await server.Client.GetStringAsync("/metrics"));
        var documented = Documented(Checkout.Read("docs/reference/metrics.md"));

        Assert.Equal(documented, served);
    }

    [Fact]
    public async Task The_dashboard_asks_for_metrics_that_exist()
    {
        var documented = Documented(Checkout.Read("docs/reference/metrics.md"));
        var dashboard = Checkout.Read("docker/grafana/dashboards/hotstuff.json");
        var asked = Asked().Matches(dashboard).Select(match => match.Value).Distinct().ToArray();

        Assert.NotEmpty(asked);
        Assert.All(asked, name => Assert.True(documented.ContainsKey(name) || documented.GetValueOrDefault(name.Replace("_bucket", "", StringComparison.Ordinal)) == "histogram", name));
    }

    [Fact]
    public async Task The_counters_of_the_node_are_exported()
    {
        await using var server = await ServerUnderTest.StartAsync();
        server.Node.Counters.Entered(EntryReason.TimeoutCertificate);
        server.Node.Counters.Refused(Refusal.BadSignature);
        server.Node.Counters.Unpaid(new ReplicaId(2), 300);
        server.Node.Counters.Unpaid(new ReplicaId(2), 400);
        server.Node.Counters.Values = new(Missing: 2, SetAside: 3, [], []);
        server.Node.Links.Count(LinkRefusal.TooMany);
        TransportCounters.Of(server.Node.ConsensusSystem).Count(TransportRefusal.NotAPeer);

        var metrics = await server.Client.GetStringAsync("/metrics");

        Assert.Equal(12, Value(metrics, "hotstuff_view"));
        Assert.Equal(8, Value(metrics, "hotstuff_executed_height"));
        Assert.Equal(7, Value(metrics, "hotstuff_archived_height"));
        Assert.Matches("hotstuff_validator_unpaid_bytes_total{[^}]*validator=\"r2\"} 700", metrics);
        Assert.Equal(1_800_000_000, Value(metrics, "hotstuff_last_backup_timestamp_seconds"));
        Assert.Equal(70, Value(metrics, "hotstuff_commands_total"));
        Assert.Equal(512, Value(metrics, "hotstuff_mempool_bytes"));
        Assert.Equal(1, Value(metrics, "hotstuff_ready"));
        Assert.Equal((2, 3), (Value(metrics, "hotstuff_values_missing"), Value(metrics, "hotstuff_values_set_aside")));
        Assert.Equal(1, Value(metrics, "hotstuff_views_entered_total", "timeoutCertificate"));
        // A rate over a series that begins with its first event misses that event.
        Assert.Equal(0, Value(metrics, "hotstuff_views_entered_total", "start"));
        Assert.Equal(1, Value(metrics, "hotstuff_refusals_total", "badSignature"));
        Assert.Equal(0, Value(metrics, "hotstuff_refusals_total", "oldView"));
        Assert.Equal(1, Value(metrics, "hotstuff_link_refusals_total", "tooMany"));
        Assert.Equal(1, Value(metrics, "hotstuff_transport_refusals_total", "notAPeer"));
    }

    [Fact]
    public async Task A_validator_exports_what_it_sees_of_each_validator()
    {
        await using var server = await ServerUnderTest.StartAsync();
        server.Node.Report = SampleNode.WithPeers(server.Node.Report!, [0, 2], silent: [3]);

        var metrics = await server.Client.GetStringAsync("/metrics");

        Assert.Equal((1, 3, 1), (Value(metrics, "hotstuff_voting"), Value(metrics, "hotstuff_quorum"), Value(metrics, "hotstuff_max_faulty")));
        Assert.All(["r0\"} 1", "r1\"} 1", "r2\"} 1", "r3\"} 0"], end => Assert.Contains($"validator=\"{end}", metrics, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Every_name_and_outcome_of_a_service_has_a_series()
    {
        await using var server = await ServerUnderTest.StartAsync();
        server.Node.Counters.Requests!.Add(19, StateMachine.RequestOutcome.NoRoom, TimeSpan.FromMilliseconds(250));

        var lines = (await server.Client.GetStringAsync("/metrics")).Split('\n');

        Assert.Equal(20 * 10, lines.Count(line => line.StartsWith("hotstuff_requests_total{name=", StringComparison.Ordinal)));
        Assert.Contains("hotstuff_requests_total{name=\"Pay19\",outcome=\"noRoom\",replica=\"r1\"} 1", lines);
        Assert.Contains("hotstuff_request_time_seconds_total{name=\"Pay19\",replica=\"r1\"} 0.25", lines);
        Assert.Contains("hotstuff_table_operations_peak{name=\"Pay19\",replica=\"r1\"} 70", lines);
        Assert.Contains("hotstuff_table_operations_limit{replica=\"r1\"} 100", lines);
    }

    [Fact]
    public async Task Metrics_of_an_unresponsive_replica_are_omitted_rather_than_stale()
    {
        var time = new ManualTime();
        await using var server = await ServerUnderTest.StartAsync(time: time);
        server.Node.Report = null;

        using var answer = await server.WaitInVainAsync(time, HttpMethod.Get, "/metrics");
        var metrics = await answer.Content.ReadAsStringAsync();

        Assert.Equal(0, Value(metrics, "hotstuff_answering"));
        Assert.DoesNotContain("\nhotstuff_view{", metrics, StringComparison.Ordinal);
        Assert.Equal(0, Value(metrics, "hotstuff_blocks_total"));
    }

    [PlatformFact(Needs.Linux)]
    public async Task A_file_with_several_hard_links_counts_once()
    {
        await using var server = await ServerUnderTest.StartAsync();
        var data = new DirectoryInfo(server.Node.DataDirectory!);
        var live = Path.Combine(data.CreateSubdirectory("live").FullName, "1.sst");
        File.WriteAllBytes(live, new byte[700]);
        File.Copy(live, Path.Combine(data.FullName, "copy"));
        Assert.Equal(0, SystemProgram.Run("ln", live, data.CreateSubdirectory("checkpoint").FullName));

        var metrics = await server.Client.GetStringAsync("/metrics");

        Assert.Equal(1400, Value(metrics, "hotstuff_data_directory_bytes"));
    }

    [Fact]
    public async Task Expiry_times_and_disk_space_are_exported()
    {
        await using var server = await ServerUnderTest.StartAsync();
        server.Node.Expiries[Expiring.GatewayGrant] = () => DateTimeOffset.FromUnixTimeSeconds(1_900_000_000);
        var data = new DirectoryInfo(server.Node.DataDirectory!);
        File.WriteAllBytes(Path.Combine(data.CreateSubdirectory("snapshots").FullName, "a"), new byte[700]);
        File.WriteAllBytes(Path.Combine(data.FullName, "b"), new byte[77]);

        var metrics = await server.Client.GetStringAsync("/metrics");

        Assert.Equal(1_900_000_000, Value(metrics, "hotstuff_expiry_timestamp_seconds"));
        Assert.Contains("of=\"gatewayGrant\"", metrics, StringComparison.Ordinal);
        Assert.Equal(777, Value(metrics, "hotstuff_data_directory_bytes"));
        Assert.InRange(Value(metrics, "hotstuff_data_free_bytes"), 1, 1e18);
        Assert.InRange(Value(metrics, "hotstuff_archive_free_bytes"), 1, 1e18);

        server.Node.RemoveData();
        // The response is cached for a moment.
        await Eventually.Holds(async () =>
            !(await server.Client.GetStringAsync("/metrics")).Contains("\nhotstuff_data_", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData(7, 7)]
    public async Task The_height_of_a_divergence_is_exported(int? height, double expected)
    {
        await using var server = await ServerUnderTest.StartAsync();
        var report = server.Node.Report!;
        server.Node.Report = report with
        {
            Status = report.Status with { DivergedAt = height is { } number ? new Consensus.Height(number) : null },
        };

        Assert.Equal(expected, Value(await server.Client.GetStringAsync("/metrics"), "hotstuff_diverged_height"));
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData(-15, -15)]
    [Trait("Run", "long")]
    public async Task The_clock_difference_is_exported(int? seconds, double expected)
    {
        await using var server = await ServerUnderTest.StartAsync();
        var report = server.Node.Report!;
        server.Node.Report = report with
        {
            Protocol = report.Protocol! with { ClockDifference = seconds is { } difference ? TimeSpan.FromSeconds(difference) : null },
        };

        Assert.Equal(expected, Value(await server.Client.GetStringAsync("/metrics"), "hotstuff_clock_difference_seconds"));
    }

    private static void Hang(ServerUnderTest server)
    {
        var (request, report) = (new NamedRequest(CallKind.Query, "Find", "beta", new Height(22)), server.Node.Report!);
        server.Node.Report = report with { Status = report.Status with { Hung = request } };
        server.Node.Counters.Bans = new([new(request, "", 0, Arguments: "", Chances: 0, DateTimeOffset.MaxValue)], TimeProvider.System, _ => { });
    }

    private static void Fail() => throw new InvalidOperationException("counted by the runtime");

    private static double Value(string metrics, string name, string? reason = null)
    {
        var line = Assert.Single(metrics.Split('\n'), line =>
            line.StartsWith(name + "{", StringComparison.Ordinal) && line.Contains("replica=\"r1\"", StringComparison.Ordinal) && (reason is null || line.Contains($"reason=\"{reason}\"", StringComparison.Ordinal)));
        return double.Parse(line[(line.IndexOf('}', StringComparison.Ordinal) + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0], System.Globalization.CultureInfo.InvariantCulture);
    }

    private static SortedDictionary<string, string> Types(string metrics) => Pairs(Type(), metrics);

    internal static SortedDictionary<string, string> Documented(string text) => new(
        Row().Matches(text)
            .SelectMany(row => row.Groups["name"].Captures.Select(name => (name.Value, row.Groups["type"].Value.ToLowerInvariant())))
            .ToDictionary(StringComparer.Ordinal),
        StringComparer.Ordinal);

    private static SortedDictionary<string, string> Pairs(Regex pattern, string text)
    {
        var pairs = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (Match match in pattern.Matches(text))
            pairs.Add(match.Groups["name"].Value, match.Groups["type"].Value);
        return pairs;
    }

    [GeneratedRegex("^# TYPE (?<name>(hotstuff|dotnet)[^ ]*) (?<type>[a-z]+)", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Type();

    [GeneratedRegex("(hotstuff|dotnet)_[a-z_]+", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    internal static partial Regex Asked();

    [GeneratedRegex(@"^\* (?<type>Gauge|Counter|Histogram)s:( `(?<name>[a-z0-9_]+)`,?)+", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Row();
}
