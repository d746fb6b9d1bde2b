using System.Text.Json.Nodes;

namespace HotStuff.Host.Tests;

public sealed class FileKindTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("Run", "long")]
    public async Task A_file_of_another_kind_is_named()
    {
        var (member, genesis, other) = (_directory.File("alpha.member.json"), _directory.File("genesis.json"), _directory.File("other.json"));
        (await Tool.RunAsync("member", "create", "alpha", "--host", "127.0.0.1", "--authority", "--out", _directory.Path)).Succeeded();
        (await Tool.RunAsync("member", "assemble", member, "--chain", "trade", "--machine", "kv", "--out", genesis)).Succeeded();

        await FailsAsync("is a member file; allowed: a genesis file", "status", "--genesis", member);
        await FailsAsync("is a genesis file; allowed: an epoch file", "epoch", "review", genesis, "--genesis", genesis);
        await FailsAsync("is a genesis file; allowed: a receipt", "verify", genesis, "--genesis", genesis);

        var json = JsonNode.Parse(await File.ReadAllTextAsync(genesis))!;
        json["handovers"] = new JsonArray();
        await File.WriteAllTextAsync(other, json.ToJsonString());
        await FailsAsync("is a genesis file with later epochs", "member", "check", other, "--key", _directory.File(MemberKey.FileName));

        (json["epoch"], json["chainId"]) = (1, "00");
        await File.WriteAllTextAsync(other, json.ToJsonString());
        await FailsAsync("is an epoch file", "status", "--genesis", other);

        await File.WriteAllTextAsync(other, """{"answer":1,"data":{"proves":"command","chainId":"00"}}""");
        await FailsAsync("has a receipt or proof inside its key \"data\"", "verify", other, "--genesis", genesis);
    }

    private static async Task FailsAsync(string problem, params string[] arguments) =>
        Assert.Contains($": the file {problem}", (await Tool.RunAsync(arguments)).FailedWith(2), StringComparison.Ordinal);
}
