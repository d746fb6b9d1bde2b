using HotStuff.Cluster;

namespace HotStuff.Host.Tests.Running;

/// <summary>Follows docs/operate/restore.md with real processes.</summary>
public sealed class DisasterRecoveryTests
{
    [Fact]
    [Trait("Run", "long")]
    public async Task False_checksums_in_a_copy_reach_no_seeded_replica_and_block_a_restore_only_until_they_are_ignored()
    {
        var cluster = new PlainClusterUnderTest { Replicas = 1 };
        await cluster.InitializeAsync();
        try
        {
            var (backup, data, seeded) = (cluster.File("false.backup"), cluster.File("data/replica-0"), cluster.File("seeded"));
            (await cluster.RunAsync("kv", "incr", "n")).Succeeded();
            using (var folder = new ChecksumFolder(data))
            {
                var page = folder.Read(0);
                page.Update(height => page.Find(height) is { } right ? right with { Outcome = 1 } : null, folder, flushes: false);
            }

            (await cluster.RunAsync("backup", backup)).Succeeded();
            string[] inspect = ["inspect", backup, "--genesis", cluster.File("genesis.json"), "--key-value"];

            Assert.Contains("pass --ignore-checksums", (await cluster.RunAsync("drill", backup, "--machine", "kv")).FailedWith(1), StringComparison.Ordinal);
            (await cluster.RunAsync("drill", backup, "--machine", "kv", "--ignore-checksums")).Succeeded();
            (await Tool.RunAsync([.. inspect, "tables"])).FailedWith(1);
            (await Tool.RunAsync([.. inspect, "--ignore-checksums", "tables"])).Succeeded();
            (await cluster.RunAsync("restore", backup, "--data", seeded)).Succeeded();
            Assert.False(Directory.Exists(new ChecksumFolder(seeded).Name));
            (await cluster.RunAsync("down")).Succeeded();
            Directory.Delete(data, recursive: true);
            (await cluster.RunAsync("restore", backup, "--data", data, "--lost-chain", "--ignore-checksums")).Succeeded();
            await LostChain.SalvageAsync(cluster.Path, [(cluster.File("replica-0.key"), data)], backup);
            (await cluster.UpAsync()).Succeeded();
            Assert.Equal("1\n", (await cluster.RunAsync("kv", "get", "n", "--read", "stale")).Succeeded());
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_chain_that_lost_all_disks_comes_back_from_a_backup_and_an_archive_without_an_accident_and_its_audit_shows_the_restore()
    {
        var cluster = new PlainClusterUnderTest { Replicas = 1, Limits = ["--snapshot-blocks", "16", "--checkpoints", "pages"] };
        await cluster.InitializeAsync();
        try
        {
            var (backup, epoch, data) = (cluster.File("a.backup"), cluster.File("epoch-1.json"), cluster.File("data/replica-0"));
            await File.AppendAllTextAsync(cluster.File("node.conf"), $"\nhotstuff.archive-directory = {HoconPath.Quote(cluster.File("archive"))}\n");
            (await cluster.RunAsync("down")).Succeeded();
            (await cluster.UpAsync()).Succeeded();
            await IncrementAsync(times: 8);
            (await cluster.RunAsync("backup", backup)).Succeeded();
            Assert.Contains("already exists", (await cluster.RunAsync("backup", backup)).FailedWith(1), StringComparison.Ordinal);
            Assert.Contains("A restore would succeed up to height", (await cluster.RunAsync("drill", backup, "--machine", "kv")).Succeeded(), StringComparison.Ordinal);
            await IncrementAsync(times: 4);
            var kept = (await cluster.RunAsync("kv", "watch", "n", "--count", "12", "--after", "0")).Succeeded().Split('\n')[11].Split('\t')[0];
            string[] beforeAccident = ["--to-time", TimeProvider.System.GetUtcNow().ToString("O")];
            await IncrementAsync(times: 4);
            if (OperatingSystem.IsLinux())
                Assert.Contains("is in use", (await cluster.RunAsync("restore", data, "--dry-run")).FailedWith(1), StringComparison.Ordinal);
            (await cluster.RunAsync("down")).Succeeded();
            Directory.Delete(data, recursive: true);

            Assert.EndsWith("use --lost-chain", (await cluster.RunAsync("restore", backup, "--data", data)).FailedWith(1), StringComparison.Ordinal);
            var report = await cluster.RunAsync(["restore", backup, cluster.File("archive"), .. beforeAccident, "--data", data, "--lost-chain"]);
            Assert.Contains("gives up 4 commands", report.Succeeded(), StringComparison.Ordinal);
            string[] restored = ["--restored", LostChain.IdOf(data)];
            (await cluster.RunAsync(["epoch", "salvage", "--backup", cluster.File("archive"), .. restored, "--out", epoch])).Succeeded();
            var approval = await Tool.RunAsync(
                ["epoch", "approve", epoch, "--key", cluster.File("replica-0.key"), .. restored, "--own", backup, "--own", cluster.File("archive"), "--yes"]);
            Assert.Contains($"your copy {cluster.File("archive")} reaches", approval.Succeeded(), StringComparison.Ordinal);
            Assert.DoesNotContain(backup, approval.Output, StringComparison.Ordinal);
            (await cluster.RunAsync("restore", "--salvage", epoch, "--data", data)).Succeeded();
            (await cluster.UpAsync()).Succeeded();

            Assert.Equal("13\n", (await cluster.RunAsync("kv", "incr", "n")).Succeeded());
            var watch = await cluster.RunAsync("kv", "watch", "n", "--count", "1", "--after", kept);
            Assert.Equal((1, ""), (watch.ExitCode, watch.Output));
            Assert.Contains($"height {kept} does not identify a block", watch.ErrorLines[^1], StringComparison.Ordinal);
            (await cluster.RunAsync("down")).Succeeded();
            var audit = await Tool.RunAsync("audit", cluster.File("archive"), "--genesis", cluster.File("genesis.json"), "--key-value");
            Assert.Contains("are committed: 13 commands", audit.Succeeded(), StringComparison.Ordinal);
            Assert.Contains("with a salvage or restore", audit.Output, StringComparison.Ordinal);
        }
        finally
        {
            await cluster.DisposeAsync();
        }

        async Task IncrementAsync(int times)
        {
            for (var i = 0; i < times; i++)
                (await cluster.RunAsync("kv", "incr", "n")).Succeeded();
        }
    }
}
