namespace HotStuff.Host.Tests.Running;

/// <summary>Follows docs/operate/restore.md with four replicas, of which r3 takes no part.</summary>
[Trait("Run", "long")]
public sealed class FourMembersRestoreTests
{
    [Theory]
    [InlineData("bls")]
    [InlineData("bls-multi")]
    public async Task Three_members_undo_a_command_from_their_stopped_directories_and_the_fourth_joins_with_an_empty_one(string signatures)
    {
        var cluster = new PlainClusterUnderTest { Limits = ["--signatures", signatures] };
        await cluster.InitializeAsync();
        try
        {
            (await cluster.RunAsync("kv", "put", "balance", "100")).Succeeded();
            string[] beforeHarm = ["--to-time", TimeProvider.System.GetUtcNow().ToString("O")];
            (await cluster.RunAsync("kv", "put", "balance", "0")).Succeeded();
            (await cluster.RunAsync("down")).Succeeded();
            Directory.Move(cluster.File("data"), cluster.File("old"));
            string[] copies = [.. Enumerable.Range(0, 4).Select(i => cluster.File($"old/replica-{i}"))];
            var members = Enumerable.Range(0, 3).Select(i => (Key: cluster.File($"replica-{i}.key"), Data: cluster.File($"data/replica-{i}"))).ToList();

            foreach (var (_, data) in members)
                (await cluster.RunAsync(["restore", .. copies, .. beforeHarm, "--data", data, "--lost-chain"])).Succeeded();
            await LostChain.SalvageAsync(cluster.Path, members, copies);
            (await cluster.UpAsync()).Succeeded();

            Assert.Equal("101\n", (await cluster.RunAsync("kv", "incr", "balance")).Succeeded());
            await Eventually.Holds(async () => (await cluster.RunAsync("status")).Output.Contains("4 of 4 replicas are ready", StringComparison.Ordinal));
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_salvage_needs_a_quorum_of_restores_of_one_block_and_begins_only_once_in_the_directories_that_it_names()
    {
        var cluster = new PlainClusterUnderTest();
        await cluster.InitializeAsync();
        try
        {
            var (before, after, file) = (cluster.File("before.backup"), cluster.File("after.backup"), cluster.File("next.json"));
            (await cluster.RunAsync("kv", "put", "balance", "100")).Succeeded();
            (await cluster.RunAsync("backup", before)).Succeeded();
            (await cluster.RunAsync("kv", "put", "balance", "0")).Succeeded();
            (await cluster.RunAsync("backup", after)).Succeeded();
            (await cluster.RunAsync("down")).Succeeded();
            string[][] kept = [await RestoreAsync("a", after), await RestoreAsync("b", after), await RestoreAsync("c", after)];
            var undone = await RestoreAsync("undone", before);
            string[] draft = ["epoch", "salvage", "--backup", after, "--out", file, .. kept[0], .. kept[1]];

            await FailsAsync("2 restores are named, and 3 are needed", draft);
            await FailsAsync("has ended at another one", [.. draft, .. undone]);
            (await cluster.RunAsync([.. draft, .. kept[2]])).Succeeded();
            await FailsAsync("has ended at another one", [.. Approval(0), .. undone]);
            await FailsAsync("does not name your restore", [.. Approval(0), .. await RestoreAsync("late", after)]);
            Assert.Contains("--restored", (await cluster.RunAsync(Approval(0))).FailedWith(2), StringComparison.Ordinal);
            (await cluster.RunAsync([.. Approval(0), .. kept[0]])).Succeeded();
            (await cluster.RunAsync([.. Approval(1), .. kept[1]])).Succeeded();
            await FailsAsync("2 of 3 required approvals", Completion("a"));
            (await cluster.RunAsync([.. Approval(2), .. kept[2]])).Succeeded();

            await FailsAsync("does not name your restore", Completion("late"));
            (await cluster.RunAsync(Completion("a"))).Succeeded();
            await FailsAsync("does not wait for a salvage", Completion("a"));
            var start = await Tool.RunAsync("node", "--genesis", cluster.File("genesis.json"), "--key", cluster.File("replica-1.key"), "--data", cluster.File("b"));
            Assert.Contains($"must name the restore {kept[1][1]}", start.Error, StringComparison.Ordinal);

            // Version 0.6.0 left such a directory, without the file.
            File.Delete(cluster.File("b/restore.id"));
            start = await Tool.RunAsync("node", "--genesis", cluster.File("genesis.json"), "--key", cluster.File("replica-1.key"), "--data", cluster.File("b"));
            Assert.Contains("name it as a copy", start.Error, StringComparison.Ordinal);
            Assert.Equal(kept[1][1][..^16], (await RestoreAsync("again", cluster.File("b")))[1][..^16]);

            string[] Approval(int replica) => ["epoch", "approve", file, "--key", cluster.File($"replica-{replica}.key"), "--yes"];

            string[] Completion(string data) => ["restore", "--salvage", file, "--data", cluster.File(data)];
        }
        finally
        {
            await cluster.DisposeAsync();
        }

        async Task<string[]> RestoreAsync(string data, string copy)
        {
            (await cluster.RunAsync("restore", copy, "--data", cluster.File(data), "--lost-chain")).Succeeded();
            return ["--restored", LostChain.IdOf(cluster.File(data))];
        }

        async Task FailsAsync(string reason, string[] arguments) =>
            Assert.Contains(reason, (await cluster.RunAsync(arguments)).FailedWith(1), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_drill_tells_the_key_that_could_approve_the_restore_from_one_that_could_not()
    {
        var cluster = new PlainClusterUnderTest { Replicas = 1 };
        await cluster.InitializeAsync();
        try
        {
            var (backup, key) = (cluster.File("a.backup"), cluster.File("replica-0.key"));
            (await cluster.RunAsync("kv", "put", "a", "1")).Succeeded();
            (await cluster.RunAsync("backup", backup)).Succeeded();
            (await cluster.RunAsync("epoch", "draft", "--rotate", "0", "--out", cluster.File("epoch-1.json"))).Succeeded();
            string[] drill = ["drill", backup, "--machine", "kv", "--check-key"];

            Assert.Contains("could approve the restore for r0", (await cluster.RunAsync([.. drill, key])).Succeeded(), StringComparison.Ordinal);
            Assert.Contains("could not approve", (await cluster.RunAsync([.. drill, $"{key}.next"])).FailedWith(1), StringComparison.Ordinal);
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }
}
