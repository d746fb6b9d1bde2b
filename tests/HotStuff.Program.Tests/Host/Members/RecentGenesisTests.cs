using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests.Members;

/// <summary>The offline commands go by the last epoch of a genesis file. Here epoch 1 has replaced the chain's only authority.</summary>
public sealed class RecentGenesisTests : IAsyncLifetime, IDisposable
{
    private const string ServiceGrant = "production/127.0.0.1/node/client.grant";
    private const string Retired = "production/operator/authority.key";
    private const string Recent = "production/operator/genesis.json";
    private const string ReplicaKey = "production/127.0.0.1/node/replica-0.key";

    private readonly TemporaryDirectory _directory = new();
    private EpochChain _epochs = null!;

    public async Task InitializeAsync()
    {
        (await InProcess.RunAsync("provision", "--hosts", "127.0.0.1", "--days", "1", "--program", "/opt/shop/Shop", "--machine=shop", "--state-machine-version=1", "--out", In("production"))).Succeeded();
        using var successor = ClientKey.Create(In("new.key"));
        var genesis = Genesis.Load(In(Recent));
        _epochs = EpochChain.Of(genesis);
        var next = NextEpoch.Draft(_epochs.Latest, limits: genesis.Limits with { Authorities = new ClientAuthorities([$"{successor}"]) });
        AddEpochs(1, () => next);
        next.Save(In("epoch-1.json"));
        NextEpoch.Draft(_epochs.Latest, leaders: "shuffled").Save(In("epoch-2.json"));
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _directory.Dispose();

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_retired_authority_renews_no_grant_and_its_successor_does()
    {
        var before = GrantFile.Load(In(ServiceGrant));

        var result = await Tool.RunAsync("renew", In("production"));

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("was retired in epoch 1", result.Output, StringComparison.Ordinal);
        Assert.Equal(before, GrantFile.Load(In(ServiceGrant)));
        (await InProcess.RunAsync("renew", In("production"), "--authority", In("new.key"), "--replaces", before.Owner)).Succeeded();
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_retired_authority_signs_no_grant()
    {
        Assert.Contains("was retired in epoch 1", (await GrantAsync(Retired)).FailedWith(1), StringComparison.Ordinal);
        Assert.False(File.Exists(In("alice.grant")));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_remembered_epoch_retires_an_authority_until_a_restore_gives_it_up()
    {
        Genesis.Load(In(Recent)).Trusting([]).Save(In(Recent));
        var genesis = Genesis.Load(In(Recent));
        EpochMemory.Of(genesis)!.Remember(_epochs);
        Assert.Contains("was retired in epoch 1", (await GrantAsync(Retired)).FailedWith(1), StringComparison.Ordinal);

        RememberedEpochs.KeepOnly(genesis, EpochChain.Of(genesis));

        (await GrantAsync(Retired)).Succeeded();
        Assert.Equal(_epochs.End!.Statement, EpochMemory.Of(genesis)!.RecallWithLost().End?.Statement);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task An_authority_of_the_last_epoch_is_not_reported_as_unlisted()
    {
        var result = await GrantAsync("new.key");

        result.Succeeded();
        Assert.DoesNotContain("does not list", result.Output, StringComparison.Ordinal);
    }

    [PlatformTheory(Needs.Ecdsa)]
    [InlineData("epoch-1.json")]
    [InlineData("epoch-2.json")]
    public async Task The_digest_of_the_last_or_a_later_epoch_confirms_a_provisioning(string epoch) =>
        (await ProvisionAsync(epoch, "--fingerprint", $"{NextEpoch.Load(In(epoch)).Digest}")).Succeeded();

    [PlatformFact(Needs.Ecdsa)]
    public async Task The_digest_of_an_epoch_that_the_genesis_file_overrides_confirms_nothing()
    {
        var other = NextEpoch.Draft(_epochs.Find(Epoch.Genesis)!, leaders: "shuffled");
        other.Save(In("other.json"));

        var result = await ProvisionAsync("other.json", "--fingerprint", $"{other.Digest}");

        Assert.Contains("cannot confirm", result.FailedWith(2), StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task The_operator_gets_the_epoch_file_with_which_its_commands_find_the_replicas()
    {
        (await ProvisionAsync("epoch-2.json")).Succeeded();

        Assert.Equal(NextEpoch.Load(In("epoch-2.json")).Digest, NextEpoch.Load(In("own/operator/epoch-2.json")).Digest);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task The_claim_for_data_has_room_for_the_response_quota_of_the_last_epoch()
    {
        AddEpochs(1, () => NextEpoch.Draft(_epochs.Latest, limits: _epochs.Latest.Limits with { ResponseQuota = 10L << 30 }));

        (await ProvisionPodAsync()).Succeeded();

        Assert.Contains("storage: 40Gi", await File.ReadAllTextAsync(In("own/kubernetes.yaml")), StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Ecdsa)]
    [Trait("Run", "long")]
    public async Task A_genesis_file_that_overflows_a_Kubernetes_Secret_is_rejected()
    {
        AddEpochs(600, () => NextEpoch.Draft(_epochs.Latest));

        Assert.Contains("holds 1 MiB", (await ProvisionPodAsync()).FailedWith(2), StringComparison.Ordinal);
        Assert.False(Directory.Exists(In("own")));
    }

    private string In(string file) => _directory.File(file);

    private void AddEpochs(int count, Func<NextEpoch> draft)
    {
        var genesis = Genesis.Load(In(Recent));
        using var signer = ReplicaKeyFile.Load(In(ReplicaKey), genesis);
        for (var i = 0; i < count; i++)
        {
            var (epoch, change) = (_epochs.Latest.Epoch, draft().ToChange(genesis.Limits));
            var end = new EndStatement(epoch, new Height(5 * (epoch.Number + 1)), default, default, change.BodyDigest);
            var share = new SignatureShare(signer.Replica, signer.SignShare(SignedBytes.End(genesis.ChainId, end)));
            var certificate = MessageVerifier.Create(_epochs.Latest, _epochs.End).Combine(end, [share]).Certificate!.Value;
            _epochs = _epochs.Follow(new Handover(certificate, change))!;
        }

        genesis.Trusting(_epochs.Since(Epoch.Genesis)).Save(In(Recent));
    }

    private Task<ProcessResult> ProvisionPodAsync() => InProcess.RunAsync(
        "provision", "--genesis", In(Recent), "--key", In(ReplicaKey), "--kubernetes", "--program", "/app/Shop", "--out", In("own"));

    private Task<ProcessResult> GrantAsync(string authority) => Tool.RunAsync(
        "grant", Convert.ToHexStringLower(GrantFile.Load(In(ServiceGrant)).ClientKey.Span), "--authority", In(authority), "--name", "alice",
        "--rights", "read", "--until", "2999-01-01", "--genesis", In(Recent), "--out", In("alice.grant"));

    private Task<ProcessResult> ProvisionAsync(string epoch, params string[] options) => InProcess.RunAsync(
        ["provision", "--genesis", In(Recent), "--epoch", In(epoch), "--key", In(ReplicaKey), "--program", "/app/Shop", "--out", In("own"), .. options]);
}
