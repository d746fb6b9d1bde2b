using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>Data directories are put back from copies, while the nodes' other files remain.</summary>
[Trait("Run", "long")]
public sealed class CopiedDataDirectoryTests
{
    private string _durability = "fsync";

    [Theory]
    [InlineData(1, 1, "fsync")]
    [InlineData(1, 1, "os")]
    [InlineData(4, 3, "fsync")]
    [InlineData(4, 4, "fsync")]
    public async Task Old_copies_start_no_second_history_and_the_latest_directories_continue(int replicas, int copies, string durability)
    {
        _durability = durability;
        await using var nodes = await WithCopiesAsync(replicas);
        Swap(nodes, copies);

        // The second start shows that a blank run leaves the evidence in place.
        for (var start = 0; start < 2; start++)
        {
            await StartAsync(nodes);
            for (var i = 0; i < copies; i++)
                await AssertBlankAsync(nodes.Nodes[i]);
            await StopAsync(nodes);
        }

        Swap(nodes, copies);
        await AssertContinuesAsync(nodes);
    }

    [Fact]
    public async Task One_old_copy_catches_up()
    {
        await using var nodes = await WithCopiesAsync(replicas: 4);

        Swap(nodes, copies: 1);

        await AssertContinuesAsync(nodes);
    }

    [Fact]
    public async Task A_copy_from_an_earlier_epoch_is_old_although_it_has_the_last_noted_vote_of_that_epoch()
    {
        await using var nodes = await WithCopiesAsync(replicas: 1, async running =>
        {
            var next = running.Draft(running.Nodes[0].Configuration, TestNodes.Limits with { MaxBlockCommands = 99 });
            await Eventually.Holds(() => next.Describes(running.Nodes[0].Configuration) || running.Nodes[0].Propose(next) is null);
            await Eventually.Holds(() => next.Describes(running.Nodes[0].Configuration));
        });

        Swap(nodes, copies: 1);
        await StartAsync(nodes);

        await AssertBlankAsync(nodes.Nodes[0]);
    }

