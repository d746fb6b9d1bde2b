using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Host.Tests.Running;
using HotStuff.Signer;

namespace HotStuff.Host.Tests.Hsm;

/// <summary>imitated-hsm.c describes how each device differs from SoftHSM.</summary>
[Trait("Run", "long")]
public sealed class ImitatedHsmTests : IDisposable
{
    private const string Pin = "1111";
    private const string Create = "member create alpha --host alpha.example --hsm device";
    private const string SignerLine = "signer --key replica-0.key --listen unix:signer.sock";

    private readonly TemporaryDirectory _directory = new();
    private readonly SoftHsm _hsm;

    public ImitatedHsmTests()
    {
        _hsm = new SoftHsm(_directory);
        _hsm.CreateToken("device", Pin);
    }

    public void Dispose() => _directory.Dispose();

    [PlatformFact(Needs.ImitatedHsm)]
    public async Task A_YubiHSM_generates_keys()
    {
        _hsm.Imitate("YUBIHSM");

        (await _hsm.RunAsync($"{Create} --authority")).Succeeded();
    }

    [PlatformFact(Needs.ImitatedHsm)]
    public async Task A_signer_resumes_by_itself_once_a_YubiHSM_has_a_free_session()
    {
        await FoundAsync();
        _hsm.Imitate("YUBIHSM");
        await File.WriteAllTextAsync(_directory.File("busy"), "");
        using var signer = _hsm.Start(SignerLine);
        var problem = await Processes.LineWithAsync(signer.StandardOutput, "CKR_SESSION_COUNT");
        Assert.DoesNotContain("Check the PIN", problem, StringComparison.Ordinal);

        File.Delete(_directory.File("busy"));

        await Processes.LineWithAsync(signer.StandardOutput, "signing resumes");
    }

