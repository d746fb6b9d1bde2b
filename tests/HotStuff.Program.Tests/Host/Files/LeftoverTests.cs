using HotStuff.Host.Tests.Measuring;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.Host.Tests.Files;

/// <summary>The next run removes what a killed process has left, and nothing else.</summary>
public sealed class LeftoverTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    private string[] Names => [.. new DirectoryInfo(_folder.Path).GetFileSystemInfos().Select(entry => entry.Name).Order(StringComparer.Ordinal)];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_new_file_removes_abandoned_partial_files_but_not_those_of_other_programs()
    {
        foreach (var name in (string[])["monday.hotstuff.partial", "tuesday.hotstuff.partial", "upload.partial"])
            File.WriteAllText(_folder.File(name), "state");

        using var file = new NewFile(_folder.File("tuesday"));
        file.Complete();

        Assert.Equal(["tuesday", "upload.partial"], Names);
    }

    [Fact]
    public void A_file_that_is_being_written_is_left_to_its_writer()
    {
        using var first = new NewFile(_folder.File("monday"));
        first.Stream.Write("state"u8);
        first.Stream.Flush();

        new NewFile(_folder.File("tuesday")).Dispose();
        Assert.Contains("is being written", Assert.Throws<StoreException>(() => new NewFile(_folder.File("monday"))).Message, StringComparison.Ordinal);
        first.Complete();

        Assert.Equal("state", File.ReadAllText(_folder.File(Assert.Single(Names))));
    }

    [Fact]
    public void A_scratch_directory_is_removed_once_its_process_has_ended()
    {
        using var running = ScratchDirectory.In(_folder.Path);
        var killed = ScratchDirectory.In(_folder.Path);
        File.WriteAllText(killed.PathOf("state"), "");
        killed.Abandon();

        ScratchDirectory.In(_folder.Path).Dispose();

        Assert.Equal([Path.GetFileName(running.Path)], Names);
    }

    [Fact]
    public void A_restore_that_was_killed_while_it_moved_its_files_is_undone()
    {
        KillRestoreAfterFirstMove();

        using var next = new NewDirectory(_folder.Path);
        File.WriteAllText(Path.Combine(next.Path, "new"), "");
        Assert.Contains("is being restored", Assert.Throws<StoreException>(() => new NewDirectory(_folder.Path)).Message, StringComparison.Ordinal);
        next.Complete();

        Assert.Equal(["new"], Names);
    }

    [Theory]
    [InlineData("second")]
    [InlineData("other")]
    public void Undoing_a_restore_keeps_files_that_it_did_not_write(string name)
    {
        KillRestoreAfterFirstMove();
        File.WriteAllText(_folder.File(name), "mine");

        Assert.NotNull(Ending.Of(Assert.ThrowsAny<Exception>(() => new NewDirectory(_folder.Path))));

        Assert.Equal("mine", File.ReadAllText(_folder.File(name)));
    }

    [Fact]
    public void Progress_shows_long_activities_every_two_seconds_and_ends_interrupted_work()
    {
        var (time, lines) = (new TestTime(), new List<string>());
        using var interruption = new CancellationTokenSource();
        var progress = new WorkProgress(lines.Add, time, interruption.Token);

        for (var second = 0; second < 6; second++)
        {
            time.MoveTo(second);
            progress.Count("audited", "blocks", second, total: 9);
        }

        progress.Bytes("sent", 1);
        interruption.Cancel();

        Assert.Equal(["audited: 2 of 9 blocks", "audited: 4 of 9 blocks"], lines);
        Assert.Throws<OperationCanceledException>(() => progress.Bytes("sent", 2));
    }

    private void KillRestoreAfterFirstMove()
    {
        var staging = ScratchDirectory.At(_folder.File("restoring"));
        Directory.CreateDirectory(staging.PathOf("data"));
        File.WriteAllText(staging.PathOf("moving"), "first\nsecond");
        File.WriteAllText(_folder.File("first"), "");
        File.WriteAllText(staging.PathOf("data/second"), "");
        staging.Abandon();
    }
}
