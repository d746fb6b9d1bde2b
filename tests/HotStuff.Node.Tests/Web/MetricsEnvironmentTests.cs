namespace HotStuff.Web.Tests;

/// <summary>The alerts depend on /metrics, so the variables that configure exports must not reach it.</summary>
[Collection(nameof(Alone))]
public sealed class MetricsEnvironmentTests
{
    [Fact]
    public async Task Disabling_the_SDK_of_OpenTelemetry_does_not_empty_the_metrics()
    {
        const string Variable = "OTEL_SDK_DISABLED";
        var before = Environment.GetEnvironmentVariable(Variable);
        try
        {
            Environment.SetEnvironmentVariable(Variable, "true");
            await using var server = await ServerUnderTest.StartAsync();

            Assert.Contains("\nhotstuff_ready{", await server.Client.GetStringAsync("/metrics"), StringComparison.Ordinal);
        }
        finally
        {
            Environment.SetEnvironmentVariable(Variable, before);
        }
    }
}
