using HotStuff.Crypto;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using static HotStuff.Typed.Tests.ExhaustedMemoryTests;

namespace HotStuff.Typed.Tests;

public sealed class OldExhaustedMemoryTests
{
    private readonly int[] _extra = new int[4];

    private TestClusterOptions Options => new()
    {
        Chain = ChainOptions.Default,
        Configure = (replica, host) => host.Services.AddSingleton(new Shortage(_extra[replica])).AddLogging(log => log.ClearProviders()),
    };

    [Fact]
    [Trait("Run", "long")]
    public async Task In_typed_format_3_a_replica_on_which_alone_an_ordered_query_fails_reports_it_and_a_restart_repairs_it()
    {
        _extra[1] = All;
        await using var cluster = await TestCluster.CreateAsync<Lists>(Options with { TypedFormat = 3 });
        var options = new ClientOptions { Genesis = Genesis.Load(cluster.GenesisFile) };

        Assert.Equal(0, (await new TypedClient(cluster.Client).ReadWithNumberAsync(new First(0))).Answer);
        await Eventually.Holds(async () =>
            (await HotStuffClient.AskStatusAsync(options, includeDigest: false, TimeSpan.FromSeconds(5))).Replicas[1]?.DivergedAt is not null);

        _extra[1] = 0;
        await cluster.StartAsync(1);
        await cluster.WhenSameStateAsync();
    }
}
