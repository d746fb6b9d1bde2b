using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.PrivateValues;
using HotStuff.StateMachine;
using HotStuff.Storage;
using HotStuff.TestKit;
using HotStuff.Typed;

namespace HotStuff.Released.Tests;

/// <summary>Drills the chain of <see cref="StoredPrivateValueTests"/>, with its members' directories of values.</summary>
public sealed class ValueDrillTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly string _chain;

    public ValueDrillTests() => _chain = _files.Extract("format-8/safe");

    private Genesis Genesis => Genesis.Load($"{_chain}/genesis.json");

    public void Dispose() => _files.Dispose();

    [Fact]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public void A_drill_without_directories_says_how_many_values_the_copies_lack() =>
        Assert.Contains("refers to 9 private values, and backups and archives contain none. To check", Drill([]), StringComparison.Ordinal);

    [Fact]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public void A_drill_checks_each_member_whose_directory_it_has_although_the_host_holds_the_lock()
    {
        using var held = File.Open($"{PathOf("alpha")}/lock", FileMode.Open, FileAccess.ReadWrite, FileShare.None);

        var report = Drill([PathOf("alpha"), PathOf("beta", "backup-private")]);

        Assert.Contains("of alpha are complete: 9 intact, and 0 erased", report, StringComparison.Ordinal);
        Assert.Contains("of beta are complete: 7 intact, and 0 erased", report, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_drill_fails_and_names_the_values_that_are_missing_or_damaged_in_all_copies_of_a_member()
    {
        var large = Directory.GetFiles(PathOf("beta"), "*.value", SearchOption.AllDirectories);
        File.Delete(large[0]);
        File.WriteAllBytes(large[1], [.. File.ReadAllBytes(large[1])[..^1], 0]);

        var problem = Assert.Throws<StoreException>(() => Drill([PathOf("alpha"), PathOf("beta")])).Message;

        Assert.Contains("but beta lacks 2 of its 7 private values", problem, StringComparison.Ordinal);
        Assert.Contains($"{Guid.Parse(Path.GetFileNameWithoutExtension(large[0]))} of alpha is missing", problem, StringComparison.Ordinal);
        Assert.Contains($"{Guid.Parse(Path.GetFileNameWithoutExtension(large[1]))} of alpha is damaged", problem, StringComparison.Ordinal);
        Assert.Contains("7 intact", Drill([PathOf("beta"), PathOf("beta", "backup-private")]), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_value_that_was_erased_after_the_backup_is_missing_only_without_the_log_of_erasures()
    {
        var beforeErasure = new Height(85);

        Assert.Contains("and 1 erased or revoked since the backup", Drill([PathOf("alpha")], beforeErasure), StringComparison.Ordinal);
        Array.ForEach(Directory.GetFiles(PathOf("alpha"), "erased-*", SearchOption.AllDirectories), File.Delete);
        Assert.Contains("alpha lacks 1 of", Assert.Throws<StoreException>(() => Drill([PathOf("alpha")], beforeErasure)).Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task A_value_that_has_expired_since_the_backup_is_not_needed()
    {
        var (safe, clock) = (new DocumentSafe(), new TestClock());
        var alpha = new InMemoryClient(safe, clock: clock).As("alpha");
        var (values, eraseAt) = (await new TestPrivateValues().StartAsync(alpha), clock.GetUtcNow().AddYears(1));
        await new TypedClient(alpha).SendAsync(new Deposit("price", await values.ShareJsonAsync(7, [], eraseAt: eraseAt)));
        var state = new DrilledState(((IStoredMachine)safe).Store.Entries, OwnerNames.None, WorkProgress.None, eraseAt.AddSeconds(-1));

        Assert.StartsWith("The state refers to 1 private value,", Assert.Single(new ValueDrill(state).Run([])), StringComparison.Ordinal);
        Assert.Empty(new ValueDrill(state with { Now = eraseAt }).Run([]));
    }

    [Fact]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public void An_emptied_directory_of_values_fails_the_drill_instead_of_passing_as_an_archive()
    {
        Array.ForEach(Directory.GetDirectories(PathOf("alpha", "backup-private")), folder => Directory.Delete(folder, recursive: true));
        Directory.Move(PathOf("alpha"), PathOf("alpha", "renamed"));
        string[] names = ["archive", "backup-private", "data", "renamed"];

        Assert.Equal(["backup-private", "renamed"], names.Where(name => ValueDrillPlan.IsValueDirectory(PathOf("alpha", name), Genesis)));
        var problem = Assert.Throws<StoreException>(() => Drill([PathOf("alpha", "backup-private")]));
        Assert.Contains("backup-private has no private values of this chain", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_restore_of_a_service_says_that_no_copy_has_private_values()
    {
        using var copy = ChainCopy.Open(PathOf("beta", "archive"), Genesis, WorkProgress.None);

        var lines = new RestoreReport(new RestorePlan(Genesis, [copy], new(), WorkProgress.None)).Consequences();

        Assert.Contains(lines, line => line.Contains("keep data-private", StringComparison.Ordinal));
    }

    private string PathOf(string owner, string directory = "data-private") => $"{_chain}/{owner}/production/127.0.0.1/node/{directory}";

    private string Drill(string[] directories, Height? last = null)
    {
        using var copy = ChainCopy.Open(PathOf("beta", "archive"), Genesis, WorkProgress.None);
        using (var file = File.Create(_files.File("backup")))
            Backup.Write(new RestorePlan(Genesis, [copy], new() { ToHeight = last }, WorkProgress.None).History, file, WorkProgress.None);
        return new ValueDrillPlan($"{_chain}/genesis.json", _files.File("backup"), directories).Run(new DocumentSafe());
    }
}
