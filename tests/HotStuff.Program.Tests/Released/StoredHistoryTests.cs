using System.Text.Json.Nodes;
using HotStuff.Host.Tests.Running;

namespace HotStuff.Released.Tests;

/// <summary>Opens the backups, archives, receipts and proofs of the versions 0.3.0 to 0.7.0.</summary>
/// <remarks>
/// Each chain <c>restored</c> lost its disks some blocks after <c>before.backup</c>, and was restored from that. Its archive has both branches.
/// In data format 4, the first command after the salvage is from a session that began before it. In format 5, the chain was restored on
/// other ports, which its genesis file has in the entry <c>addresses</c>. In format 6, the signatures after the salvage name their
/// history, and the short receipt and proof need the remembered epochs. In format 7, the salvage names the four restores, and the
/// backups are compressed. In format 8, the restore was offline and gave up an epoch, and the copies have checksums.
/// </remarks>
[Collection(StoredFiles.FixedPorts)]
[Trait("Run", "long")]
public sealed class StoredHistoryTests : IDisposable
{
    private const string Entries = "rows entries -n 1000";

    private readonly TemporaryDirectory _files = new();

    [Theory]
    [InlineData("format-4/history")]
    [InlineData("format-4/restored")]
    [InlineData("format-5/restored")]
    [InlineData("format-6/restored")]
    [InlineData("format-7/restored")]
    [InlineData("format-8/restored")]
    public async Task An_archive_passes_its_audit_with_the_same_commands_and_results(string name)
    {
        var chain = _files.Extract(name);

        await RunAsync(chain, "audit", $"{chain}/archive", "--key-value", "--export", $"{chain}/commands");

        StoredFiles.AssertExportIsExpected(chain);
    }

