using HotStuff.Hosting.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Hosting.Tests;

/// <summary>Four replicas in one process, each in a host of its own.</summary>
[Collection(nameof(Alone))]
[Trait("Run", "long")]
public sealed class SeveralReplicasTests : IDisposable
{
    private readonly TestChain _chain = new(replicas: 4);

    public void Dispose() => _chain.Dispose();

    [Fact]
    public async Task Replicas_in_one_process_agree_and_log_to_their_own_hosts()
    {
        var hosts = Enumerable.Range(0, 4).Select(i => _chain.Host(_chain.Settings(i))).ToList();
        await Task.WhenAll(hosts.Select(host => host.StartAsync()));

        var client = hosts[0].Services.GetRequiredService<IHotStuffClient>();
        Assert.Equal(7, await Counter.AddAsync(client, 7).WaitAsync(TestChain.Bound));
        Assert.Equal(8, await Counter.AddAsync(hosts[3].Services.GetRequiredService<IHotStuffClient>(), 1).WaitAsync(TestChain.Bound));

        // Every replica authenticates to the others, and never to itself.
        for (var i = 0; i < hosts.Count; i++)
        {
            var log = hosts[i].Services.GetRequiredService<LogLines>();
            await Eventually.Holds(() => Proofs(log).Count >= 3, $"r{i} knows all others");
            var others = Enumerable.Range(0, 4).Where(other => other != i).Select(other => $"r{other}");
            Assert.Equal(others, Proofs(log).Order(StringComparer.Ordinal));
        }

        await Task.WhenAll(hosts.Select(host => host.StopAsync()));
        foreach (var host in hosts)
            host.Dispose();
    }

    private static IReadOnlyCollection<string> Proofs(LogLines log) =>
        log.All.Where(line => line.Text.Contains("has proved its identity", StringComparison.Ordinal))
            .Select(line => line.Text[..2])
            .ToHashSet(StringComparer.Ordinal);
}
