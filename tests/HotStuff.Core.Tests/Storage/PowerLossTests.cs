using static HotStuff.Storage.Tests.Chains;

namespace HotStuff.Storage.Tests;

/// <summary>The disk's content at any moment. A power failure loses everything else.</summary>
[Trait("Run", "long")]
public sealed class PowerLossTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("hotstuff-power-").FullName;
    private readonly List<string> _said = [];
    private DiskImage? _left;

    public void Dispose()
    {
        _left?.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [PlatformFact(Needs.DiskImage)]
    public Task Persisted_votes_and_their_blocks_survive_a_power_loss() => VoteAsync(200);

    [PlatformTheory(Needs.DiskImage)]
    [Trait("Run", "long")]
    [InlineData(3)]
    [InlineData(1_500)]
    public Task The_first_votes_survive_and_so_do_those_after_the_vote_log_wraps_around(int lines) => VoteAsync(lines);

    private async Task VoteAsync(int lines)
    {
        await RunAndLosePowerAsync("write", lines);
        using var store = RocksDbStore.Open(Path.Combine(_left!.Path, "data"), Chain, Limits, Durability.Fsync);

        var said = long.Parse(_said[^1]);
        var vote = store.LoadRecord()!.LastVote!.Statement;
        Assert.InRange(vote.View.Number, said, said + 1);
        Assert.Equal(vote.View, store.Find(vote.Block)!.View);
        // The block's commit may not have been synced. The previous commit was synced with the next vote.
        Assert.InRange(store.CommittedHeight.Number, said - 2, said);
        Assert.Equal(store.FindCommitted(store.CommittedHeight)!.Id, store.Uncommitted()[0].Parent);
    }

    [PlatformTheory(Needs.DiskImage)]
    [Trait("Run", "long")]
    [InlineData(3)]
    [InlineData(8)]
    public async Task Written_snapshots_and_their_certificates_survive_a_power_loss(int lines)
    {
        await RunAndLosePowerAsync("snapshots", lines);
        using var store = RocksDbStore.Open(Path.Combine(_left!.Path, "data"), Chain, Limits, Durability.Fsync);

        var all = store.Snapshots.All;
        var certified = _said.Last(line => line.StartsWith("certified ", StringComparison.Ordinal))["certified ".Length..];
        Assert.Contains(all, one => one.Height.Number == long.Parse(certified) && one.Certificate == CertificateOf(one.Manifest));
        Assert.Contains(all, one => one.Height.Number == long.Parse(_said[^1].Split(' ')[1]));
        Assert.All(all, one => Assert.Equal(ContentsOf(one.Height.Number), store.Snapshots.ReadAll(one.Manifest.Digest)));
    }

    /// <summary>
    /// Runs a process until it has printed the given number of lines, and keeps its disk's content at that moment.
    /// </summary>
    private async Task RunAndLosePowerAsync(string what, int lines)
    {
        using var disk = DiskImage.Create(Path.Combine(_directory, "disk"));
        using var child = ChildProcess.Start(what, Path.Combine(disk.Path, "data"), Durability.Fsync);
        Assert.Equal("open", await child.ReadLineAsync());
        while (_said.Count < lines)
            _said.Add((await child.ReadLineAsync())!);
        child.Stop();
        _left = disk.Copy();
        child.Kill();
        // Read the lines that the process printed before it was stopped.
        while (await child.ReadLineAsync() is { } line)
            _said.Add(line);
    }
}