    [Fact]
    public void A_drill_with_another_program_fails_although_the_chain_has_no_name_and_the_backup_no_checksums()
    {
        var chain = _files.Extract("format-4/history");
        var drill = new Offline.DrillPlan($"{chain}/genesis.json", $"{chain}/chain.backup");

        Assert.StartsWith("A restored data directory opens", drill.Run(new StateMachine.KeyValueStore()), StringComparison.Ordinal);
        var problem = Assert.Throws<Crypto.ConfigurationProblemException>(() => drill.Run(new Mistakes.Till()));
        Assert.Contains("no table of the state machine 'till'", problem.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("format-4/restored", 64)]
    [InlineData("format-5/restored", 80)]
    [InlineData("format-6/restored", 164)]
    [InlineData("format-7/restored", 124)]
    [InlineData("format-8/restored", 77)]
    [Trait("Run", "long")]
    public async Task An_audit_can_begin_at_the_backup_from_which_the_chain_was_restored(string name, int lastCheckpoint)
    {
        var chain = _files.Extract(name);

        var summary = await RunAsync(chain, "audit", $"{chain}/archive", "--key-value", "--backup", $"{chain}/before.backup");

        Assert.Contains($"certified checkpoints, up to height {lastCheckpoint}", summary, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("format-4/history", "chain.backup", Entries)]
    [InlineData("format-4/restored", "before.backup", Entries)]
    [InlineData("format-4/restored", "after.backup", Entries)]
    [InlineData("format-5/restored", "before.backup", Entries)]
    [InlineData("format-5/restored", "after.backup", Entries)]
    [InlineData("format-5/members", "chain.backup", "storage")]
    [InlineData("format-6/restored", "before.backup", Entries)]
    [InlineData("format-6/restored", "after.backup", Entries)]
    [InlineData("format-6/members", "chain.backup", "storage")]
    [InlineData("format-7/restored", "before.backup", Entries)]
    [InlineData("format-7/restored", "after.backup", Entries)]
    [InlineData("format-7/members", "chain.backup", "storage")]
    [InlineData("format-8/restored", "before.backup", Entries)]
    [InlineData("format-8/restored", "after.backup", Entries)]
    [InlineData("format-8/members", "chain.backup", "storage")]
    [Trait("Run", "long")]
    public async Task A_backup_has_the_same_content(string name, string backup, string view)
    {
        var chain = _files.Extract(name);

        var page = await InspectAsync(chain, $"{chain}/{backup}", view);

        StoredFiles.AssertHasMembers(await File.ReadAllTextAsync($"{chain}/{backup}.expected"), page);
    }

    [Theory]
    [InlineData("format-4/restored", "archive")]
    [InlineData("format-4/restored", "before.backup", "archive")]
    [InlineData("format-4/restored", "data/replica-1")]
    [InlineData("format-5/restored", "archive")]
    [InlineData("format-5/restored", "data/replica-1")]
    [InlineData("format-6/restored", "archive")]
    [InlineData("format-6/restored", "data/replica-1")]
    [InlineData("format-7/restored", "archive")]
    [InlineData("format-7/restored", "data/replica-1")]
    [InlineData("format-8/restored", "archive")]
    [InlineData("format-8/restored", "data/replica-1")]
    [Trait("Run", "long")]
    public async Task The_copies_of_a_restored_chain_yield_its_last_entries_and_stay_unchanged(string name, params string[] copies)
    {
        var chain = _files.Extract(name);
        var (before, saved) = (ContentOf(chain), $"{chain}/saved.backup");

        var report = await RunAsync(chain, ["restore", .. copies.Select(copy => $"{chain}/{copy}"), "--save", saved]);

        // Only the archive of format 8 has the beginning of an epoch that its restore gave up.
        var lines = report.Split('\n')
            .Where(line => name != "format-8/restored" || !line.Contains("epoch that was lost", StringComparison.Ordinal));
        Assert.DoesNotContain(lines, line => line.Contains("warning", StringComparison.Ordinal));
        var page = await InspectAsync(chain, saved, Entries);
        var expected = await File.ReadAllTextAsync($"{chain}/after.backup.expected");
        Assert.Equal(JsonNode.Parse(expected)!["items"]!.ToJsonString(), JsonNode.Parse(page)!["items"]!.ToJsonString());
        File.Delete(saved);
        Assert.Equal(before, ContentOf(chain));

        static List<string> ContentOf(string directory) =>
        [
            .. new DirectoryInfo(directory).EnumerateFiles("*", SearchOption.AllDirectories)
                .Select(file => $"{file.FullName} {file.Length} {file.LastWriteTimeUtc.Ticks}").Order(StringComparer.Ordinal),
        ];
    }

    [Theory]
    [InlineData("format-4/restored", "before.receipt.json")]
    [InlineData("format-4/restored", "before.proof.json")]
    [InlineData("format-4/restored", "after.receipt.json")]
    [InlineData("format-4/restored", "after.proof.json")]
    [InlineData("format-5/restored", "before.receipt.json")]
    [InlineData("format-5/restored", "before.proof.json")]
    [InlineData("format-5/restored", "after.receipt.json")]
    [InlineData("format-5/restored", "after.proof.json")]
    [InlineData("format-5/auctions-disk", "lot.receipt.json")]
    [InlineData("format-6/restored", "before.receipt.json")]
    [InlineData("format-6/restored", "before.proof.json")]
    [InlineData("format-6/restored", "after.receipt.json")]
    [InlineData("format-6/restored", "after.proof.json")]
    [InlineData("format-6/restored", "short.receipt.json")]
    [InlineData("format-6/restored", "short.proof.json")]
    [InlineData("format-6/auctions-disk", "lot.receipt.json")]
    [InlineData("format-7/restored", "before.receipt.json")]
    [InlineData("format-7/restored", "after.receipt.json")]
    [InlineData("format-7/restored", "after.proof.json")]
    [InlineData("format-8/restored", "before.receipt.json")]
    [InlineData("format-8/restored", "before.proof.json")]
    [InlineData("format-8/restored", "after.receipt.json")]
    [InlineData("format-8/restored", "after.proof.json")]
    [Trait("Run", "long")]
    public async Task A_receipt_or_proof_proves_the_same_even_from_before_a_salvage(string name, string file)
    {
        var chain = _files.Extract(name);
        // Remembered epochs confirm nothing from before a salvage.
        if (file.StartsWith("before.", StringComparison.Ordinal))
            Array.ForEach(Directory.GetFiles(chain, "*.epochs"), File.Delete);

        var proven = await RunAsync(chain, "verify", $"{chain}/{file}");

        Assert.All(await File.ReadAllLinesAsync($"{chain}/{file}.expected"), line => Assert.Contains(line, proven, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("format-5/restored", "recent.json")]
    [InlineData("format-6/restored", "chain-1200f1d4.epochs")]
    [InlineData("format-7/restored", "chain-67a28611.epochs")]
    [InlineData("format-8/restored", "chain-ae8dc0c7.epochs")]
    [Trait("Run", "long")]
    public async Task A_recent_genesis_file_accepts_only_the_receipt_from_after_the_salvage(string name, string file)
    {
        var chain = _files.Extract(name);
        File.Move($"{chain}/{file}", $"{chain}/genesis.json", overwrite: true);

        await RunAsync(chain, "verify", $"{chain}/after.receipt.json");
        var before = await Tool.RunAsync("verify", $"{chain}/before.receipt.json", "--genesis", $"{chain}/genesis.json");

        Assert.Contains("ended with a salvage or restore", before.FailedWith(1), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("format-4/restored")]
    [InlineData("format-5/restored")]
    [InlineData("format-6/restored")]
    [InlineData("format-7/restored")]
    [InlineData("format-8/restored")]
    [Trait("Run", "long")]
    public async Task A_chain_that_the_release_restored_can_be_restored_again_from_its_backups_and_its_archive(string name)
    {
        var chain = _files.Extract(name);
        var (backup, archive) = ($"{chain}/after.backup", $"{chain}/archive");
        Directory.Delete($"{chain}/data", recursive: true);
        for (var i = 0; i < 4; i++)
        {
            string[] copies = i == 0 ? [$"{chain}/before.backup", backup, archive] : [backup, archive];
            await RunAsync(chain, ["restore", .. copies, "--data", $"{chain}/data/replica-{i}", "--lost-chain"]);
        }

        await LostChain.SalvageAsync(
            chain, [.. Enumerable.Range(0, 4).Select(i => ($"{chain}/replica-{i}.key", $"{chain}/data/replica-{i}"))], backup, archive);
        try
        {
            (await Tool.RunAsync(Eventually.Deadline, "up", "--dir", chain)).Succeeded();

            var entries = await RunAsync(chain, "kv", "scan", "--hex");
            Assert.Equal(await File.ReadAllTextAsync($"{chain}/entries.expected"), entries, ignoreLineEndingDifferences: true);
        }
        finally
        {
            await Tool.RunAsync("down", "--dir", chain);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _files.Dispose();

    private static async Task<string> RunAsync(string chain, params string[] arguments) =>
        (await Tool.RunAsync(Eventually.Deadline, [.. arguments, "--genesis", $"{chain}/genesis.json"])).Succeeded();

    private static Task<string> InspectAsync(string chain, string backup, string view) =>
        RunAsync(chain, ["inspect", backup, "--key-value", "--json", .. view.Split(' ')]);
}