    [PlatformFact(Needs.ImitatedHsm)]
    public async Task Several_sessions_of_a_NetHSM_sign_without_a_reload_of_the_library()
    {
        _hsm.Imitate("NETHSM");
        await File.WriteAllTextAsync(_directory.File("administrator"), "");
        await FoundAsync();
        File.Delete(_directory.File("calls"));
        using var signer = _hsm.Start(SignerLine);
        var chain = Genesis.Load(_directory.File("genesis.json")).ChainId;
        var access = new SignerAccess(new SignerAddress.Local(_directory.File("signer.sock")), chain, "");
        using var node = await RemoteSigner.OpenAsync(access, _ => { }, CancellationToken.None).Soon();
        var reply = SignedBytes.Reply(chain, node.Replica, default, default);

        await Eventually.Holds(async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Factory.StartNew(
                () => node.Sign(reply), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))).Soon();
            return Calls("login") >= 3;
        });

        Assert.Equal(1, Calls("initialize"));
    }

    [PlatformFact(Needs.ImitatedHsm)]
    public async Task A_NetHSM_without_an_administrator_adopts_keys_and_gets_a_wrong_password_once()
    {
        const string Adopt = $"{Create} --hsm-keys identity,share --authority --authority-hsm-key";
        _hsm.Imitate("NETHSM");
        await FailsAsync(Create, 1, "adopt keys from the vendor's tool");
        foreach (var name in (string[])["identity", "share", "authority"])
            _hsm.GenerateKey(Pin, name, id: name);

        await FailsAsync($"{Adopt} share", 2, "the authority needs its own");
        await RunAsync($"{Adopt} authority", "member assemble alpha.member.json --chain ledger --machine kv", "member check genesis.json");

        _hsm.WritePin("device", "9999");
        await FailsAsync("client-key other.key --hsm device", 1, "CKR_USER_TYPE_INVALID; no further login is attempted");
    }

    [PlatformFact(Needs.ImitatedHsm)]
    public async Task A_running_replica_rotates_to_YubiHSM_keys_that_can_be_backed_up_but_not_to_its_own_keys()
    {
        const string Draft = "epoch draft --rotate 0 --hsm device --hsm-keys identity,share";
        _hsm.Imitate("YUBIHSM");
        _hsm.GenerateKey(Pin, "identity", "01", "extractable");
        _hsm.GenerateKey(Pin, "share", "02", "extractable");
        await RunAsync($"keygen --replicas 1 --base-port {FreePorts.BasePort()} --out .");
        using var signer = _hsm.Start(SignerLine);
        using var node = _hsm.Start("node --signer unix:signer.sock --data data");
        await Processes.LineWithAsync(node.StandardOutput, "ready:");
        _ = node.StandardOutput.ReadToEndAsync();

        await FailsAsync($"{Draft} --add 1", 2, "the keys of one replica, but 2 get new keys");
        Assert.Contains("warning: the key 'share' is or was extractable", (await _hsm.RunAsync(Draft)).Error, StringComparison.Ordinal);
        await RunAsync(
            "epoch approve --yes epoch-1.json --key replica-0.key --key replica-0.key.next", "epoch submit epoch-1.json", "kv put colour blue");

        Assert.Contains("a key that r0 already uses", (await _hsm.RunAsync(Draft)).Error, StringComparison.Ordinal);
    }

    [PlatformFact(Needs.ImitatedHsm)]
    public async Task A_replica_adopts_neither_a_retired_key_nor_that_of_an_authority()
    {
        const string Draft = "epoch draft --rotate 0 --hsm device --hsm-keys";
        foreach (var name in (string[])["identity", "share", "authority", "spare"])
            _hsm.GenerateKey(Pin, name, id: name);
        await RunAsync(
            $"member create alpha --host 127.0.0.1 --base-port {FreePorts.BasePort()} --hsm device --hsm-keys identity,share "
                + "--authority --authority-hsm-key authority",
            "member assemble alpha.member.json --chain ledger --machine kv",
            "member check genesis.json");
        using var signer = _hsm.Start(SignerLine);
        using var node = _hsm.Start("node --signer unix:signer.sock --data data");
        await Processes.LineWithAsync(node.StandardOutput, "ready:");
        _ = node.StandardOutput.ReadToEndAsync();
        await RunAsync(
            "epoch draft --rotate 0 --hsm device",
            "epoch approve --yes epoch-1.json --key replica-0.key --key replica-0.key.next",
            "epoch submit epoch-1.json");

        await FailsAsync($"{Draft} authority,spare --out a/epoch.json", 2, "an authority's key");
        await FailsAsync($"{Draft} spare,identity --out b/epoch.json", 2, "a key that r0 used in epoch 0");
    }

    [PlatformTheory(Needs.ImitatedHsm)]
    [InlineData("other", "02", "sensitive", "0 private keys with the label")]
    [InlineData("wanted", "02", "readable", "copies may exist")]
    [InlineData("wanted", "02", "p256", "not an Ed25519 key")]
    [InlineData("wanted", "01", "sensitive", "that no other private key has")]
    [InlineData("wanted", "", "sensitive", "needs an id")]
    public async Task An_unfit_key_is_not_adopted(string label, string id, string kind, string reason)
    {
        _hsm.GenerateKey(Pin, "first", "01");
        _hsm.GenerateKey(Pin, label, id, kind);

        await FailsAsync("client-key authority.key --hsm device --hsm-key wanted", 1, reason);

        Assert.False(File.Exists(_directory.File("authority.key")));
    }

    private int Calls(string name) => File.ReadLines(_directory.File("calls")).Count(line => line == name);

    private Task FoundAsync() => RunAsync(Create, "member assemble alpha.member.json --chain ledger --machine kv --open", "member check genesis.json");

    private async Task RunAsync(params string[] lines)
    {
        foreach (var line in lines)
            (await _hsm.RunAsync(line)).Succeeded();
    }

    private async Task FailsAsync(string line, int exitCode, string reason) =>
        Assert.Contains(reason, (await _hsm.RunAsync(line)).FailedWith(exitCode), StringComparison.Ordinal);
}
