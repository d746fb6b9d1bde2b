using System.Collections;

namespace HotStuff.Host.Tests;

/// <summary>The environment variables that containers of Akka.NET's Lighthouse set.</summary>
public sealed class SeedCommandTests
{
    [Fact]
    public void Lighthouse_variables_are_supported_and_HOTSTUFF_variables_override_them()
    {
        var translated = SeedCommand.Translate(new Hashtable
        {
            ["CLUSTER_IP"] = "seed-1",
            ["CLUSTER_PORT"] = "4055",
            ["CLUSTER_SEEDS"] = "[akka.tcp://ops@seed-1:4053, \"akka.tcp://ops@seed-2:4053\",seed-3:4053]",
            ["HOTSTUFF__OPS__PORT"] = "4056",
        });

        Assert.Equal("seed-1", translated["HOTSTUFF__OPS__HOST"]);
        Assert.Equal("4056", translated["HOTSTUFF__OPS__PORT"]);
        Assert.Equal("seed-1:4053,seed-2:4053,seed-3:4053", translated["HOTSTUFF__OPS__SEEDS"]);
    }

    [Theory]
    [InlineData("[::1]:4053,[::1]:4054")]
    [InlineData("[akka.tcp://ops@[::1]:4053, akka.tcp://ops@[::1]:4054]")]
    public void Seeds_of_Lighthouse_may_have_IPv6_addresses(string seeds) =>
        Assert.Equal("[::1]:4053,[::1]:4054", SeedCommand.Translate(new Hashtable { ["CLUSTER_SEEDS"] = seeds })["HOTSTUFF__OPS__SEEDS"]);
}
