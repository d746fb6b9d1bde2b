using System.Text.Json;
using System.Text.Json.Nodes;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Typed;
using static HotStuff.Host.Tests.VerifyCommandTests;

namespace HotStuff.Host.Tests;

/// <summary>A partner without .NET installs the package of samples/verify-receipt, and checks what a member's web API has sent.</summary>
public sealed class VerifierPackageTests : IDisposable
{
    private const string Partner = """
        import { verify } from 'hotstuff-verify';

        const { readFileSync } = await import('node:fs');
        const [file, genesis] = [readFileSync(process.argv[2]), readFileSync('genesis.json', 'utf8')];
        for (const response of [file, file.toString(), JSON.parse(file), JSON.parse(file).receipt]) {
          try {
            console.log(JSON.stringify(verify(response, genesis)));
          } catch ({ code, refusal }) {
            console.log(JSON.stringify({ code, refusal }));
          }
        }
        """;

    private static readonly string Folder = Path.Combine(Checkout.Root, "samples", "verify-receipt");
    private static readonly string NoId = new('0', 32);

    private readonly TemporaryDirectory _directory = new();
    private readonly Genesis _genesis;
    private readonly ReplicaSigner _signer;

    public VerifierPackageTests()
    {
        (_genesis, var keys) = KeyGenerator.Create("audit", 1);
        _signer = keys[0].CreateSigner();
        _genesis.Save(_directory.File("genesis.json"));
    }

    public void Dispose()
    {
        _signer.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public void The_package_has_the_version_and_the_license_of_the_repository()
    {
        var version = JsonNode.Parse(File.ReadAllText(Path.Combine(Folder, "package.json")))!["version"];

        Assert.Contains($"<Version>{version}</Version>", Read("src/Directory.Build.props"), StringComparison.Ordinal);
        Assert.Equal(Read("LICENSE"), Read("samples/verify-receipt/LICENSE"));

        static string Read(string file) => File.ReadAllText(Path.Combine(Checkout.Root, file));
    }

    [Fact]
    public async Task The_tool_and_the_library_accept_a_web_response_and_ignore_its_answer()
    {
        var file = Respond(Command(1, "Pay", """{"cents":5}"""), [0, .. "7"u8]);

        var shown = (await Tool.RunAsync("verify", file, "--genesis", _directory.File("genesis.json"))).Succeeded();

        Assert.Matches("result +7", shown);
        Assert.NotNull(Receipt.Load(file).Verify(_genesis, out _));
    }

    [NodeFact]
    [Trait("Run", "long")]
    public async Task The_installed_package_needs_one_import_and_returns_only_what_was_signed_and_has_succeeded()
    {
        await NpmAsync("pack", Folder);
        await NpmAsync("install", Assert.Single(Directory.GetFiles(_directory.Path, "*.tgz")), "--prefix", _directory.Path);
        await File.WriteAllTextAsync(_directory.File("partner.mjs"), Partner);
        Assert.True(File.Exists(_directory.File("node_modules/hotstuff-verify/types.d.ts")));

        await AssertAsync(
            Respond(Command(1, "Pay", """{"to":"\"1e400\\","cents":5}"""), [0, .. """[9007199254740993,1.10,0.12345678901234567890,1e400]"""u8]),
            $$"""
            {"name":"Pay","request":{"to":"\"1e400\\","cents":5},"requestId":"{{NoId}}","member":null,"time":null,"height":1,"epoch":0,
            "result":["9007199254740993",1.1,"0.12345678901234567890","1e400"]}
            """);
        await AssertAsync(
            Respond([3, .. Call("Get", "{}")], [0, .. new byte[8], .. "7"u8]),
            """{"name":"Get","request":{},"requestId":null,"member":null,"time":null,"height":1,"epoch":0,"result":7}""");
        await AssertAsync(
            Respond(Command(2, "Pay", "{}"), [1, .. "Low"u8]),
            $$$"""
            {"code":"NO_EFFECT","refusal":{"name":"Pay","request":{},"requestId":"{{{NoId}}}","member":null,"time":null,"height":1,"epoch":0,
            "failure":"refused","reason":"Low"}}
            """);
        await AssertAsync(Respond([9], [9]), """{"code":"NOT_TYPED"}""");

        var forged = Respond(Command(1, "Pay", "{}"), [0, .. "7"u8]);
        Assert.Contains("proven: command", await NpmAsync("exec", "--", "hotstuff-verify", forged, "genesis.json"), StringComparison.Ordinal);
        await File.WriteAllTextAsync(forged, (await File.ReadAllTextAsync(forged)).Replace("\"0037\"", "\"0038\"", StringComparison.Ordinal));
        await AssertAsync(forged, """{"code":"NOT_PROVEN"}""");
    }

    private async Task AssertAsync(string response, string expected) => Assert.Equal(
        Enumerable.Repeat(expected.ReplaceLineEndings(""), 4),
        (await NodeProgram.RunInAsync(_directory.Path, "node", "partner.mjs", response)).Succeeded().TrimEnd().Split('\n'));

    private async Task<string> NpmAsync(params string[] arguments) => (await NodeProgram.RunInAsync(
        _directory.Path, "npm", ["--offline", "--no-audit", "--silent", "--cache", _directory.File("cache"), .. arguments])).Succeeded();

    /// <summary>Writes the response of a host that lies in the part that nobody has signed.</summary>
    private string Respond(byte[] command, byte[] result)
    {
        var response = new WithReceipt<string>("a lie", ReceiptOf(_genesis, _signer, command, result));
        File.WriteAllText(_directory.File("response.json"), JsonSerializer.Serialize(response, JsonSerializerOptions.Web));
        return _directory.File("response.json");
    }
}
