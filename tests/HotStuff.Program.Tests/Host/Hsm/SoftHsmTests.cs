using System.Text.Json.Nodes;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Host.Tests.Running;
using HotStuff.Signer;

namespace HotStuff.Host.Tests.Hsm;

[Trait("Run", "long")]
public sealed class SoftHsmTests : IDisposable
{
    private const string SignerLine = "signer --key replica-0.key --listen unix:signer.sock";

    private readonly TemporaryDirectory _directory = new();
    private readonly SoftHsm _hsm;

    public SoftHsmTests()
    {
        _hsm = new SoftHsm(_directory);
        _hsm.CreateToken("replica", "1111");
    }

    public void Dispose() => _directory.Dispose();

    [PlatformFact(Needs.SoftHsm)]
    public async Task A_member_founds_provisions_and_grants_without_a_secret_in_its_key_files()
    {
        const string Create = "member create alpha --host alpha.example --hsm replica --authority --authority-hsm vault";
        const string Provision = "provision --genesis genesis.json --key replica-0.key --authority authority.key";
        await FailsAsync(Create, 1, "token 'vault': connect exactly one token with this label; the library finds 'replica'");
        await FailsAsync($"{Create} --signatures bls", 2, "PKCS#11 has no BLS");
        _hsm.CreateToken("vault", "2222");

        await RunAsync(Create, "member assemble alpha.member.json --chain ledger --machine kv", "member check genesis.json");
        await FailsAsync(Provision, 2, "--signers is missing");
        await RunAsync($"{Provision} --signers", "renew production --authority authority.key", "client-key backup.key --hsm vault");
        var client = Json("production/operator/client.key")["publicKey"];
        await RunAsync($"grant {client} --authority authority.key --name alice --until 2999-01-01 --genesis genesis.json");

        Assert.All(["authority.key", "backup.key"], file => Assert.Equal("vault", $"{Json(file)["secret"]!["token"]}"));
        Assert.All(["member.key", "replica-0.key", "production/alpha.example/signer/replica-0.key"], AssertInToken);
    }

    [PlatformFact(Needs.SoftHsm)]
    public async Task A_running_replica_rotates_into_a_token_and_outlasts_its_absence()
    {
        await RunAsync($"keygen --replicas 1 --base-port {FreePorts.BasePort()} --out .");
        using var signer = _hsm.Start(SignerLine);
        using var node = _hsm.Start("node --genesis genesis.json --signer unix:signer.sock --data data");
        await Processes.LineWithAsync(node.StandardOutput, "ready:");
        _ = node.StandardOutput.ReadToEndAsync();

        await RunAsync(
            "kv put colour blue --genesis genesis.json",
            "epoch draft --genesis genesis.json --rotate 0 --hsm replica",
            "epoch approve --yes epoch-1.json --key replica-0.key --key replica-0.key.next",
            "epoch submit epoch-1.json --genesis genesis.json",
            "kv put colour green --genesis genesis.json");
        AssertInToken("replica-0.key");

        Directory.Move(_hsm.Tokens, _directory.File("away"));
        await Processes.LineWithAsync(signer.StandardOutput, "PKCS#11 token 'replica': ");
        Directory.Move(_directory.File("away"), _hsm.Tokens);
        await Processes.LineWithAsync(signer.StandardOutput, "signing resumes");
        await RunAsync("kv put colour red --genesis genesis.json", "backup all.backup --genesis genesis.json --key replica-0.key");
    }

    [PlatformFact(Needs.SoftHsm)]
    public async Task After_its_token_is_destroyed_a_replica_votes_with_its_next_keys_without_a_restart()
    {
        const string Others = "--key replica-1.key --key replica-2.key --key replica-3.key";
        var destroyed = Assert.Single(Directory.GetDirectories(_hsm.Tokens));
        await RunAsync($"keygen --replicas 4 --base-port {FreePorts.BasePort()} --out .");
        using var signer = _hsm.Start(SignerLine);
        using TestProcess own = Node(0), first = Node(1), second = Node(2), third = Node(3);
        foreach (var node in (TestProcess[])[own, first, second, third])
        {
            await Processes.LineWithAsync(node.StandardOutput, "ready:");
            _ = node.StandardOutput.ReadToEndAsync();
        }

        await RotateAsync(1, "replica");
        await Processes.LineWithAsync(signer.StandardOutput, "has the new keys now");
        Directory.Delete(destroyed, recursive: true);
        await Processes.LineWithAsync(signer.StandardOutput, "PKCS#11 token 'replica': ");
        _hsm.CreateToken("spare", "2222");
        await RotateAsync(2, "spare");

        await Processes.LineWithAsync(signer.StandardOutput, "signing resumes");
        Assert.False(File.Exists(_directory.File("replica-0.key.next")));
        // Without r3, every quorum needs r0.
        third.Kill();
        await Eventually.Holds(async () => (await _hsm.RunAsync("kv put colour blue")).ExitCode == 0);

        TestProcess Node(int i) => _hsm.Start($"node --data data-{i} {(i == 0 ? "--signer unix:signer.sock" : $"--key replica-{i}.key")}");

        Task RotateAsync(int epoch, string token) => RunAsync(
            $"epoch draft --rotate 0 --hsm {token}", $"epoch approve --yes epoch-{epoch}.json {Others}", $"epoch submit epoch-{epoch}.json");
    }

    [PlatformFact(Needs.SoftHsm)]
    public async Task After_a_wrong_PIN_a_restarted_signer_waits_for_the_operator()
    {
        await RunAsync(
            "member create alpha --host alpha.example --hsm replica",
            "member assemble alpha.member.json --chain ledger --machine kv --open",
            "member check genesis.json");
        _hsm.WritePin("replica", "9999");
        using (var first = _hsm.Start(SignerLine))
            await Processes.LineWithAsync(first.StandardOutput, "the PIN is wrong");
        using var second = _hsm.Start(SignerLine);
        await Processes.LineWithAsync(second.StandardOutput, "an earlier login failed");

        _hsm.WritePin("replica", "1111");
        File.Delete(_directory.File("replica.login-failed"));

        var genesis = Genesis.Load(_directory.File("genesis.json"));
        var access = new SignerAccess(new SignerAddress.Local(_directory.File("signer.sock")), genesis.ChainId, "");
        using var node = await RemoteSigner.OpenAsync(access, _ => { }, CancellationToken.None).Soon();
        var reply = SignedBytes.Reply(genesis.ChainId, node.Replica, default, default);
        var signature = await Task.Run(() => node.Sign(reply)).Soon();
        Assert.True(new IdentityKeys(genesis).Verify(node.Replica, reply, signature));
    }

    private JsonNode Json(string file) => JsonNode.Parse(File.ReadAllText(_directory.File(file)))!;

    private void AssertInToken(string file) =>
        Assert.All(["identitySecret", "shareSecret"], field => Assert.Equal("replica", $"{Json(file)[field]!["token"]}"));

    private async Task RunAsync(params string[] lines)
    {
        foreach (var line in lines)
            (await _hsm.RunAsync(line)).Succeeded();
    }

    private async Task FailsAsync(string line, int exitCode, string reason) =>
        Assert.Contains(reason, (await _hsm.RunAsync(line)).FailedWith(exitCode), StringComparison.Ordinal);
}
