namespace HotStuff.Cluster.Tests;

/// <summary>Clients of real nodes whose membership changes.</summary>
[Trait("Run", "long")]
public sealed class ClientEpochTests
{
    private const string Settings = "view-timeout.base = 150 ms";

    // The number of increments that the clients must complete in each epoch.
    private const int CountedInEpoch = 30;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(10);

    private int _counted;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task No_increment_is_lost_or_repeated_while_all_replicas_are_replaced(bool signed)
    {
        await using var nodes = new TestNodes(4, signedCommands: signed);
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, Settings);
        await using var client = await nodes.ConnectAsync();
        await using var idle = await nodes.ConnectAsync();
        using var enough = new CancellationTokenSource();
        var counting = Enumerable.Range(0, 4).Select(_ => CountAsync(client, enough.Token)).ToList();

        await CountOnAsync(counting);
        await ChangeAsync(nodes, 0, 1, 2, 4);
        await CountOnAsync(counting);
        await ChangeAsync(nodes, 0, 1, 2, 4, 5, 6, 7);
        await CountOnAsync(counting);
        var last = await ChangeAsync(nodes, 4, 5, 6, 7);
        await CountOnAsync(counting);
        foreach (var one in new[] { client, idle })
        {
            await Eventually.Holds(async () =>
                (await one.StatusAsync(includeDigest: false, Bound)).Select(status => status?.Replica.Index).SequenceEqual([4, 5, 6, 7]));
        }

        for (var i = 0; i < 4; i++)
            await nodes.Nodes[i].StopAsync();

        await using var later = await HotStuffClient.ConnectAsync(
            nodes.ClientOptions with { EpochFile = last });
        counting.Add(CountAsync(later, enough.Token));
        await client.SubmitAsync(KeyValueCommand.Increment("m"u8, 1));
        await later.SubmitAsync(KeyValueCommand.Increment("m"u8, 1));
        await enough.CancelAsync();
        var counted = (await Task.WhenAll(counting)).Sum();

        Assert.Equal($"{counted}", await ReadAsync(later, "n"));
        Assert.Equal($"{counted}", await ReadAsync(client, "n"));
        Assert.Equal($"{counted}", await ReadAsync(idle, "n"));
        Assert.Equal("2", await ReadAsync(client, "m"));
    }

    private Task CountOnAsync(IReadOnlyCollection<Task<int>> counting)
    {
        var enough = Volatile.Read(ref _counted) + CountedInEpoch;
        return Eventually.Holds(async () =>
        {
            // No client should have stopped yet: await any that has, to surface its exception.
            foreach (var stopped in counting.Where(one => one.IsCompleted))
                await stopped;
            return Volatile.Read(ref _counted) >= enough;
        });
    }

    private async Task<int> CountAsync(HotStuffClient client, CancellationToken enough)
    {
        var counted = 0;
        while (!enough.IsCancellationRequested)
        {
            var result = await client.SubmitAsync(KeyValueCommand.Increment("n"u8, 1), CancellationToken.None);
            Assert.Equal(CommandStatus.Executed, result.Status);
            counted++;
            Interlocked.Increment(ref _counted);
        }

        return counted;
    }

    private static async Task<string> ReadAsync(HotStuffClient client, string key)
    {
        var result = await client.ReadAsync(KeyValueCommand.Get(System.Text.Encoding.UTF8.GetBytes(key)));
        return System.Text.Encoding.UTF8.GetString(KeyValueResult.TryRead(result.Result)!.Value.Span);
    }

    /// <summary>Changes the validators as operators do, over the port for clients, and returns the epoch's file.</summary>
    private static async Task<string> ChangeAsync(TestNodes nodes, params int[] members)
    {
        var present = nodes.Nodes[0].Configuration;
        var file = Path.Combine(nodes.Directory, $"epoch-{present.Epoch.Next.Number}.json");
        var next = nodes.Draft(present, members);
        next.Save(file);
        var options = nodes.ClientOptions;
        var invited = await HotStuffClient.ProposeEpochAsync(options, nodes.Unapproved(next), Bound);
        Assert.Equal(present.Committee.Validators, invited.Select(answer => answer.Replica));
        Assert.All(invited, answer => Assert.Contains("approvals", answer.Problem, StringComparison.Ordinal));
        foreach (var member in members.Where(member => !nodes.Nodes.ContainsKey(member)))
            await nodes.StartAsync(member, $"{Settings}, next-epoch-file = {HoconPath.Quote(file)}");
        var executed = (await nodes.Nodes[0].ReportAsync(false, default)).Status.Executed;
        await Eventually.Holds(async () =>
        {
            var reports = await Task.WhenAll(members.Select(member => nodes.Nodes[member].ReportAsync(false, default)));
            return reports.All(report => report.Status.Executed >= executed);
        });

        await Eventually.Holds(async () =>
            (await HotStuffClient.ProposeEpochAsync(options, next, Bound)).Any(answer => answer is { IsReached: true, Problem: null }));
        await Eventually.Holds(() =>
            Task.FromResult(members.All(member => nodes.Nodes[member].Configuration.Epoch == next.Configuration.Epoch)));
        return file;
    }
}
