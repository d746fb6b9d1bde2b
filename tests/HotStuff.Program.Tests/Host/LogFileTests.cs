using HotStuff.Cluster;

namespace HotStuff.Host.Tests;

public sealed class LogFileTests : IDisposable
{
    private static readonly int TwoLines = 2 * $"no 1{Environment.NewLine}".Length;

    private readonly TemporaryDirectory _directory = new();
    private readonly string _path;

    public LogFileTests() => _path = _directory.File("node.log");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_node_that_waits_for_its_signer_says_so_in_its_log_file()
    {
        NodeLog.Note(_path, "waiting: the signer is away");

        Assert.EndsWith(" WRN node waiting: the signer is away\n", OpenFile.ReadText(_path), StringComparison.Ordinal);
    }

    [Fact]
    public void Logging_continues_at_the_end_of_a_truncated_file()
    {
        using var log = new LogFile(_path, new LogFileSettings());
        log.WriteLine("before");
        File.Open(_path, FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite).Dispose();

        log.WriteLine("after");

        Assert.Equal("after\n", OpenFile.ReadText(_path));
    }

    [Fact]
    public void Logging_follows_the_file_name_after_a_rename()
    {
        using var log = new LogFile(_path, new LogFileSettings());
        log.WriteLine("one");
        File.Move(_path, _directory.File("node.log.1"));
        log.WriteLine("two");
        File.Move(_path, _directory.File("node.log.2"));
        File.WriteAllText(_path, "");
        log.WriteLine("three");

        Assert.Equal("one\n", OpenFile.ReadText(_directory.File("node.log.1")));
        Assert.Equal("two\n", OpenFile.ReadText(_directory.File("node.log.2")));
        Assert.Equal("three\n", OpenFile.ReadText(_path));
    }

    [PlatformFact(Needs.ImmediateDeletion)]
    public void Logging_continues_in_a_new_file_after_a_deletion()
    {
        using var log = new LogFile(_path, new LogFileSettings());
        log.WriteLine("one");
        File.Delete(_path);
        log.WriteLine("two");

        Assert.Equal("two\n", OpenFile.ReadText(_path));
    }

    [Fact]
    public void An_existing_file_is_appended_to()
    {
        File.WriteAllText(_path, "of yesterday\n");

        using (var log = new LogFile(_path, new LogFileSettings()))
            log.WriteLine("of today");

        Assert.Equal("of yesterday\nof today\n", OpenFile.ReadText(_path));
    }

    [Fact]
    public void A_full_file_is_rotated_and_the_oldest_is_removed()
    {
        using var log = new LogFile(_path, new LogFileSettings(MaxBytes: TwoLines, MaxFiles: 3));
        for (var i = 1; i <= 9; i++)
            log.WriteLine($"no {i}");

        Assert.Equal("no 9\n", OpenFile.ReadText(_path));
        Assert.Equal("no 7\nno 8\n", OpenFile.ReadText(_path + ".old-1"));
        Assert.Equal("no 5\nno 6\n", OpenFile.ReadText(_path + ".old-2"));
        Assert.Equal(3, Directory.GetFiles(_directory.Path).Length);
    }

    [Fact]
    public void A_single_file_starts_over_when_it_is_full()
    {
        using var log = new LogFile(_path, new LogFileSettings(MaxBytes: TwoLines));
        for (var i = 1; i <= 3; i++)
            log.WriteLine($"no {i}");

        Assert.Equal("no 3\n", OpenFile.ReadText(_path));
        Assert.Single(Directory.GetFiles(_directory.Path));
    }
}
