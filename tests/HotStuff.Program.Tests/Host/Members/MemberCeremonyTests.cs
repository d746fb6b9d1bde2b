using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests.Members;

/// <summary>With <c>bls</c> signatures, <c>member check</c> holds the key ceremony.</summary>
[Trait("Run", "long")]
public sealed class MemberCeremonyTests : IDisposable
{
    private const int Rounds = 6;

    private readonly Owners _owners = new();

    private string Exchange => _owners.FileOf("public", "exchange");

    public void Dispose() => _owners.Dispose();

    [Fact]
    public async Task Founders_and_a_later_member_get_their_shares_with_their_member_keys()
    {
        await _owners.FoundAsync("bls");
        Assert.Contains("ceremony is unfinished", Assert.Throws<ConfigurationProblemException>(() => Genesis.Load(_owners.Genesis)).Message, StringComparison.Ordinal);
        foreach (var name in Owners.Names)
            File.Copy(_owners.Genesis, _owners.FileOf(name, "genesis.json"));

        foreach (var name in Enumerable.Repeat(Owners.Names, Rounds).SelectMany(names => names))
            (await _owners.CheckAsync(name, _owners.FileOf(name, "genesis.json"), "--exchange", Exchange)).Succeeded();

        Assert.Single(Owners.Names.Select(name => ChainOffer.Load(_owners.FileOf(name, "genesis.json")).Fingerprint).Distinct());
        var genesis = Genesis.Load(_owners.FileOf("alpha", "genesis.json"));
        foreach (var (i, name) in Owners.Names.Index())
            ReplicaKeyFile.Load(_owners.FileOf(name, $"replica-{i}.key"), genesis).Dispose();
        await JoinAsync(EpochConfiguration.Of(genesis));
    }

    [Fact]
    public async Task Nobody_can_enrol_in_the_place_of_a_member()
    {
        await _owners.FoundAsync("bls");
        var offer = ChainOffer.Load(_owners.Genesis);
        var impostor = CeremonyState.New(offer.CeremonyTerms, new ReplicaId(1), offer.Founders[1].Address);
        Directory.CreateDirectory(Exchange);
        new ExchangeDirectory(Exchange).Publish(impostor.Published[CeremonyRound.Roster]);

        var result = await _owners.CheckAsync("alpha", null, "--exchange", Exchange);

        Assert.Contains("not the key and host in the member file of r1", result.FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_assembler_cannot_deal_the_shares_itself()
    {
        await _owners.FoundAsync("bls");
        var offer = ChainOffer.Load(_owners.Genesis);
        var dealt = KeyGenerator.Create("ledger", 4, new() { Signatures = "bls" }).Genesis;
        var terms = offer.Terms with
        {
            Validators = [.. offer.Terms.Validators.Zip(dealt.Validators, (member, other) => member with { ShareKey = other.ShareKey })],
            Commitments = dealt.Commitments,
        };
        await File.WriteAllBytesAsync(_owners.Genesis, ChainOffer.Of("test", terms, offer.Founders).ToBytes());

        var result = await _owners.CheckAsync("alpha", null, "--exchange", Exchange);

        Assert.Contains("come from no key ceremony that you have finished", result.FailedWith(2), StringComparison.Ordinal);
    }

    private async Task JoinAsync(EpochConfiguration current)
    {
        await _owners.CreateAsync("omega", null, "--signatures", "bls");
        var joining = new MemberDraft([Member.Load(_owners.MemberFileOf("omega"))], []);
        var drafted = joining.AddTo(new ValidatorChanges(), current).Make(current);
        var draft = NextEpoch.DraftWithObservers(
            current, [], drafted.Keys!.Validators, commitments: drafted.Keys.Commitments, owners: joining.AddTo(new OwnerChanges()));
        foreach (var name in Owners.Names.Append("omega"))
            EpochPlan.Of(draft.Configuration, drafted.Renewed, refresh: false).Save(_owners.FileOf(name, "epoch-1.json"));
        var exchange = _owners.FileOf("public", "epoch-1");

        for (var round = 0; round < Rounds; round++)
        {
            (await _owners.CheckAsync("omega", _owners.FileOf("omega", "epoch-1.json"), "--exchange", exchange)).Succeeded();
            foreach (var (i, name) in Owners.Names.Index())
            {
                (await InProcess.RunAsync(
                    "keygen", "--distributed", "--epoch", _owners.FileOf(name, "epoch-1.json"), "--exchange", exchange,
                    "--key", _owners.FileOf(name, $"replica-{i}.key"), "--out", _owners.FileOf(name, ""))).Succeeded();
            }
        }

        var next = NextEpoch.Load(_owners.FileOf("alpha", "epoch-1.json"));
        Assert.Equal($"{next.Digest}", ChainOffer.Load(_owners.FileOf("omega", "epoch-1.json")).Fingerprint);
        ReplicaKeyFile.Load(_owners.FileOf("omega", "replica-4.key"), next.Configuration).Dispose();
    }
}
