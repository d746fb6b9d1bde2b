using System.Text.Json.Nodes;

namespace HotStuff.Host.Tests.Members;

/// <summary>Owners with a folder each. Their commands run in this process.</summary>
internal sealed class Owners : IDisposable
{
    /// <summary>In replica order.</summary>
    public static readonly string[] Names = ["alpha", "beta", "delta", "gamma"];

    private readonly TemporaryDirectory _directory = new();

    /// <summary>The assembler's file.</summary>
    public string Genesis => _directory.File("genesis.json");

    public void Dispose() => _directory.Dispose();

    public string FileOf(string owner, string file) => Path.Combine(_directory.Path, owner, file);

    public string MemberFileOf(string owner) => FileOf(owner, $"{owner}.member.json");

    public async Task CreateAsync(string owner, string? host = null, params string[] options) => (await InProcess.RunAsync(
        ["member", "create", owner, "--host", host ?? $"{owner}.example", "--out", _directory.File(owner), .. options])).Succeeded();

    public Task<ProcessResult> AssembleAsync(IEnumerable<string> owners, params string[] options) =>
        InProcess.RunAsync(["member", "assemble", .. owners.Select(MemberFileOf), "--chain", "ledger", "--out", Genesis, .. WithMachine(options)]);

    /// <summary>Names the key-value store, unless the options choose a state machine.</summary>
    public static string[] WithMachine(string[] options) =>
        options.Any(option => option.Split('=')[0] is "--machine") ? options : [.. options, "--machine", "kv"];

    /// <summary>Creates four members with authorities, and assembles their genesis file.</summary>
    public async Task FoundAsync(string signatures = "ed25519")
    {
        foreach (var name in Names)
            await CreateAsync(name, null, "--authority", "--signatures", signatures);
        (await AssembleAsync(Names)).Succeeded();
    }

    public Task<ProcessResult> CheckAsync(string owner, string? file = null, params string[] options) =>
        InProcess.RunAsync(["member", "check", file ?? Genesis, "--key", FileOf(owner, "member.key"), .. options]);

    public static void Edit(string file, Action<JsonNode> change)
    {
        var json = JsonNode.Parse(File.ReadAllText(file))!;
        change(json);
        File.WriteAllText(file, json.ToJsonString());
    }
}
