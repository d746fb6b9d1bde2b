namespace HotStuff.PrivateValues.Tests;

/// <summary>What happens to the directories that a host has used before its settings changed.</summary>
public sealed class DirectoryTests : IAsyncLifetime
{
    private const string Chain = "0123456789abcdef";

    private readonly ValueWorld _world = new();
    private readonly string _kept = Marker.New();
    private readonly string _erased = Marker.New();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _world.DisposeAsync();

    [Theory]
    [InlineData("data", "elsewhere", 100)]
    [InlineData("restored", "restored-private", 100_000)]
    public async Task Values_follow_the_settings_and_none_stay_behind(string data, string root, int length)
    {
        PrivateValue kept = null!;
        await RunAsync("alpha", "data", "data-private", "backup", async host =>
        {
            kept = await host.ShareAsync(_kept, "alpha", length);
            var erased = await host.ShareAsync(_erased, "alpha", length);
            await host.Holder.Chain.SendAsync(new ErasePrivateValues(host.Id, [erased.Id]), default);
        });

        Assert.Null(await RunAsync("alpha", data, root, backup: null, async host => Assert.Equal(_kept, await host.OpenAsync(kept))));

        Assert.Equal([root], _world.PlacesOf(_kept));
        Assert.Empty(_world.PlacesOf(_erased));
    }

    [Fact]
    public async Task The_record_of_erasures_follows_too()
    {
        byte[] backup = [];
        PrivateValue value = null!;
        await RunAsync("alpha", "data", "data-private", backup: null, async host =>
        {
            (value, backup) = (await host.ShareAsync(_erased, "alpha"), _world.Backup());
            await host.Client.EraseAsync(value);
        });
        _world.Restore(backup);

        await RunAsync("alpha", "restored", "restored-private", backup: null, async host => Assert.True((await host.Client.GetStatusAsync(value)).IsErased));
    }

    [PlatformFact(Needs.Unix)]
    public async Task Another_path_to_the_same_directory_loses_nothing()
    {
        await RunAsync("alpha", "data", "data-private", "backup", host => host.ShareAsync(_kept, "alpha"));
        Directory.CreateSymbolicLink(_world.PathOf("link"), _world.PathOf("backup"));

        Assert.Null(await RunAsync("alpha", "data", "data-private", "link"));

        Assert.Single(Marker.FilesWith(_kept, _world.PathOf("backup")));
    }

    [Fact]
    public async Task The_values_of_another_replica_or_member_stay_and_are_named_if_they_are_in_this_directory()
    {
        await RunAsync("alpha", "data", "data-private", backup: null, host => host.ShareAsync(_kept, "alpha"));

        Assert.Null(await RunAsync("alpha", "data-1", "data-1-private", backup: null, replica: 1));
        Assert.Contains("has values of another chain or member", await RunAsync("beta", "data", "data-private", backup: null), StringComparison.Ordinal);
        Assert.Equal(["data-private"], _world.PlacesOf(_kept));
    }

    /// <summary>Returns the problem of the host's directories.</summary>
    private async Task<string?> RunAsync(string member, string data, string root, string? backup, Func<ValueMember, Task>? work = null, int replica = 0)
    {
        var directories = new ValueDirectories(
            Path.GetDirectoryName(Create(data))!, Create(data), _world.PathOf(root), backup is null ? null : Create(backup), Chain);
        var (files, held) = directories.Open();
        using (held)
        {
            var host = new ValueMember(member, new Holder(_world.Chain.As(member), files, new MemoryNetwork(), new(() => replica, _ => null)));
            var problem = await directories.TidyAsync(host.Holder, default);
            await (work?.Invoke(host) ?? Task.CompletedTask);
            return problem;
        }

        string Create(string name) => Directory.CreateDirectory(_world.PathOf(name)).FullName;
    }
}
