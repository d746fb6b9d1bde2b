using HotStuff.Hosting.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Hosting.Tests;

[Trait("Run", "long")]
public sealed class HostClientTests : IDisposable
{
    private readonly TestChain _chain = new();

    public void Dispose() => _chain.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_second_client_fails_the_host_only_if_it_is_for_another_chain(bool isOther)
    {
        using var other = new TestChain();
        (isOther ? other : _chain).Genesis.Save(_chain.File("second.json"));
        using var host = _chain.Host(services: services => services.AddTypedClient(client => client.GenesisFile = "second.json"));

        var failure = Record.Exception(host.Services.GetRequiredService<IHotStuffClient>);

        Assert.Equal(isOther ? true : null, failure?.Message.Contains("second chain", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_command_that_fails_before_the_hosts_replica_has_started_says_so()
    {
        using var host = _chain.Host(services: services => services.AddHotStuffClient(client => client.ConnectTimeout = TimeSpan.FromMilliseconds(100)));

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => host.Services.GetRequiredService<IHotStuffClient>().SubmitAsync(new byte[1]).AsTask());

        Assert.Contains("replica has not started", failure.Message, StringComparison.Ordinal);
        Assert.False(failure.MayHaveRun);
    }
}