    [Fact]
    public async Task A_running_replica_notes_its_votes_so_that_a_crash_does_not_hide_them()
    {
        await using var nodes = new TestNodes(1);
        nodes.UseGenesisFile();
        await StartAsync(nodes);

        await PutAsync(nodes, "monday");

        await Eventually.Holds(() => !File.ReadAllText(LastVoteOf(nodes)).EndsWith(" 0\n", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_node_does_not_start_with_a_damaged_file_until_that_is_deleted()
    {
        await using var nodes = await WithCopiesAsync(replicas: 1);
        await File.WriteAllTextAsync(LastVoteOf(nodes), "genesis x\n");

        var problem = await Assert.ThrowsAsync<ConfigurationProblemException>(() => StartAsync(nodes));

        Assert.Contains("cannot show whether the data directory is an old copy: it is damaged", problem.Message, StringComparison.Ordinal);
        File.Delete(LastVoteOf(nodes));
        await AssertContinuesAsync(nodes);
    }

    [PlatformFact(Needs.Unix)]
    [System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
    public async Task In_a_folder_that_others_can_write_a_node_trusts_no_file_and_reports_that_it_notes_no_vote()
    {
        await using var nodes = await WithCopiesAsync(replicas: 1);
        File.SetUnixFileMode(nodes.Directory, File.GetUnixFileMode(nodes.Directory) | UnixFileMode.OtherWrite);

        var problem = await Assert.ThrowsAsync<ConfigurationProblemException>(() => StartAsync(nodes));
        File.Delete(LastVoteOf(nodes));
        await AssertContinuesAsync(nodes);

        Assert.Contains("other users can write", problem.Message, StringComparison.Ordinal);
        var finding = Assert.Single((await HealthOfAsync(nodes.Nodes[0])).Findings, one => one.Code == ReplicaCondition.LastVoteNotNoted);
        Assert.Contains("other users can write", finding.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("fsync")]
    [InlineData("os")]
    public async Task A_first_start_that_is_put_back_does_not_count_for_a_replica_that_has_run(string durability)
    {
        _durability = durability;
        await using var nodes = new TestNodes(1);
        nodes.UseGenesisFile();
        await StartAsync(nodes);
        // What a crash would leave.
        var noted = await File.ReadAllBytesAsync(LastVoteOf(nodes));
        await StopAsync(nodes);
        await File.WriteAllBytesAsync(LastVoteOf(nodes), noted);
        Directory.Delete(DataOf(nodes, 0), recursive: true);

        var mark = FirstStart.PathBeside(nodes.Genesis.Source!, default);
        FirstStart.Write(mark);
        await nodes.StartAsync(0, $"durability = {durability}, genesis-file = {HoconPath.Quote(nodes.Genesis.Source!)}");

        Assert.False(File.Exists(mark));
        await AssertBlankAsync(nodes.Nodes[0]);
    }

    private static string LastVoteOf(TestNodes nodes) => Assert.Single(Directory.GetFiles(nodes.Directory, "*.last-vote"));

    /// <summary>A stopped chain that has acknowledged "tuesday" after its directories were copied.</summary>
    private async Task<TestNodes> WithCopiesAsync(int replicas, Func<TestNodes, Task>? afterCopying = null)
    {
        var nodes = new TestNodes(replicas);
        nodes.UseGenesisFile();
        await StartAsync(nodes);
        await PutAsync(nodes, "monday");
        await StopAsync(nodes);
        for (var i = 0; i < replicas; i++)
            Copy(DataOf(nodes, i), $"{DataOf(nodes, i)}-other");
        await StartAsync(nodes);
        await (afterCopying?.Invoke(nodes) ?? Task.CompletedTask);
        await PutAsync(nodes, "tuesday");
        await StopAsync(nodes);
        return nodes;
    }

    private async Task AssertContinuesAsync(TestNodes nodes)
    {
        await StartAsync(nodes);
        foreach (var node in nodes.Nodes.Values)
            await Eventually.Holds(async () => (await HealthOfAsync(node)).IsReady);
        await using var client = await nodes.ConnectAsync();
        Assert.True((await client.ReadAsync(KeyValueCommand.Get("day"u8))).Result.Span.EndsWith("tuesday"u8));
    }

    private static async Task AssertBlankAsync(IOperatedNode node)
    {
        await Eventually.Holds(async () => (await node.ReportAsync(false, default)).Protocol is not null);
        Assert.True((await node.ReportAsync(false, default)).Protocol is { IsBlank: true });
    }

    private static async Task<NodeHealth> HealthOfAsync(IOperatedNode node) => NodeHealth.Of(node, await node.ReportAsync(false, default));

    private async Task StartAsync(TestNodes nodes)
    {
        foreach (var replica in nodes.Genesis.Committee.Validators)
            await nodes.StartAsync(replica.Index, $"durability = {_durability}");
    }

    private static Task StopAsync(TestNodes nodes) => Task.WhenAll(nodes.Nodes.Values.Select(node => node.StopAsync()));

    private static async Task PutAsync(TestNodes nodes, string day)
    {
        await using var client = await nodes.ConnectAsync();
        await client.SubmitAsync(KeyValueCommand.Put("day"u8, System.Text.Encoding.UTF8.GetBytes(day)));
        // Each replica must have voted, or its copy would not be old.
        for (var i = 0; i < 2 * nodes.Nodes.Count; i++)
            await client.SubmitAsync(KeyValueCommand.Get("day"u8));
    }

    private static string DataOf(TestNodes nodes, int index) => Path.Combine(nodes.Directory, $"r{index}");

    private static void Swap(TestNodes nodes, int copies)
    {
        foreach (var data in Enumerable.Range(0, copies).Select(index => DataOf(nodes, index)))
        {
            Directory.Move(data, $"{data}-aside");
            Directory.Move($"{data}-other", data);
            Directory.Move($"{data}-aside", $"{data}-other");
        }
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.GetFiles(from))
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
        foreach (var child in Directory.GetDirectories(from))
            Copy(child, Path.Combine(to, Path.GetFileName(child)));
    }
}
