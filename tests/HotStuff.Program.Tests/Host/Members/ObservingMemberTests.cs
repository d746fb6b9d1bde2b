using HotStuff.Crypto;

namespace HotStuff.Host.Tests.Members;

/// <summary>An owner that runs an observer with keys of its own.</summary>
[Trait("Run", "long"), Trait("Stage", "manual")]
public sealed class ObservingMemberTests : IDisposable
{
    private readonly Owners _owners = new();

    public void Dispose() => _owners.Dispose();

    [Theory]
    [InlineData("ed25519", true)]
    [InlineData("ed25519", false)]
    [InlineData("bls", true)]
    public async Task An_owner_joins_as_an_observer_without_a_ceremony_and_has_the_authority_of_its_file_until_it_leaves(
        string signatures, bool hasAuthority)
    {
        string[] options = ["--signatures", signatures, "--base-port", "20000"];
        await _owners.CreateAsync("audit", "127.0.0.1", hasAuthority ? [.. options, "--authority"] : options);
        var audit = Member.Load(_owners.MemberFileOf("audit"));
        var limits = ChainOptions.Default.Limits with { Authorities = new([KeyGenerator.Create("other", 1).Genesis.Validators[0].IdentityKey]) };
        var first = EpochConfiguration.Of(KeyGenerator.Create("test", 4, new() { Limits = limits, Signatures = signatures }, PortPlan.Default.Local).Genesis);
        var joining = new MemberDraft([audit], []) { JoinAsObservers = true };
        var file = _owners.FileOf("audit", "epoch-1.json");

        Draft(first, joining).Save(file);
        (await _owners.CheckAsync("audit", file)).Succeeded();

        var observed = NextEpoch.Load(file).Configuration;
        Assert.False(joining.NeedsCeremony(first));
        var shown = new OfferText(ChainOffer.Load(file), audit, observed.Observers[0].Replica).Lines();
        Assert.Contains("your observer, which never votes: r4 on 127.0.0.1", shown);
        // The limits apply only to a member.
        Assert.Equal(hasAuthority, shown.Count(line => !line.StartsWith("warning", StringComparison.Ordinal)) > 8);
        Assert.DoesNotContain(shown, line => line.Contains("grants from others", StringComparison.Ordinal));
        Assert.Equal(hasAuthority ? [audit.Authority!] : [], observed.Limits.Authorities!.Keys.Except(limits.Authorities.Keys));
        ReplicaKeyFile.Load(_owners.FileOf("audit", "replica-4.key"), observed).Dispose();

        var (promoting, leaving) = (new MemberDraft([audit], []), new MemberDraft([], [audit]));
        var promoted = Draft(observed, promoting).Configuration;
        Assert.Equal((signatures == "bls", false), (promoting.NeedsCeremony(observed), leaving.NeedsCeremony(observed)));
        Assert.Equal(audit.IdentityKey, promoted.Find(observed.Observers[0].Replica)?.IdentityKey);
        Assert.Equal(observed.Limits.Authorities, promoted.Limits.Authorities);
        var left = Draft(observed, leaving).Configuration;
        Assert.Empty(left.Observers);
        Assert.Equal(first.Limits, left.Limits);
    }

    private static NextEpoch Draft(EpochConfiguration current, MemberDraft owners)
    {
        var drafted = owners.AddTo(new ValidatorChanges { AddsObservers = owners.JoinAsObservers }, current).Make(current);
        return NextEpoch.DraftWithObservers(
            current, drafted.Observers, drafted.Keys?.Validators, limits: owners.AddTo(current.Limits, current), commitments: drafted.Keys?.Commitments);
    }
}
