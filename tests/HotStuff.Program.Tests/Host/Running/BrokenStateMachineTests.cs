using System.Buffers;
using Akka.Configuration;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Host.Tests.Running;

[Trait("Run", "long")]
[Collection(nameof(Alone))]
[ReplacesConsole]
public sealed class BrokenStateMachineTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_log_has_the_exception_and_stack_trace_of_a_state_machine_also_on_replay(bool isSerilog)
    {
        var (genesis, keys) = KeyGenerator.Create("broken", 1, address: PortPlan.From(FreePorts.BasePort(1)).Local);
        using var signer = keys[0].CreateSigner();
        var settings = NodeSettings.From(ConfigurationFactory
            .ParseString($"hotstuff {{ durability = os, ops.enabled = off, data-directory = {HoconPath.Quote(_directory.File("data"))} }}")
            .WithFallback(NodeConfiguration.Reference));
        if (isSerilog)
            settings = NodeLog.WithActors(settings);
        foreach (var file in (string[])[_directory.File("first.log"), _directory.File("second.log")])
        {
            // Console.Out, where Akka's own logger writes, goes to the same file.
            await using (NodeLog.Create(new LogControl("info"), "r0", new LogFileSettings(file)))
            {
                var node = await ReplicaNode.StartAsync(settings, genesis, signer, new Broken());
                if (file.EndsWith("first.log", StringComparison.Ordinal))
                    await SubmitAsync(genesis, node);
                var exit = await node.WhenStopped.WaitAsync(RunningCluster.Bound);
                Assert.Matches(@"at command 0 of the block at height \d+: the dog ate it\. Nothing is lost, .* install a binary", exit.Failure);
            }

            var log = await File.ReadAllTextAsync(file);
            Assert.Contains($"{typeof(HomeworkException)}: the dog ate it", log, StringComparison.Ordinal);
            Assert.Contains($"at {typeof(Broken)}.Apply(".Replace('+', '.'), log, StringComparison.Ordinal);
        }
    }

    private static async Task SubmitAsync(Genesis genesis, ReplicaNode node)
    {
        await using var client = await HotStuffClient.ConnectAsync(new ClientOptions { Genesis = genesis });
        var submitted = client.SubmitAsync("anything"u8.ToArray());
        await node.WhenStopped.WaitAsync(RunningCluster.Bound);
        Assert.False(submitted.IsCompletedSuccessfully);
    }

    private sealed class HomeworkException() : Exception("the dog ate it");

    private sealed class Broken : IStateMachine
    {
        public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result) => throw new HomeworkException();

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => throw new NotSupportedException();

        public void Snapshot(IBufferWriter<byte> destination)
        {
        }

        public void Restore(ReadOnlySpan<byte> snapshot)
        {
        }

        public Digest Digest() => default;
    }
}
