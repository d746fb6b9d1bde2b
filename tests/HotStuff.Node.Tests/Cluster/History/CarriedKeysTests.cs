using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Crypto.Tests;
using HotStuff.Offline;

namespace HotStuff.Cluster.Tests;

[Trait("Run", "long")]
public sealed class CarriedKeysTests
{
    private static readonly ClientKey Alpha = NewKey();
    private static readonly ClientKey Beta = NewKey();
    private static readonly ClientKey Thief = NewKey();
    private static readonly ForkedChain Chain = new(new ClientAuthorities([$"{Alpha}", $"{Beta}"]));

    private static EpochConfiguration First => Chain.First.Latest;

    [Fact]
    public void An_undo_repeats_the_revocations_that_took_effect_and_no_denied_one()
    {
        List<Block> blocks = [.. Chain.Lost, Chain.Child(Chain.Lost[^1], Revoke(ClientRights.Administer, Thief), Revoke(ClientRights.Write, Beta))];
        using var copy = ChainCopy.Read("backup", one => one.AddBackup(Chain.BackupOf(blocks, Chain.First), Chain.Genesis, WorkProgress.None));
        var plan = new RestorePlan(Chain.Genesis, [copy], new() { ToHeight = new(4) }, WorkProgress.None);

        var (restored, epochs) = Chain.End(Chain.Lost[..4], Draft(plan.Carried));
        var state = OfflineState.CreateState(Chain.Genesis, new KnownEpochs(Chain.Trusting(epochs), []), new KeyValueStore());
        restored.ForEach(block => state.Execute(block));

        Assert.Equal([new Revocation($"{Thief}", $"{Alpha}")], state.Revocations);
        Assert.Contains($"{Thief}", Assert.Single(plan.Carried.Describe()), StringComparison.Ordinal);
        Assert.Empty(NextEpoch.Draft(epochs.Latest).Configuration.Limits.Revoked.All);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restore_to_before_a_replacement_of_keys_repeats_it(bool listsOwners)
    {
        using var renewed = NewKey();
        var validators = Chain.First.Renewing(1).Configuration.Validators;
        var owners = new OwnerChanges { Declared = [new ListedOwner($"{Alpha}", "alpha", [$"{Alpha}"], [default])], Authorities = [("alpha", $"{renewed}")] };
        var lost = listsOwners
            ? NextEpoch.DraftWithObservers(First, null, validators, owners: owners)
            : NextEpoch.Draft(First, validators, limits: First.Limits with { Authorities = new([$"{renewed}", $"{Beta}"]) });

        var next = Draft(new CarriedKeys(First, lost.Configuration, [])).Configuration;

        Assert.Equal(lost.Configuration.Limits.Authorities, next.Limits.Authorities);
        Assert.Equal(lost.Configuration.Limits.Owners, next.Limits.Owners);
        Assert.Equal<Validator>(validators, next.Validators);
    }

    [Fact]
    public void One_member_cannot_make_the_salvage_too_large_with_its_revocations_or_displace_those_of_another()
    {
        var wanted = new Revocation($"{Thief}", $"{Alpha}");
        var carried = new CarriedKeys(First, First, [.. Enumerable.Range(0, 5000).Select(i => new Revocation($"{i:x64}", $"{Beta}")), wanted]);

        var next = Chain.Signers.Aggregate(Draft(carried), (draft, signer) => draft.Approve(signer));

        Assert.Null(next.Problem(First));
        Assert.Contains(wanted, next.Configuration.Limits.Revoked.All);
        Assert.Contains(carried.Describe(), line => line.StartsWith("warning: 4900 more revocations", StringComparison.Ordinal));
    }

    private static ClientKey NewKey() => new(Signatures.Ed25519Keys.Import(HostRuntime.Default.RandomBytes(32)));

    private static NextEpoch Draft(CarriedKeys carried) => carried.Draft(Chain.Restored.Latest.Salvage!, new ValidatorChanges().Make(First), new(), []);

    private static CommandBatch Revoke(ClientRights rights, ClientKey revoked)
    {
        using var key = NewKey();
        using var session = ClientSigner.Create(First.ChainId, Height.Genesis);
        var grant = ClientGrant.Create(
            First.ChainId, Alpha.PublicKey.Span, key.PublicKey.Span, "admin", rights, "", DateTimeOffset.UnixEpoch.AddYears(1), bytes => Alpha.Sign(bytes));
        return CommandBatch.Create(
            First.ChainId, session, 1, new Height(1000),
            [RightsCommand.UseGrant(First.ChainId, session.Client, grant, bytes => key.Sign(bytes)), RightsCommand.Revoke(revoked.PublicKey.Span)]);
    }
}
