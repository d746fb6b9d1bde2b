namespace HotStuff.PrivateValues.Tests;

/// <summary>What happens to the directories that a host has used before its settings changed, and to those of its copies.</summary>
[Trait("Run", "long")]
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
        if (data != "data")
            Directory.Move(_world.PathOf("data"), _world.PathOf(data));

        Assert.Null(await RunAsync("alpha", data, root, backup: null, async host => Assert.Equal(_kept, await host.OpenAsync(kept))));

        Assert.Equal([root], _world.PlacesOf(_kept));
        Assert.Empty(_world.PlacesOf(_erased));
    }

    [Fact]
    public async Task Values_that_the_chain_does_not_know_follow_too()
    {
        var backup = _world.Backup();
        await RunAsync("alpha", "data", "data-private", backup: null, host => host.ShareAsync(_kept, "alpha"));
        _world.Restore(backup);

        await RunAsync("alpha", "data", "elsewhere", backup: null);

        Assert.Equal(["elsewhere"], _world.PlacesOf(_kept));
    }

    [Fact]
    public async Task No_value_goes_beneath_the_mount_point_of_a_backup_whose_volume_is_away()
    {
        await RunAsync("alpha", "data", "data-private", "backup", host => host.ShareAsync(_erased, "alpha"));
        Directory.Move(_world.PathOf("backup"), _world.PathOf("unmounted"));

        await RunAsync("alpha", "data", "data-private", "backup", async host =>
        {
            await host.ShareAsync(_kept, "alpha");
            Assert.Contains("mount its volume", await CleanAsync(host), StringComparison.Ordinal);
            Assert.Empty(Directory.GetFileSystemEntries(_world.PathOf("backup")));
            Create($"backup/{Chain}");
            Assert.Null(await CleanAsync(host));
        });

        Assert.Contains("backup", _world.PlacesOf(_kept));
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

    [Fact]
    public async Task A_host_on_a_copy_of_a_data_directory_deletes_nothing_of_the_original()
    {
        byte[] earlier = [];
        PrivateValue old = null!;
        await RunAsync("alpha", "data", "data-private", "backup", async host =>
        {
            (old, earlier) = (await host.ShareAsync(_erased, "alpha"), _world.Backup());
            await host.ShareAsync(_kept, "alpha");
        });
        File.Copy(_world.PathOf("data/private-directories"), Path.Combine(Create("copy"), "private-directories"));
        _world.Restore(earlier);

        var problem = await RunAsync("alpha", "copy", "copy-private", backup: null, async host => Assert.Equal(_erased, await host.OpenAsync(old)));

        Assert.Equal(["backup", "data-private"], _world.PlacesOf(_kept).Order(StringComparer.Ordinal));
        Assert.Contains($"belongs to {_world.PathOf("data")}", problem, StringComparison.Ordinal);
        Directory.Delete(_world.PathOf("data"), recursive: true);
        Assert.Null(await RunAsync("alpha", "copy", "copy-private", backup: null));
        Assert.Equal(["copy-private"], _world.PlacesOf(_erased));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_second_host_with_the_same_backup_leaves_it_alone_until_the_first_is_gone()
    {
        PrivateValue value = null!;
        await RunAsync("alpha", "data", "data-private", "backup", async host => value = await host.ShareAsync(_erased, "alpha"));

        await RunAsync("alpha", "copy", "copy-private", "backup", async host =>
        {
            await host.Client.EraseAsync(value);
            await host.ShareAsync(_kept, "alpha");
            Assert.Contains("is the backup of", await CleanAsync(host), StringComparison.Ordinal);
        });

        Assert.Contains("backup", _world.PlacesOf(_erased));
        Assert.Equal(["copy-private"], _world.PlacesOf(_kept));
        Directory.Delete(_world.PathOf("data"), recursive: true);
        await RunAsync("alpha", "copy", "copy-private", "backup", async host => Assert.Null(await CleanAsync(host)));
        Assert.Empty(_world.PlacesOf(_erased));
        Assert.Contains("backup", _world.PlacesOf(_kept));
    }

    [Theory]
    [InlineData("data", "data-private")]
    [InlineData("data", "elsewhere")]
    [InlineData("restored", "restored-private")]
    public async Task The_erasures_of_a_rehearsal_do_not_reach_the_real_chain(string data, string root)
    {
        PrivateValue value = null!;
        await RunAsync("alpha", "data", "data-private", backup: null, async host => value = await host.ShareAsync(_kept, "alpha"));
        var real = _world.Backup();
        await RunAsync("alpha", "copy", "copy-private", backup: null, host => host.Client.EraseAsync(value));
        Directory.Delete(_world.PathOf("copy"), recursive: true);
        _world.Restore(real);

        await RunAsync("alpha", data, root, backup: null, async host => Assert.Equal(_kept, await host.OpenAsync(value)));
    }

    [PlatformFact(Needs.Unix)]
    public async Task Another_members_data_directory_can_neither_erase_values_nor_overwrite_a_file()
    {
        var (value, self) = ((PrivateValue)null!, "");
        await RunAsync("alpha", "data", "data-private", backup: null, async host => (value, self) = (await host.ShareAsync(_kept, "alpha"), host.Id));
        await File.WriteAllBytesAsync(Path.Combine(Create($"data/planted/{Chain}/{Holder.FolderOf(self, self)}"), "erased-0"), Ids.BytesOf(value.Id));
        await File.AppendAllTextAsync(_world.PathOf("data/private-directories"), $"{Chain}\t{self}\t0\tdata/planted\n");
        await File.WriteAllTextAsync(_world.PathOf($"data/planted/{Chain}/{self[..16]}.host"), "gone\ngone");
        await File.WriteAllTextAsync(_world.PathOf("key"), "key");
        File.CreateSymbolicLink(_world.PathOf("data/private-directories.new"), _world.PathOf("key"));

        await RunAsync("alpha", "data", "elsewhere", backup: null, async host => Assert.Equal(
            ("key", false), (await File.ReadAllTextAsync(_world.PathOf("key")), (await host.Client.GetStatusAsync(value)).IsErased)));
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

    private static async Task<string?> CleanAsync(ValueMember host) =>
        await new ShelfCheck(host.Holder, await host.Holder.HoldingOfAsync(host.Id, default)).CleanAsync(default);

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
    }

    private string Create(string name) => Directory.CreateDirectory(_world.PathOf(name)).FullName;
}
