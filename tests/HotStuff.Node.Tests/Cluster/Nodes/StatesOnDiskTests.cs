using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>Real nodes with their states in memory and on disk.</summary>
[Trait("Run", "long")]
public sealed class StatesOnDiskTests
{
    private static readonly ProtocolLimits Whole = TestNodes.Limits with { SnapshotBlocks = 16, PagedCheckpoints = false };

    [Fact]
    [Trait("Run", "long")]
    public async Task A_running_chain_migrates_its_state_to_disk_and_switches_snapshot_kinds_both_ways()
    {
        await using var nodes = new TestNodes(4, Whole);
        for (var i = 0; i < 4; i++)
            await StartAsync(nodes, i, isOnDisk: i == 0);
        await using var client = await nodes.ConnectAsync();
        var puts = Enumerable.Range(0, 300).Select(key => KeyValueCommand.Put([1, .. BitConverter.GetBytes(key)], new byte[200]));
        await Task.WhenAll(puts.Select(put => client.SubmitAsync(put).AsTask()));
        await client.SubmitAsync(KeyValueCommand.Put("colour"u8, "green"u8));
        await AllCertifyAsync(nodes, client);

        await RestartAsync(nodes, 1, isOnDisk: true);
        await ChangeAsync(nodes, Whole with { PagedCheckpoints = true });
        await AllCertifyAsync(nodes, client);
        await AllCertifyAsync(nodes, client);
        await AssertProvesAsync(nodes, client);

        // Without their disks, one replica of each kind fetches pages from both kinds.
        foreach (var (replica, isOnDisk) in ((int, bool)[])[(2, false), (1, true)])
        {
            await RestartAsync(nodes, replica, isOnDisk, isEmptied: true);
            await AllCertifyAsync(nodes, client);
            await AllCertifyAsync(nodes, client);
            Assert.InRange(nodes.Nodes[replica].Counters.SnapshotsFetched, 1, long.MaxValue);
        }

        await RestartAsync(nodes, 0, isOnDisk: false);
        await ChangeAsync(nodes, Whole);
        await AllCertifyAsync(nodes, client);
        await Eventually.Holds(
            async () => (await nodes.StatusAsync()).Select(status => status?.StateDigest).Distinct().ToArray() is [not null]);
    }

    [Fact]
    public async Task A_replica_without_a_data_directory_takes_incremental_snapshots_too()
    {
        await using var nodes = new TestNodes(1, Whole with { PagedCheckpoints = true });
        await nodes.StartAsync(0);
        await using var client = await nodes.ConnectAsync();
        await client.SubmitAsync(KeyValueCommand.Put("colour"u8, "green"u8));

        await AllCertifyAsync(nodes, client);

        await AssertProvesAsync(nodes, client);
    }

    [Fact]
    public async Task The_disk_is_refused_without_a_data_directory_and_for_a_state_machine_without_a_store()
    {
        await using var nodes = new TestNodes(1);

        var volatileNode = await Assert.ThrowsAsync<SettingsException>(() => nodes.StartAsync(0, "state.store = disk"));
        var ownState = await Assert.ThrowsAsync<SettingsException>(
            () => nodes.StartAsync(0, "state.store = disk", new ExecutorQueryTests.Fragile(), durable: true));

        Assert.Contains("because durability is memory", volatileNode.Message, StringComparison.Ordinal);
        Assert.Contains("because Fragile is no StoredStateMachine", ownState.Message, StringComparison.Ordinal);
    }

    private static Task<ReplicaNode> StartAsync(TestNodes nodes, int replica, bool isOnDisk) =>
        nodes.StartAsync(replica, $"view-timeout.base = 150 ms, state.store = {(isOnDisk ? "disk" : "memory")}", durable: true);

    private static async Task RestartAsync(TestNodes nodes, int replica, bool isOnDisk, bool isEmptied = false)
    {
        await nodes.Nodes[replica].StopAsync();
        if (isEmptied)
            Directory.Delete(Path.Combine(nodes.Directory, $"r{replica}"), recursive: true);
        await StartAsync(nodes, replica, isOnDisk);
    }

    /// <summary>
    /// Submits commands until every replica has a new certified checkpoint, which a replica with a different state cannot get.
    /// </summary>
    private static async Task AllCertifyAsync(TestNodes nodes, HotStuffClient client)
    {
        var before = (await nodes.StatusAsync()).Max(status => status?.Committed);
        await Eventually.Holds(async () =>
        {
            await client.SubmitAsync(KeyValueCommand.Increment("n"u8, 1));
            foreach (var node in nodes.Nodes.Values.Where(node => node.WhenStopped.IsCompleted))
                Assert.Fail((await node.WhenStopped).Failure);
            // A replica that fetches a checkpoint has its certificate before its entries.
            return (await client.StatusAsync(includeDigest: false, Eventually.Deadline))
                .All(status => status?.Checkpoint > before && status.Executed >= status.Checkpoint);
        });
    }

    private static async Task AssertProvesAsync(TestNodes nodes, HotStuffClient client)
    {
        var present = await client.ReadWithProofAsync("colour"u8.ToArray());
        var absent = await client.ReadWithProofAsync("shape"u8.ToArray());

        Assert.True(present.Proof.Content.IsValueSigned);
        Assert.Equal("green"u8.ToArray(), StateProof.Read(present.Proof.ToJson()).Verify(nodes.Genesis, out _)!.Value!.Value.ToArray());
        Assert.Null(StateProof.Read(absent.Proof.ToJson()).Verify(nodes.Genesis, out _)!.Value);
        Assert.All(
            [present.Proof.Content with { SignedValue = null }, present.Proof.Content with { Key = absent.Key },
                absent.Proof.Content with { SignedValue = ReadOnlyMemory<byte>.Empty }],
            forged => Assert.Null(new StateProof(forged).Verify(nodes.Genesis, out _)));
    }

    private static async Task ChangeAsync(TestNodes nodes, ProtocolLimits limits)
    {
        var next = nodes.Draft(nodes.Nodes[3].Configuration, limits);
        await Eventually.Holds(() =>
        {
            if (nodes.Nodes[3].Configuration.Epoch < next.Configuration.Epoch)
                nodes.Nodes[3].Propose(next);
            return nodes.Nodes.Values.All(node => node.Configuration.Epoch == next.Configuration.Epoch);
        });
    }
}
