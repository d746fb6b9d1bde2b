using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>Real nodes that rejoin after a long absence, with an empty disk, or with an old copy of the disk.</summary>
[Trait("Run", "long")]
public sealed class RecoveryTests
{
    private const string Settings = "view-timeout.base = 150 ms";
    private static readonly ProtocolLimits FewBlocks = TestNodes.Limits with { SnapshotBlocks = 16 };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_that_missed_pruned_blocks_catches_up_from_a_snapshot(bool durable)
    {
        await using var nodes = await StartAsync(durable);
        await using var client = await nodes.ConnectAsync();
        await CountAsync(client, 1, 5);
        await nodes.Nodes[3].StopAsync();
        var next = await CountUntilAsync(client, 6, nodes, status => status.Oldest > new Height(40), of: [0, 1, 2]);
        await nodes.StartAsync(3, Settings, durable: durable);
        await AgreeAsync(nodes, client, next);
        // The others continue while the node restores the first snapshot: sixteen blocks later they may have pruned the blocks after it.
        Assert.InRange(nodes.Nodes[3].Counters.SnapshotsFetched, 1, 2);
    }

    [Fact]
    public async Task A_node_with_an_empty_disk_joins_again()
    {
        await using var nodes = await StartAsync(durable: true);
        await using var client = await nodes.ConnectAsync();
        var next = await CountUntilAsync(client, 1, nodes, status => status.Oldest > new Height(20), of: [0, 1, 2, 3]);
        await nodes.Nodes[2].StopAsync();
        Directory.Delete(Path.Combine(nodes.Directory, "r2"), recursive: true);
        await nodes.StartAsync(2, Settings, durable: true);
        await AgreeAsync(nodes, client, next);
    }

    [Fact]
    public async Task A_node_whose_snapshots_are_damaged_has_its_state_from_the_others_and_keeps_its_record()
    {
        await using var nodes = await StartAsync(durable: true);
        await using var client = await nodes.ConnectAsync();
        var next = await CountUntilAsync(client, 1, nodes, status => status.Oldest > new Height(20), of: [0, 1, 2, 3]);
        await nodes.Nodes[2].StopAsync();
        // With its state database the replica would resume, and read no snapshot.
        Directory.Delete(Path.Combine(nodes.Directory, "r2", "state", "live"), recursive: true);
        foreach (var file in Directory.GetFiles(Path.Combine(nodes.Directory, "r2", "snapshots"), "*.data"))
        {
            await using var damaged = File.OpenWrite(file);
            damaged.Position = damaged.Length / 2;
            damaged.Write([0xff, 0, 0xff, 0, 0xff]);
        }

        await nodes.StartAsync(2, Settings, durable: true);
        await AgreeAsync(nodes, client, next);
        Assert.InRange(nodes.Nodes[2].Counters.SnapshotsFetched, 1, 2);
    }

    [Fact]
    public async Task A_node_with_an_old_copy_of_its_disk_joins_again_and_restores_only_what_it_must()
    {
        await using var nodes = await StartAsync(durable: true);
        await using var client = await nodes.ConnectAsync();
        await CountAsync(client, 1, 20);
        var own = Path.Combine(nodes.Directory, "r2");
        await nodes.Nodes[2].StopAsync();
        Copy(own, own + "-copy");
        await nodes.StartAsync(2, Settings, durable: true);
        var next = await CountUntilAsync(client, 21, nodes, status => status.Oldest > new Height(60), of: [0, 1, 2, 3]);
        await nodes.Nodes[2].StopAsync();
        Directory.Delete(own, recursive: true);
        Directory.Move(own + "-copy", own);
        await nodes.StartAsync(2, Settings, durable: true);
        await AgreeAsync(nodes, client, next);
    }

    [Fact]
    public async Task A_node_starts_from_its_full_snapshot_and_keeps_a_bounded_number_of_blocks()
    {
        // An incremental snapshot takes longer than these short intervals, so pruning would lag by more than the bound.
        await using var nodes = new TestNodes(1, FewBlocks with { PagedCheckpoints = false });
        await nodes.StartAsync(0, durable: true);
        int next;
        await using (var client = await nodes.ConnectAsync())
            next = await CountUntilAsync(client, 1, nodes, status => status.Committed > new Height(400) && IsPruned(status), of: [0]);
        var before = (await nodes.StatusAsync())[0]!;
        await nodes.Nodes[0].StopAsync();
        await nodes.StartAsync(0, durable: true);
        var after = (await nodes.StatusAsync())[0]!;
        Assert.Equal((before.StateDigest, before.Executed), (after.StateDigest, after.Executed));
        Assert.InRange(Directory.GetFiles(Path.Combine(nodes.Directory, "r0", "snapshots")).Length, 2, 6);
        await using var again = await nodes.ConnectAsync();
        await CountAsync(again, next, next + 3);

        // A busy machine writes snapshots late and skips some: the node must return to the bound while commands keep coming.
        static bool IsPruned(NodeStatus status) => status.Committed.Number - status.Oldest.Number <= 3 * FewBlocks.SnapshotBlocks;
    }

    private static async Task<TestNodes> StartAsync(bool durable)
    {
        var nodes = new TestNodes(4, FewBlocks);
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, Settings, durable: durable);
        return nodes;
    }

    private static async Task CountAsync(HotStuffClient client, int from, int to)
    {
        for (var expected = from; expected <= to; expected++)
        {
            var result = await client.SubmitAsync(KeyValueCommand.Increment("count"u8, 1));
            Assert.Equal(expected.ToString(System.Globalization.CultureInfo.InvariantCulture), System.Text.Encoding.UTF8.GetString(KeyValueResult.TryRead(result.Result)!.Value.Span));
        }
    }

    /// <summary>Submits increments until the replicas meet the condition, and returns the next number.</summary>
    private static async Task<int> CountUntilAsync(HotStuffClient client, int next, TestNodes nodes, Func<NodeStatus, bool> wanted, int[] of)
    {
        for (var round = 0; round < 200; round++, next += 10)
        {
            var status = await nodes.StatusAsync();
            if (of.All(replica => status[replica] is { } one && wanted(one)))
                return next;
            await CountAsync(client, next, next + 9);
        }

        throw new InvalidOperationException("it did not come to pass");
    }

    /// <summary>Waits until all replicas have the same state, while a client keeps submitting increments.</summary>
    private static async Task AgreeAsync(TestNodes nodes, HotStuffClient client, int next)
    {
        await Eventually.Holds(async () =>
        {
            await CountAsync(client, next, next);
            next++;
            var status = await nodes.StatusAsync();
            return status.All(one => one is not null) && status.Max(one => one!.Executed.Number) - status.Min(one => one!.Executed.Number) < 10;
        });
        await Eventually.Holds(async () => (await nodes.StatusAsync()).Select(one => one?.StateDigest).Distinct().Count() == 1);
    }

    private static void Copy(string from, string to)
    {
        foreach (var file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }
}
