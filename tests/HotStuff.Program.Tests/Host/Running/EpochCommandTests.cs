using System.CommandLine;
using HotStuff.Consensus;

namespace HotStuff.Host.Tests.Running;

/// <summary>Operators reconfigure a running chain.</summary>
public sealed class EpochCommandTests
{
    [Fact]
    public void A_draft_is_named_after_its_epoch()
    {
        var option = DraftFile.Option();
        var command = new RootCommand { option };

        Assert.Equal("epoch-2.json", DraftFile.NameOf(command.Parse([]), option, new Epoch(2)));
        Assert.Equal("mine.json", DraftFile.NameOf(command.Parse(["--out", "mine.json"]), option, new Epoch(2)));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Of_two_competing_epoch_changes_only_the_applied_one_is_reported_as_begun()
    {
        var cluster = new PlainClusterUnderTest { Replicas = 1 };
        await cluster.InitializeAsync();
        try
        {
            var (first, second) = (cluster.File("first.json"), cluster.File("second.json"));
            (await cluster.RunAsync("epoch", "draft", "--command-bytes", "131072", "--out", first)).Succeeded();
            // Scripts for 0.4.0 name its typed format.
            Assert.EndsWith(
                "cannot go back to 3",
                (await cluster.RunAsync("epoch", "draft", "--batch", "1000", "--typed-format", "3", "--out", second)).FailedWith(2),
                StringComparison.Ordinal);
            (await cluster.RunAsync("epoch", "draft", "--batch", "1000", "--out", second)).Succeeded();
            (await Tool.RunAsync("epoch", "approve", "--yes", first, "--key", cluster.File("replica-0.key"))).Succeeded();
            Assert.Equal("epoch 1 has begun with r0\n", (await cluster.RunAsync("epoch", "submit", first)).Succeeded());

            Assert.Equal("epoch 1 has begun already\n", (await cluster.RunAsync("epoch", "submit", first)).Succeeded());
            Assert.Equal(
                "hotstuff: epoch 1 has begun with a different change, so this one was not applied: draft it again",
                (await cluster.RunAsync("epoch", "submit", second)).FailedWith(1));
            Assert.Empty((await cluster.RunAsync("epoch", "status", "--epoch", first)).ErrorLines);
            Assert.Equal(
                $"hotstuff: epoch 1 has begun with a different change than the one in {second}",
                Assert.Single((await cluster.RunAsync("epoch", "status", "--epoch", second)).ErrorLines));
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_forced_epoch_without_a_quorum_is_reported_as_begun_and_halted()
    {
        var cluster = new PlainClusterUnderTest();
        await cluster.InitializeAsync();
        try
        {
            // The new keys stay in the folder of the draft, where no node looks for them.
            Directory.CreateDirectory(cluster.File("draft"));
            var file = cluster.File("draft/epoch-1.json");
            (await cluster.RunAsync("epoch", "draft", "--rotate", "2,3", "--out", file)).Succeeded();
            await ApproveAsync(cluster, file, "replica-0.key", "replica-1.key", "replica-2.key", "draft/replica-2.key.next");
            Assert.DoesNotContain("--force", (await cluster.RunAsync("epoch", "submit", file)).FailedWith(1), StringComparison.Ordinal);

            const string Stands = "the chain is halted: 3 replicas must run in the epoch; missing: r2, r3";
            Assert.StartsWith(
                $"hotstuff: epoch 1 has begun, but {Stands}",
                (await cluster.RunAsync("epoch", "submit", file, "--force", "--wait", "15s")).FailedWith(1),
                StringComparison.Ordinal);
            Assert.Contains(Stands, (await cluster.RunAsync("epoch", "submit", file, "--wait", "1s")).FailedWith(1),
                StringComparison.Ordinal);
            Assert.Contains(Stands, (await cluster.RunAsync("epoch", "status")).Succeeded(), StringComparison.Ordinal);
            var log = await File.ReadAllTextAsync(cluster.File("log/replica-2.log"));
            Assert.Contains("the keys are not those of r2 in epoch 1", log, StringComparison.Ordinal);
            Assert.DoesNotContain("   at ", log, StringComparison.Ordinal);
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task An_epoch_that_would_stop_a_running_chain_is_refused()
    {
        var cluster = new PlainClusterUnderTest();
        await cluster.InitializeAsync();
        try
        {
            var file = cluster.File("epoch-1.json");
            (await cluster.RunAsync("epoch", "draft", "--remove", "2", "--out", file)).Succeeded();
            await ApproveAsync(cluster, file, "replica-0.key", "replica-1.key", "replica-3.key");
            Processes.Kill(cluster.PidOf(3));

            Assert.StartsWith(
                "hotstuff: the chain would stop without r3: 2 replicas would run, and 3 are needed",
                (await cluster.RunAsync("epoch", "submit", file)).FailedWith(1),
                StringComparison.Ordinal);
            (await cluster.RunAsync("kv", "incr", "n")).Succeeded();

            Processes.Kill(cluster.PidOf(2));
            Assert.Contains(
                "it may still begin when a quorum runs, so keep its new keys",
                (await cluster.RunAsync("epoch", "submit", file, "--wait", "1s")).FailedWith(1),
                StringComparison.Ordinal);
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Up_does_not_wait_for_a_replica_that_has_left()
    {
        var cluster = new PlainClusterUnderTest();
        await cluster.InitializeAsync();
        try
        {
            var file = cluster.File("epoch-1.json");
            (await cluster.RunAsync("epoch", "draft", "--remove", "3", "--out", file)).Succeeded();
            await ApproveAsync(cluster, file, "replica-0.key", "replica-1.key", "replica-2.key");
            (await cluster.RunAsync("epoch", "submit", file)).Succeeded();
            (await cluster.RunAsync("down")).Succeeded();

            var output = (await cluster.RunAsync("up")).Succeeded();

            Assert.StartsWith("r3 has left the chain", output, StringComparison.Ordinal);
            Assert.DoesNotContain("r3 started", output, StringComparison.Ordinal);
            (await cluster.RunAsync("kv", "incr", "n")).Succeeded();
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Up_does_not_wait_for_a_replacement_that_it_does_not_start()
    {
        var cluster = new PlainClusterUnderTest { Replicas = 2 };
        await cluster.InitializeAsync();
        try
        {
            var file = cluster.File("epoch-1.json");
            (await cluster.RunAsync("epoch", "draft", "--remove", "1", "--add", "1", "--out", file)).Succeeded();
            await ApproveAsync(cluster, file, "replica-0.key", "replica-1.key", "replica-2.key");
            using (var joined = HotStuffProcess.Start(
                "node", "--config", cluster.File("node.conf"), "--genesis", cluster.File("genesis.json"),
                "--key", cluster.File("replica-2.key"), "--data", cluster.File("data-2"), "--epoch", file))
            {
                await Processes.LineWithAsync(joined.StandardOutput, "ready");
                (await cluster.RunAsync("epoch", "submit", file)).Succeeded();
            }

            (await cluster.RunAsync("down")).Succeeded();

            var output = (await cluster.RunAsync("up")).Succeeded();

            Assert.StartsWith("r1 has left the chain\nr2 joined later", output, StringComparison.Ordinal);
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Up_takes_the_epoch_file_that_it_advises()
    {
        var cluster = new PlainClusterUnderTest();
        await cluster.InitializeAsync();
        try
        {
            var file = cluster.File("epoch-1.json");
            (await cluster.RunAsync("epoch", "draft", "--rotate", "0", "--out", file)).Succeeded();
            await ApproveAsync(cluster, file, "replica-1.key", "replica-2.key", "replica-3.key");
            (await cluster.RunAsync("epoch", "submit", file)).Succeeded();
            await Eventually.Holds(() => File.Exists(cluster.File("replica-0.key.epoch-0")));
            (await cluster.RunAsync("down")).Succeeded();
            Directory.Delete(cluster.File("data/replica-0"), recursive: true);
            File.Delete(Assert.Single(Directory.GetFiles(cluster.File("."), "*.epochs")));
            Assert.Contains("--epoch", (await cluster.RunAsync("up")).FailedWith(1), StringComparison.Ordinal);

            Assert.StartsWith("r0 started", (await cluster.RunAsync("up", "--epoch", file)).Succeeded(), StringComparison.Ordinal);
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }

    private static async Task ApproveAsync(ClusterUnderTest cluster, string file, params string[] keys)
    {
        foreach (var key in keys)
            (await Tool.RunAsync("epoch", "approve", "--yes", file, "--key", cluster.File(key))).Succeeded();
    }
}
