namespace HotStuff.Host.Tests.Running;

/// <summary>The steps of docs/operate/restore.md that follow <c>restore --lost-chain</c>.</summary>
internal static class LostChain
{
    public static string IdOf(string data) => File.ReadAllText(Path.Combine(data, "restore.id")).Trim();

    /// <summary>Drafts and approves the salvage in a cluster's directory, and writes it into each restored data directory.</summary>
    public static async Task SalvageAsync(string chain, IReadOnlyList<(string Key, string Data)> members, params string[] copies)
    {
        var file = Path.Combine(chain, "salvage.json");
        await RunAsync(
        [
            "epoch", "salvage", "--out", file,
            .. copies.SelectMany(copy => (string[])["--backup", copy]),
            .. members.SelectMany(member => (string[])["--restored", IdOf(member.Data)]),
        ]);
        foreach (var (key, data) in members)
            await RunAsync("epoch", "approve", file, "--key", key, "--restored", IdOf(data), "--yes");
        foreach (var (_, data) in members)
            await RunAsync("restore", "--salvage", file, "--data", data);

        async Task RunAsync(params string[] arguments) =>
            (await Tool.RunAsync(Eventually.Deadline, [.. arguments, "--genesis", Path.Combine(chain, "genesis.json")])).Succeeded();
    }
}
