using HotStuff.Cluster;
using HotStuff.Typed;
using HotStuff.Typed.Tests.Traced;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HotStuff.PrivateValues.Tests;

public sealed class HostTests
{
    [Theory]
    [InlineData("Listen", "6553", "an IP address and a port")]
    [InlineData("Listen", "0.0.0.0", "an IP address and a port")]
    [InlineData("Enabled", "perhaps", "true, false")]
    [InlineData("Hosts", "b.example", "as in Hosts:beta")]
    [InlineData("Hosts:beta", "https://b.example/", "a host name or an IP address")]
    [InlineData("Folder", "private", "no such setting")]
    public void A_wrong_setting_is_named(string key, string value, string expected)
    {
        var settings = new ConfigurationBuilder().AddInMemoryCollection([new($"{PrivateValueOptions.Section}:{key}", value)]).Build();

        var message = Assert.Throws<SettingsException>(() => PrivateValueOptions.Read(settings)).Message;

        Assert.StartsWith($"{PrivateValueOptions.Section}:{key}", message, StringComparison.Ordinal);
        Assert.Contains(expected, message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task An_observer_runs_the_members_program_and_holds_no_values()
    {
        await using var chain = await ObservedChain.StartAsync();
        PrivateValueClient? values = null;

        await chain.StartObserverAsync(builder => builder.Services.AddPrivateValues().AddHostedService(services =>
        {
            values = services.GetRequiredService<PrivateValueClient>();
            return new Idle();
        }));

        var refusal = await Assert.ThrowsAsync<RefusedException>(() => values!.ShareJsonAsync(1, []));
        Assert.True(refusal.Is(PrivateValueProblem.ValueForbidden), refusal.Message);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_test_kit_also_holds_values_for_a_cluster()
    {
        await using var cluster = await TestCluster.CreateAsync<ValueWorld.Rules>(new() { Replicas = 1, Authorities = ["alpha", "beta"] });
        var hosts = new TestPrivateValues();
        var (alpha, beta) = (await hosts.StartAsync(cluster.As("alpha")), await hosts.StartAsync(cluster.As("beta")));

        var value = await alpha.ShareJsonAsync(1250, ["beta"]);
        await new TypedClient(cluster.As("alpha")).SendAsync(new ValueWorld.Store(value));

        Assert.Equal(1250, await beta.OpenJsonAsync<int>(value));
    }

    private sealed class Idle : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
