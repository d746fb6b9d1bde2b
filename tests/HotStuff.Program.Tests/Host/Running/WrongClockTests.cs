using Akka.Configuration;
using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.Released.Tests;
using HotStuff.StateMachine;

namespace HotStuff.Host.Tests.Running;

[Trait("Run", "long")]
public sealed class WrongClockTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Status_names_a_wrong_clock_before_any_block_is_proposed()
    {
        var (genesis, keys) = KeyGenerator.Create("late", 2, address: PortPlan.From(FreePorts.BasePort(2)).Local);
        genesis.Save(_directory.File("genesis.json"));
        var settings = NodeSettings.From(ConfigurationFactory
            .ParseString("hotstuff { durability = memory, ops.enabled = off, log-level = off }").WithFallback(NodeConfiguration.Reference));
        HostRuntime[] runtimes = [HostRuntime.Default, new EarlierRuntime(TimeProvider.System.GetUtcNow().AddMinutes(-10))];
        var nodes = await Task.WhenAll(keys.Zip(runtimes, (key, runtime) => ReplicaNode.StartCheckedAsync(
            new NodeEnvironment(runtime), _ => { }, settings, genesis, key.CreateSigner(), new KeyValueStore(), [], null, null, default)));
        try
        {
            var status = await Tool.RunAsync("status", "--genesis", _directory.File("genesis.json"));

            Assert.Matches(
                @"^  r1: the clock is at least (5\d\d|600) s behind this machine's",
                Assert.Single(status.Output.Split('\n'), line => line.Contains("this machine's", StringComparison.Ordinal)));
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.StopAsync()));
        }
    }
}
