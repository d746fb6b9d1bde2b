using System.Buffers;
using Akka.Configuration;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Host.Tests.Running;

public sealed class OwnSnapshotTests
{
    [Fact]
    [Trait("Run", "long")]
    public async Task A_state_machine_without_entries_restarts_from_its_own_snapshot_on_a_new_chain()
    {
        using var directory = new TemporaryDirectory();
        string[] options = ["--replicas", "1", "--snapshot-blocks", "16", "--base-port", $"{FreePorts.BasePort(1)}"];
        (await InProcess.RunAsync(["keygen", .. options, "--out", directory.Path])).Succeeded();
        var genesis = Genesis.Load(directory.File("genesis.json"));
        Assert.True(genesis.Limits.PagedCheckpoints);
        var config = ConfigurationFactory.ParseString($"{PlainClusterUnderTest.Settings}\nhotstuff.log-level = off");
        var settings = NodeSettings.From(config.WithFallback(NodeConfiguration.Reference)) with { DataDirectory = directory.File("data") };
        var submitted = 0;

        foreach (var isRestart in (bool[])[false, true])
        {
            var counter = new Counter();
            var signer = ReplicaKeyFile.Load(directory.File("replica-0.key"), genesis);
            await using var node = await ReplicaNode.StartAsync(settings, genesis, signer, counter);
            await using var client = await HotStuffClient.ConnectAsync(new ClientOptions { Genesis = genesis });
            await Eventually.Holds(async () =>
            {
                await client.SubmitAsync("count"u8.ToArray());
                submitted++;
                return (await client.StatusAsync(includeDigest: false, Eventually.Deadline))[0]?.Checkpoint > Height.Genesis;
            });

            Assert.Equal((submitted, isRestart), (counter.Count, counter.IsRestored));
        }
    }

    private sealed class Counter : IStateMachine
    {
        public int Count { get; private set; }

        public bool IsRestored { get; private set; }

        public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result) => Count++;

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => throw new NotSupportedException();

        public void Snapshot(IBufferWriter<byte> destination) => destination.Write(BitConverter.GetBytes(Count));

        public void Restore(ReadOnlySpan<byte> snapshot) => (Count, IsRestored) = (BitConverter.ToInt32(snapshot), true);
    }
}
