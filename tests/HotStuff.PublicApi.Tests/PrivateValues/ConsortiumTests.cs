using System.Net;
using System.Text.Json;
using Depot;
using Xunit.Abstractions;

namespace HotStuff.PrivateValues.Tests;

/// <summary>Four processes of tests/Depot. Each lot's values repeat a marker, for which the tests search all files of all members.</summary>
[Trait("Run", "long")]
public sealed class ConsortiumTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly DepotMember[] _members;
    private readonly ITestOutputHelper _output;

    public ConsortiumTests(ITestOutputHelper output)
    {
        _output = output;
        _members = [.. new[] { "alpha", "beta", "delta", "gamma" }.Select((name, i) => new DepotMember(_directory.Path, name, i))];
    }

    private DepotMember Alpha => _members[0];

    private DepotMember Beta => _members[1];

    private DepotMember Delta => _members[2];

    private DepotMember Gamma => _members[3];

    public void Dispose()
    {
        foreach (var member in _members)
        {
            member.Dispose();
            foreach (var line in member.Log.Split('\n').Where(line => line.Contains("private values:", StringComparison.Ordinal)).Distinct())
                _output.WriteLine($"{member.Name}: {line.Trim()}");
        }

        _directory.Dispose();
    }

    [Fact]
    public async Task Many_values_and_a_file_reach_a_reader_that_was_down_and_no_file_has_them_after_their_erasure()
    {
        var count = TestDepth.Of(100_000);
        await FoundAsync();
        Gamma.Kill();
        var (small, file) = (await ShareAsync(Alpha, "gamma", count, bytes: 100), await ShareAsync(Alpha, "gamma", 1, bytes: 2_000_000));
        Assert.Equal(new Counts(count, Erased: 0, Undelivered: count, Held: count), await CountAsync(small));

        // The reader dies again in the middle of its catch-up.
        await Gamma.StartAsync();
        await Eventually.Holds(() => Directory.EnumerateFiles(Gamma.PathOf("data-private"), "*.pack", SearchOption.AllDirectories).Any());
        Gamma.Kill();
        await Gamma.StartAsync();
        await WhenAsync(small, counts => counts == new Counts(count, 0, 0, 2 * count));
        await WhenAsync(file, counts => counts.Held == 2);

        Assert.EndsWith($"{count - 1:D10}", await OpenAsync(Gamma, small, count - 1), StringComparison.Ordinal);
        Assert.Equal(2_000_000, (await OpenAsync(Gamma, file)).Length);
        await OpenAsync(Beta, file, expected: HttpStatusCode.Forbidden);
        await Delta.OnChainAsync("backup", "monday.backup", "--key", Delta.KeyFile);
        string[] holders = ["alpha/backup-private", "alpha/data-private", "gamma/backup-private", "gamma/data-private"];
        Assert.All([small, file], lot => Assert.Equal(holders, PlacesOf(lot.Marker)));
        // The same search finds public data in the chain's files.
        Assert.Superset(new HashSet<string> { "beta/archive", "beta/data", "delta/monday.backup" }, PlacesOf(file.Name).ToHashSet());

        Gamma.Kill();
        await Alpha.CallAsync(HttpMethod.Delete, $"lots/{file.Name}/0", HttpStatusCode.Forbidden);
        await Alpha.CallAsync(HttpMethod.Delete, $"lots/{file.Name}");
        await Beta.CallAsync(HttpMethod.Delete, $"lots/{small.Name}");
        Alpha.Kill();
        await Task.WhenAll(Alpha.StartAsync(), Gamma.StartAsync());
        await CheckErasedAsync(small, file);
        await OpenAsync(Gamma, file, expected: HttpStatusCode.Gone);
        await AllAsync(member => member.StopAsync());
        Assert.Empty(PlacesOf(small.Marker).Concat(PlacesOf(file.Marker)));
    }

    [Fact]
    public async Task Values_and_erasures_survive_a_false_holder_lost_disks_new_keys_a_restore_and_a_removal()
    {
        await FoundAsync();
        var kept = await DeliverAsync(Alpha, "beta,gamma");

        await CheckFalseHolderAsync();
        await CheckLostDisksAsync(kept);
        await ReplaceKeysAsync();
        await CheckRestoreAsync(kept);
        await CheckRemovalAsync();

        Assert.Contains(kept.Marker, await OpenAsync(Beta, kept), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_replaced_replica_may_be_switched_off_once_its_successor_has_the_members_values()
    {
        await FoundAsync();
        var own = await DeliverAsync(Gamma, "gamma");
        using var next = new DepotMember(_directory.Path, "next", replica: 4);
        var file = next.PathOf("epoch-1.json");
        File.Copy(Alpha.PathOf("genesis.json"), next.PathOf("genesis.json"));
        await next.OnChainAsync("epoch", "draft", "--replace", "3", "--hosts", "127.0.0.1", "--base-port", $"{FreePorts.BasePort(6)}");
        foreach (var member in new[] { Alpha, Beta, Gamma, next })
            await member.OnChainAsync("epoch", "approve", file, "--key", member.KeyFile, "--yes");
        await Gamma.TryRunAsync("epoch", "submit", file, "--genesis", "genesis.json");

        // Without a grant, the new host cannot take anything over.
        await next.StartAsync($"--HotStuff:NextEpochFile={file}");
        await Eventually.Holds(async () => (await Gamma.TryRunAsync("epoch", "submit", file, "--genesis", "genesis.json")).ExitCode == 0);
        await WhenStatusAsync("must stay for now: private values");
        var last = await DeliverAsync(Gamma, "gamma");
        next.Kill();
        await next.GrantAsync(Gamma.PathOf("authority.key"));
        await next.StartAsync($"--HotStuff:NextEpochFile={file}");
        await WhenStatusAsync("may be switched off");

        Gamma.Kill();
        Assert.All([own, last], lot => Assert.Equal(["next/backup-private", "next/data-private"], PlacesOf(lot.Marker)));
        Assert.Contains(own.Marker, await OpenAsync(next, own), StringComparison.Ordinal);
        await DeliverAsync(next, "beta");

        Task WhenStatusAsync(string text) =>
            Eventually.Holds(async () => (await Alpha.OnChainAsync("epoch", "status")).Contains(text, StringComparison.Ordinal), text);
    }

    [Fact]
    public async Task An_observers_host_reads_the_restored_history_and_holds_no_values()
    {
        var (validator, observer) = (Beta, new DepotMember(_directory.Path, "regulator", replica: 1));
        using var owned = observer;
        await validator.RunAsync("member", "create", "beta", "--host", "127.0.0.1", "--authority", "--base-port", $"{FreePorts.BasePort(2)}");
        await observer.RunAsync("member", "create", "regulator", "--host", "127.0.0.1", "--base-port", $"{FreePorts.BasePort(2)}");
        await validator.RunAsync("member", "assemble", "beta.member.json", "--chain", "depot", "--machine", "depot", "--state-machine-version", "1");
        await validator.RunAsync("member", "check", "genesis.json");
        await validator.GrantAsync("authority.key");
        string[] key = ["--key", "replica-0.key"];
        await validator.StartAsync("--HotStuff:KeyFile=replica-0.key");
        var (admission, salvage, backup) = (validator.PathOf("epoch-1.json"), validator.PathOf("epoch-2.json"), validator.PathOf("monday.backup"));
        var kept = await DeliverAsync(validator, "beta");
        await validator.OnChainAsync("epoch", "draft", "--add-member", observer.PathOf("regulator.member.json"), "--as-observers");
        await validator.OnChainAsync(["epoch", "approve", admission, .. key, "--yes"]);
        await validator.OnChainAsync("epoch", "submit", admission);
        File.Copy(validator.PathOf("genesis.json"), observer.PathOf("genesis.json"));
        await observer.RunAsync("member", "check", admission);
        await observer.StartAsync($"--HotStuff:NextEpochFile={admission}");
        await validator.OnChainAsync(["backup", backup, .. key]);
        var lost = await DeliverAsync(validator, "beta");
        await Eventually.Holds(async () => await ObservedAsync(lost) == 20);

        var restored = new List<string>();
        foreach (var node in new[] { validator, observer })
        {
            node.Kill();
            Directory.Move(node.PathOf("data"), node.PathOf("lost-data"));
            await node.OnChainAsync("restore", backup, "--data", "data", "--lost-chain");
            restored.AddRange("--restored", (await File.ReadAllTextAsync(node.PathOf("data/restore.id"))).Trim());
        }

        await validator.OnChainAsync(["epoch", "salvage", "--backup", backup, .. restored]);
        await validator.OnChainAsync(["epoch", "approve", salvage, .. key, .. restored[..2], "--yes"]);
        foreach (var node in new[] { validator, observer })
            await node.OnChainAsync("restore", "--salvage", salvage, "--data", "data");
        await observer.StartAsync($"--HotStuff:NextEpochFile={admission}");

        Assert.Equal((20, 0), (await ObservedAsync(kept), await ObservedAsync(lost)));
        await validator.StartAsync("--HotStuff:KeyFile=replica-0.key");
        var later = await DeliverAsync(validator, "beta");
        await Eventually.Holds(async () => await ObservedAsync(later) == 20);
        await OpenAsync(observer, later, expected: HttpStatusCode.Forbidden);
        Assert.Equal(["beta/backup-private", "beta/data-private"], PlacesOf(later.Marker));

        async Task<int> ObservedAsync(Lot lot) => (await CountAsync(lot, observer)).Values;
    }

    /// <summary>Alpha alters its files while gamma is down. Only one of the two lots has another holder.</summary>
    private async Task CheckFalseHolderAsync()
    {
        Gamma.Kill();
        var (common, altered) = (await ShareAsync(Alpha, "beta,gamma", 1, bytes: 100_000), await ShareAsync(Alpha, "gamma", 1));
        await OpenAsync(Beta, common);
        foreach (var file in new[] { common, altered }.SelectMany(lot => Marker.FilesWith(lot.Marker, Alpha.PathOf("data-private"))))
            OpenFile.DamageLastByte(Alpha.PathOf($"data-private/{file}"));

        var later = await ShareAsync(Alpha, "gamma", 10);
        await Gamma.StartAsync();

        await WhenAsync(common, counts => counts.Held == 3);
        await WhenAsync(later, counts => counts.Undelivered == 0);
        var id = JsonElement.Parse(await Beta.CallAsync(HttpMethod.Get, $"lots/{altered.Name}/0/value")).GetProperty("id").GetString();
        await Eventually.Holds(() => Gamma.Log.Contains($"alpha has sent bytes for {id} that do not match", StringComparison.Ordinal));
        Assert.Equal("Degraded", await Gamma.CallAsync(HttpMethod.Get, "health"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await Gamma.TryCallAsync(HttpMethod.Get, $"lots/{altered.Name}/0")).Status);
        Assert.False(Gamma.Holds(altered.Marker));

        await Alpha.CallAsync(HttpMethod.Delete, $"lots/{altered.Name}");
        await CheckErasedAsync(altered);
        await Eventually.Holds(async () => await Gamma.CallAsync(HttpMethod.Get, "health") == "Healthy");
    }

    /// <summary>The sender loses all of its values, and later gets a copy of them back that has an erased one.</summary>
    private async Task CheckLostDisksAsync(Lot kept)
    {
        var erased = await DeliverAsync(Alpha, "beta");
        Alpha.Kill();
        Directory.Move(Alpha.PathOf("data-private"), Alpha.PathOf("old-copy"));
        Directory.Delete(Alpha.PathOf("backup-private"), recursive: true);
        await Alpha.StartAsync();
        await Eventually.Holds(() => Alpha.Holds(kept.Marker) && Alpha.Holds(erased.Marker));

        await Beta.CallAsync(HttpMethod.Delete, $"lots/{erased.Name}");
        await WhenAsync(erased, counts => counts.Held == 0);
        Assert.Equal(["alpha/old-copy"], PlacesOf(erased.Marker));
        Alpha.Kill();
        Directory.Delete(Alpha.PathOf("data-private"), recursive: true);
        Directory.Move(Alpha.PathOf("old-copy"), Alpha.PathOf("data-private"));
        await Alpha.StartAsync();
        await Eventually.Holds(() => PlacesOf(erased.Marker).Length == 0);
    }

    private async Task CheckRestoreAsync(Lot kept)
    {
        var erased = await DeliverAsync(Alpha, "beta,gamma");
        await Delta.OnChainAsync("backup", "monday.backup", "--key", Delta.KeyFile);
        var lost = await DeliverAsync(Alpha, "beta");
        Gamma.Kill();
        await Beta.CallAsync(HttpMethod.Delete, $"lots/{erased.Name}");
        await WhenAsync(erased, counts => counts.Held == counts.Values);
        Array.ForEach(_members, member => member.Kill());
        Assert.True(Gamma.Holds(erased.Marker) && Beta.Holds(lost.Marker));

        // The sender has only its backup left, also of what it has erased.
        Directory.Delete(Alpha.PathOf("data-private"), recursive: true);
        var backup = Delta.PathOf("monday.backup");
        Array.ForEach(_members, member => Directory.Move(member.PathOf("data"), member.PathOf("lost-data")));
        await AllAsync(member => member.OnChainAsync("restore", backup, "--data", "data", "--lost-chain"));
        var file = Alpha.PathOf("epoch-2.json");
        await Alpha.OnChainAsync(["epoch", "salvage", "--backup", backup, .. _members.SelectMany(Restored)]);
        foreach (var member in new[] { Alpha, Beta, Gamma })
            await member.OnChainAsync(["epoch", "approve", file, "--key", member.KeyFile, .. Restored(member), "--yes"]);
        await AllAsync(member => member.OnChainAsync("restore", "--salvage", file, "--data", "data"));
        await AllAsync(member => member.StartAsync());

        // A row holds these values again, so only those who had erased them give them up.
        await WhenAsync(erased, counts => counts == new Counts(20, Erased: 0, Undelivered: 0, Held: 20));
        Assert.Equal(["gamma/backup-private", "gamma/data-private"], PlacesOf(erased.Marker));
        await Eventually.Holds(() => Beta.Log.Contains("the chain does not know 20 of this host's values", StringComparison.Ordinal));
        Assert.True(Beta.Holds(lost.Marker));
        Assert.Contains(kept.Marker, await OpenAsync(Alpha, kept), StringComparison.Ordinal);
        await DeliverAsync(Gamma, "alpha");

        static string[] Restored(DepotMember member) => ["--restored", File.ReadAllText(member.PathOf("data/restore.id")).Trim()];
    }

    /// <summary>Delta is removed while it is down, and its host then runs again.</summary>
    private async Task CheckRemovalAsync()
    {
        var fromDelta = await DeliverAsync(Delta, "beta,gamma");
        await Alpha.OnChainAsync("epoch", "draft", "--remove-member", Delta.PathOf("delta.member.json"));
        await ApproveAsync("epoch-3.json");
        var expiring = await DeliverAsync(Alpha, "delta", eraseAt: DateTimeOffset.UtcNow.AddSeconds(25));
        Delta.Kill();
        var missed = await ShareAsync(Alpha, "delta", 1);
        await Alpha.OnChainAsync("epoch", "submit", "epoch-3.json");
        await Eventually.Holds(async () => (await TryShareAsync(Alpha, "delta", 1)).Status == HttpStatusCode.BadRequest);
        await Delta.StartAsync();

        await Eventually.Holds(() => PlacesOf(expiring.Marker).Length == 0);
        Assert.False(Delta.Holds(missed.Marker));
        Gamma.Kill();
        Directory.Delete(Gamma.PathOf("data-private"), recursive: true);
        Directory.Delete(Gamma.PathOf("backup-private"), recursive: true);
        await Gamma.StartAsync();
        await Eventually.Holds(() => Gamma.Holds(fromDelta.Marker));
        await Beta.CallAsync(HttpMethod.Delete, $"lots/{fromDelta.Name}");
        await WhenAsync(fromDelta, counts => counts.Held == counts.Values);
        Assert.Equal(["delta/backup-private", "delta/data-private"], PlacesOf(fromDelta.Marker));
    }

    private static async Task<(Lot Lot, HttpStatusCode Status)> TryShareAsync(
        DepotMember sender, string readers, int count, int bytes = 100, DateTimeOffset? eraseAt = null, Lot? again = null)
    {
        var lot = again ?? new Lot(Marker.New(), Marker.New());
        var until = eraseAt is { } time ? $"&eraseAt={Uri.EscapeDataString($"{time:O}")}" : "";
        var path = $"lots/{lot.Name}?count={count}&bytes={bytes}&text={lot.Marker}&readers={readers}{until}";
        return (lot, (await sender.TryCallAsync(HttpMethod.Put, path)).Status);
    }

    private static async Task<Lot> ShareAsync(DepotMember sender, string readers, int count, int bytes = 100, DateTimeOffset? eraseAt = null)
    {
        var (lot, status) = await TryShareAsync(sender, readers, count, bytes, eraseAt);
        if (status == HttpStatusCode.ServiceUnavailable)
            await Eventually.Holds(async () => (status = (await TryShareAsync(sender, readers, count, bytes, eraseAt, lot)).Status) != HttpStatusCode.ServiceUnavailable);
        Assert.Equal(HttpStatusCode.OK, status);
        return lot;
    }

    private static Task<string> OpenAsync(DepotMember member, Lot lot, int number = 0, HttpStatusCode expected = HttpStatusCode.OK) =>
        member.CallAsync(HttpMethod.Get, $"lots/{lot.Name}/{number}", expected);

    private async Task<Lot> DeliverAsync(DepotMember sender, string readers, DateTimeOffset? eraseAt = null)
    {
        var lot = await ShareAsync(sender, readers, count: 20, eraseAt: eraseAt);
        await WhenAsync(lot, counts => counts is { Values: 20, Undelivered: 0 });
        return lot;
    }

    private async Task FoundAsync()
    {
        await AllAsync(member => member.RunAsync(
            "member", "create", member.Name, "--host", "127.0.0.1", "--authority", "--base-port", $"{FreePorts.BasePort(2)}"));
        var files = _members.Select(member => member.PathOf($"{member.Name}.member.json"));
        await Alpha.RunAsync(["member", "assemble", .. files, "--chain", "depot", "--machine", "depot", "--state-machine-version", "1"]);
        foreach (var member in _members[1..])
            File.Copy(Alpha.PathOf("genesis.json"), member.PathOf("genesis.json"));
        await AllAsync(async member =>
        {
            await member.RunAsync("member", "check", "genesis.json");
            await member.GrantAsync("authority.key");
            await member.StartAsync();
        });
        await AllAsync(member => member.CallAsync(HttpMethod.Get, "lots/none"));
    }

    // A sender's key and a reader's key.
    private async Task ReplaceKeysAsync()
    {
        await Alpha.OnChainAsync(
            "epoch", "draft",
            "--replace-authority", $"alpha={await Alpha.CreateKeyAsync("new.key")}", "--replace-authority", $"gamma={await Gamma.CreateKeyAsync("new.key")}");
        await ApproveAsync("epoch-1.json");
        await Alpha.GrantAsync("new.key");
        await Gamma.GrantAsync("new.key");
        await Alpha.OnChainAsync("epoch", "submit", "epoch-1.json");
        // Commands are denied until a host has switched to its new grant.
        await AllAsync(member => Eventually.Holds(async () =>
            (await member.TryCallAsync(HttpMethod.Post, "plain?count=1")).Status == HttpStatusCode.OK));
    }

    private async Task ApproveAsync(string file)
    {
        foreach (var member in new[] { Alpha, Beta, Gamma })
            await member.OnChainAsync("epoch", "approve", Alpha.PathOf(file), "--key", member.KeyFile, "--yes");
    }

    private async Task CheckErasedAsync(params Lot[] lots)
    {
        foreach (var lot in lots)
        {
            await WhenAsync(lot, counts => counts is { Values: > 0, Held: 0 } && counts.Erased == counts.Values);
            Assert.Empty(PlacesOf(lot.Marker));
        }
    }

    private async Task<Counts> CountAsync(Lot lot, DepotMember? at = null) =>
        JsonSerializer.Deserialize<Counts>(await (at ?? Beta).CallAsync(HttpMethod.Get, $"lots/{lot.Name}"), JsonSerializerOptions.Web)!;

    private Task WhenAsync(Lot lot, Func<Counts, bool> holds, [System.Runtime.CompilerServices.CallerLineNumber] int line = 0) =>
        Eventually.Reaches(() => CountAsync(lot), holds, $"the counts in line {line}");

    /// <summary>The members' folders and files that have a text.</summary>
    private string[] PlacesOf(string marker) =>
        [.. Marker.FilesWith(marker, _directory.Path).Select(file => string.Join('/', file.Split('/').Take(2))).Distinct()];

    private Task AllAsync(Func<DepotMember, Task> action) => Task.WhenAll(_members.Select(action));

    private sealed record Lot(string Name, string Marker);
}
