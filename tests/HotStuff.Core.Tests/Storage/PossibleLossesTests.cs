using Xunit.Abstractions;
using static HotStuff.Storage.Tests.Chains;

namespace HotStuff.Storage.Tests;

/// <summary>
/// The power fails at any moment, also during a write. The possible contents of the disk follow from the system calls of a real process.
/// The next process starts from one of them, and loses its power, too.
/// </summary>
public sealed class PossibleLossesTests(ITestOutputHelper output) : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("hotstuff-losses-").FullName;
    private int _tried;
    private bool _isKept;

    public void Dispose()
    {
        if (!_isKept)
            Directory.Delete(_directory, recursive: true);
    }

    [StraceFact]
    [Trait("Run", "long")]
    public void A_store_opens_with_the_last_synced_vote_whatever_a_power_loss_leaves() =>
        LoseAgainAndAgain("vote without files", seed: 2, starts: 9, losses: 15);

    [StraceFact]
    [Trait("Run", "long")]
    public void Large_blocks_are_in_their_files_whatever_a_power_loss_leaves_also_when_files_are_used_again() =>
        LoseAgainAndAgain("vote with files", seed: 3, starts: 6, losses: 30);

    [Fact]
    public void A_recorded_call_is_read_although_another_thread_has_interrupted_its_line()
    {
        var file = Path.Combine(_directory, "calls");
        File.WriteAllLines(file, [@"7 unlink(""\x2f\x64"" <unfinished ...>", "8 +++ exited with 0 +++", "7 <... unlink resumed>) = 0"]);

        Assert.Equal("unlink", Assert.Single(SystemCalls.Read(file, "/d")).Name);
    }

    private void LoseAgainAndAgain(string work, int seed, int starts, int losses)
    {
        var random = new Random(seed);
        var voted = 0L;
        for (var start = 0; start < starts; start++)
        {
            var data = Path.Combine(_directory, $"data-{start}");
            var file = Path.Combine(_directory, "calls");
            var disk = new WrittenDisk(data);
            disk.Load();
            string[] command = [.. ChildProcess.CommandOf(work, data, Durability.Fsync), $"{random.Next()}"];
            SystemCalls.Record(file, command);

            // Opening the store has the most kinds of calls: a third of the power failures follow its renames, and a third its other calls.
            var calls = SystemCalls.Read(file, data);
            var opened = calls.FindIndex(call => VoteIn(call.Said) is not null);
            int[] renamed = [.. Enumerable.Range(0, opened).Where(i => calls[i].Name == "rename")];
            var moments = Enumerable.Range(0, losses)
                .Select(i => i % 3 == 0 ? renamed[random.Next(renamed.Length)] : random.Next(i % 3 == 1 ? opened : calls.Count))
                .ToHashSet();
            var last = moments.ElementAt(random.Next(moments.Count));
            var votedAtLast = voted;
            for (var i = 0; i < calls.Count; i++)
            {
                calls[i].Change?.Invoke(disk);
                voted = VoteIn(calls[i].Said) ?? voted;
                if (moments.Contains(i))
                    OpenAfterLoss(disk, ChildProcess.FormatsOf(work), random, voted, $"seed {seed}, start {start}, call {i}");
                if (i != last)
                    continue;
                disk.Leave(Path.Combine(_directory, $"data-{start + 1}"), random);
                votedAtLast = voted;
            }

            voted = votedAtLast;
            if (start % 3 < 2)
                continue;
            // First starts are interrupted, too.
            Directory.Delete(Path.Combine(_directory, $"data-{start + 1}"), recursive: true);
            voted = 0;
        }

        output.WriteLine($"{_tried} losses");
    }

    private static long? VoteIn(string? line) =>
        line?.StartsWith("voted ", StringComparison.Ordinal) == true ? long.Parse(line["voted ".Length..]) : null;

    private void OpenAfterLoss(WrittenDisk disk, Formats formats, Random random, long voted, string when)
    {
        var left = Path.Combine(_directory, "left");
        var loss = random.Next();
        disk.Leave(left, new Random(loss));
        try
        {
            using (var store = RocksDbStore.Open(left, Chain, formats.Limits, Durability.Fsync))
            {
                var vote = store.LoadRecord()?.LastVote;
                // The next vote may have been on the disk before the process knew it.
                Assert.InRange(vote?.Statement.View.Number ?? 0, voted, voted + 1);
                if (vote is not null)
                {
                    var parent = ChildProcess.Uncommitted(store, store.Find(vote.Statement.Block)!)[0].Parent;
                    Assert.Equal(store.FindCommitted(store.CommittedHeight)?.Id ?? GenesisBlock.Id, parent);
                    for (var height = store.OldestHeight; height <= store.CommittedHeight; height = height.Next)
                        Assert.NotNull(store.FindCommitted(height));
                }
            }

            _tried++;
            Directory.Delete(left, recursive: true);
        }
        catch (Exception e) when (e is StoreException or Xunit.Sdk.XunitException)
        {
            // Recordings differ by threads and clocks, so the directory is kept to reproduce the fault.
            _isKept = true;
            disk.Leave(left + ".found", new Random(loss));
            throw new InvalidOperationException($"{when}, {voted} voted, {left}.found: {e.Message}", e);
        }
    }
}
