using System.Text.RegularExpressions;

namespace HotStuff.Web.Tests;

/// <summary>The alerts that people load into Prometheus. That they fire is tested by tests/prometheus/run.sh.</summary>
public sealed partial class AlertTests
{
    private static readonly string Rules = Checkout.Read("docker/prometheus/alerts.yml");

    [Fact]
    public void Documentation_and_file_have_the_same_alerts()
    {
        var served = Rule().Matches(Rules).Select(alert => Describe(alert, "docs")).Order(StringComparer.Ordinal).ToArray();
        var documented = Row().Matches(Checkout.Read("docs/reference/metrics.md")).Select(alert => Describe(alert, "docs/reference"));

        Assert.NotEmpty(served);
        Assert.Equal(Rules.Split("- alert:").Length - 1, served.Length);
        Assert.Equal(served, documented.Order(StringComparer.Ordinal));

        static string Describe(Match alert, string folder) => $"{alert.Groups["name"]} {alert.Groups["time"]} {alert.Groups["severity"]} "
            + Path.GetFullPath(Path.Combine(folder, alert.Groups["link"].Value));
    }

    [Fact]
    public void Alerts_and_their_tests_ask_for_metrics_that_exist()
    {
        var documented = MetricsTests.Documented(Checkout.Read("docs/reference/metrics.md"));
        var asked = MetricsTests.Asked().Matches(Rules + Checkout.Read("tests/prometheus/alerts.test.yml")).Select(match => match.Value).Distinct().ToArray();

        Assert.NotEmpty(asked);
        Assert.All(asked, name => Assert.True(documented.ContainsKey(name), name));
    }

    [Fact]
    public void Each_alert_is_tested()
    {
        var tests = Checkout.Read("tests/prometheus/alerts.test.yml");

        Assert.All(Rule().Matches(Rules), rule => Assert.Contains($"alertname=\"{rule.Groups["name"].Value}\"", tests, StringComparison.Ordinal));
    }

    [Fact]
    public void Prometheus_asks_every_replica_of_the_compose_file()
    {
        var asked = Checkout.Read("docker/prometheus/prometheus.yml");
        var replicas = Service().Matches(Checkout.Read("docker/docker-compose.yml")).Select(match => match.Groups["name"].Value).ToArray();

        Assert.Equal(5, replicas.Length);
        Assert.All(replicas, replica => Assert.Matches($"\"{replica}(:8080)?\"", asked));
    }

    [GeneratedRegex(
        """- alert: (?<name>\w+)\n.*?(        for: (?<time>\w+)\n)?        labels: \{ severity: (?<severity>\w+) \}\n.*?          manual: docs/(?<link>\S+)""",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex Rule();

    [GeneratedRegex(
        @"(?<=^\| (?<severity>critical|warning) \|.*\n(\|.*\n)+)\| \[`(?<name>HotStuff\w+)`\]\((?<link>[^)]+)\) \| [^|]+ \| (?<time>\w*) ?\|",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex Row();

    [GeneratedRegex(@"^  (?<name>replica-\d):$", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Service();
}
