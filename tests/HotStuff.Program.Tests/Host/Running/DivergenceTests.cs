using System.Buffers;
using System.Text.Json;
using Akka.Configuration;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Host.Tests.Running;

[Trait("Run", "long")]
public sealed class DivergenceTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Status_names_the_replica_that_computed_another_result_and_exits_with_1()
    {
        var (genesis, keys) = KeyGenerator.Create("split", 4, address: PortPlan.From(FreePorts.BasePort(4)).Local);
        genesis.Save(_directory.File("genesis.json"));
        var settings = NodeSettings.From(ConfigurationFactory
            .ParseString("hotstuff { durability = memory, ops.enabled = off, log-level = off }").WithFallback(NodeConfiguration.Reference));
        var nodes = await Task.WhenAll(keys.Select((key, i) => ReplicaNode.StartAsync(settings, genesis, key.CreateSigner(), new Constant(i == 2))));
        try
        {
            await using var client = await HotStuffClient.ConnectAsync(new ClientOptions { Genesis = genesis });
            await client.SubmitAsync("anything"u8.ToArray());
            await Eventually.Holds(async () => (await nodes[2].ReportAsync(withDigest: false, CancellationToken.None)).Status.DivergedAt is not null);

            var status = await Tool.RunAsync("status", "--genesis", _directory.File("genesis.json"), "--json", _directory.File("status.json"));

            Assert.Equal(1, status.ExitCode);
            Assert.Matches(@"^hotstuff: r2: diverged from other replicas at block \d+", Assert.Single(status.ErrorLines));
            Assert.Matches(@"^\W*r2 .* \d+ diverged", Assert.Single(status.Output.Split('\n'), line => line.Contains("diverged", StringComparison.Ordinal) && !line.Contains("r2:", StringComparison.Ordinal)));
            using var json = JsonDocument.Parse(await File.ReadAllTextAsync(_directory.File("status.json")));
            Assert.Equal(
                [JsonValueKind.Null, JsonValueKind.Null, JsonValueKind.Number, JsonValueKind.Null],
                json.RootElement.EnumerateArray().Select(replica => replica.GetProperty("diverged_at").ValueKind));
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.StopAsync()));
        }
    }

    private sealed class Constant(bool isOdd) : IStateMachine
    {
        public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result) => result.Write(isOdd ? "odd"u8 : "even"u8);

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => throw new NotSupportedException();

        public void Snapshot(IBufferWriter<byte> destination)
        {
        }

        public void Restore(ReadOnlySpan<byte> snapshot)
        {
        }
    }
}
