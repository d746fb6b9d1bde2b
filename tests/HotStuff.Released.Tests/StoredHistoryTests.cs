using System.Text.Json.Nodes;

namespace HotStuff.Released.Tests;

/// <summary>Opens the backups, archives, receipts and proofs of version 0.3.0.</summary>
/// <remarks>
/// The chain <c>restored</c> lost its disks at height 131, and was restored from <c>before.backup</c> at height 29. The first command after
/// its salvage is from a session that began before the salvage. Its archive has both branches.
/// </remarks>
[Collection(StoredFiles.FixedPorts)]
public sealed class StoredHistoryTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    [Theory]
    [InlineData("history")]
    [InlineData("restored")]
    public async Task An_archive_passes_its_audit_with_the_same_commands_and_results(string name)
    {
        var chain = _files.Extract($"format-4/{name}");

        await RunAsync(chain, "audit", $"{chain}/archive", "--key-value", "--export", $"{chain}/commands");

        var expected = await File.ReadAllLinesAsync($"{chain}/commands.expected");
        var exported = await File.ReadAllLinesAsync($"{chain}/commands");
        Assert.Equal(expected.Length, exported.Length);
        Assert.All(expected.Zip(exported), line => AssertHasMembers(line.First, line.Second));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task An_audit_can_begin_at_the_backup_from_which_the_chain_was_restored()
    {
        var chain = _files.Extract("format-4/restored");

        var summary = await RunAsync(chain, "audit", $"{chain}/archive", "--key-value", "--backup", $"{chain}/before.backup");

        Assert.Contains("certified checkpoints, up to height 64", summary, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("history", "chain.backup")]
    [InlineData("restored", "before.backup")]
    [InlineData("restored", "after.backup")]
    [Trait("Run", "long")]
    public async Task A_backup_has_the_same_entries(string name, string backup)
    {
        var chain = _files.Extract($"format-4/{name}");

        var page = await RunAsync(chain, "inspect", $"{chain}/{backup}", "--key-value", "--json", "rows", "entries", "-n", "1000");

        AssertHasMembers(await File.ReadAllTextAsync($"{chain}/{backup}.expected"), page);
    }

    [Theory]
    [InlineData("archive")]
    [InlineData("before.backup", "archive")]
    [InlineData("data/replica-1")]
    [Trait("Run", "long")]
    public async Task The_copies_of_a_restored_chain_yield_its_last_entries_and_stay_unchanged(params string[] copies)
    {
        var chain = _files.Extract("format-4/restored");
        var (before, saved) = (ContentOf(chain), $"{chain}/saved.backup");

        var report = await RunAsync(chain, ["restore", .. copies.Select(copy => $"{chain}/{copy}"), "--save", saved]);

        Assert.DoesNotContain("warning", report, StringComparison.Ordinal);
        var page = await RunAsync(chain, "inspect", saved, "--key-value", "--json", "rows", "entries", "-n", "1000");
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
    [InlineData("before.receipt.json")]
    [InlineData("before.proof.json")]
    [InlineData("after.receipt.json")]
    [InlineData("after.proof.json")]
    [Trait("Run", "long")]
    public async Task A_receipt_or_proof_from_either_side_of_a_salvage_proves_the_same(string file)
    {
        var chain = _files.Extract("format-4/restored");

        var proven = await RunAsync(chain, "verify", $"{chain}/{file}");

        Assert.All(await File.ReadAllLinesAsync($"{chain}/{file}.expected"), line => Assert.Contains(line, proven, StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_chain_that_the_release_restored_can_be_restored_again_from_its_backups_and_its_archive()
    {
        var chain = _files.Extract("format-4/restored");
        var (backup, archive, next) = ($"{chain}/after.backup", $"{chain}/archive", $"{chain}/epoch-2.json");
        Directory.Delete($"{chain}/data", recursive: true);
        for (var i = 0; i < 4; i++)
        {
            string[] copies = i == 0 ? [$"{chain}/before.backup", archive] : i == 1 ? [archive] : [backup, archive];
            await RunAsync(chain, ["restore", .. copies, "--data", $"{chain}/data/replica-{i}", "--lost-chain"]);
        }

        try
        {
            (await HotStuffProcess.RunAsync(Eventually.Deadline, "up", "--dir", chain)).Succeeded();
            await RunAsync(chain, "epoch", "salvage", "--backup", backup, "--backup", archive, "--out", next);
            for (var i = 0; i < 3; i++)
                await RunAsync(chain, "epoch", "approve", next, "--key", $"{chain}/replica-{i}.key", "--yes");
            await RunAsync(chain, "epoch", "submit", next);

            var entries = await RunAsync(chain, "kv", "scan", "--hex");
            Assert.Equal(await File.ReadAllTextAsync($"{chain}/entries.expected"), entries, ignoreLineEndingDifferences: true);
        }
        finally
        {
            await HotStuffProcess.RunAsync("down", "--dir", chain);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _files.Dispose();

    private static async Task<string> RunAsync(string chain, params string[] arguments) =>
        (await HotStuffProcess.RunAsync(Eventually.Deadline, [.. arguments, "--genesis", $"{chain}/genesis.json"])).Succeeded();

    // Later versions may add members.
    private static void AssertHasMembers(string expected, string actual) => Assert.Subset(MembersOf(actual), MembersOf(expected));

    private static HashSet<string> MembersOf(string json) =>
        [.. JsonNode.Parse(json)!.AsObject().Select(member => $"{member.Key}: {member.Value?.ToJsonString()}")];
}
