using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Configuration.Tests;

/// <summary>Epochs with nodes that follow the chain and never vote.</summary>
[Trait("Run", "long")]
public sealed class ObserverNodeTests : IDisposable
{
    private static readonly ReplicaId R4 = new(4);

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("ed25519")]
    [InlineData("bls-multi")]
    [InlineData("bls")]
    public void An_observer_is_added_without_touching_the_validators_and_has_its_keys_after_a_promotion(string signatures)
    {
        var first = EpochConfiguration.Of(KeyGenerator.Create("test", 4, new() { Signatures = signatures }, PortPlan.Default.Local).Genesis);
        var (file, key) = (_directory.File("epoch-1.json"), _directory.File("replica-4.key"));

        var observed = Save(file, first, new ValidatorChanges { Added = 1, AddsObservers = true });

        Assert.Equal<Validator>(first.Validators, observed.Validators);
        Assert.Equal(5, observed.NextReplica);
        ReplicaKeyFile.Load(key, observed).Dispose();

        var promoted = Save(_directory.File("epoch-2.json"), observed, new ValidatorChanges { Promoted = "4" });

        Assert.Empty(promoted.Observers);
        Assert.Equal(observed.Observers[0].IdentityKey, promoted.Find(R4)?.IdentityKey);
        var renewed = RenewedKeyFile.Complete(key, promoted, RenewedKeyFile.ShareFileOf(file, R4));
        Assert.Equal(signatures == "bls", renewed is not null);
        ReplicaKeyFile.Load(renewed ?? key, promoted).Dispose();
    }

    [Fact]
    public void An_epoch_without_observers_does_not_mention_them_and_an_empty_list_is_refused()
    {
        var json = Encoding.UTF8.GetString(EpochFile.Encode(NextEpoch.Draft(First()), indented: false));

        Assert.DoesNotContain("observers", json, StringComparison.Ordinal);
        var padded = Encoding.UTF8.GetBytes(json.Replace("\"approvals\"", "\"observers\":[],\"approvals\"", StringComparison.Ordinal));
        Assert.Throws<ConfigurationProblemException>(() => EpochFile.Decode("file", padded));
    }

    [Fact]
    public void Approvals_cover_the_observers_and_those_of_observers_do_not_count()
    {
        var (genesis, keys) = KeyGenerator.Create("test", 4);
        var first = EpochConfiguration.Of(genesis);
        var drafted = new ValidatorChanges { Added = 3, AddsObservers = true }.Make(first);
        var draft = NextEpoch.DraftWithObservers(first, drafted.Observers);

        var approved = keys.Aggregate(draft, (next, own) => next.Approve(own.CreateSigner()));
        var moved = drafted.Observers.Select(one => one with { Address = one.Address with { Host = "evil.example" } });
        var swapped = new NextEpoch(NextEpoch.DraftWithObservers(first, moved).Configuration, approved.Approvals);
        var byObservers = drafted.ObserverKeys.Aggregate(NextEpoch.Draft(draft.Configuration), (next, own) => next.Approve(own.CreateSigner()));

        Assert.Null(NextEpoch.TryRead(approved.ToChange(first.Limits))!.Problem(first));
        Assert.Empty(swapped.ApprovedBy(first));
        Assert.Empty(byObservers.ApprovedBy(draft.Configuration));
        Assert.Equal(3, byObservers.Configuration.Observers.Length);
    }

    [Fact]
    public void A_review_shows_an_added_observer_with_a_warning_even_if_the_current_epoch_is_unknown()
    {
        var first = First();
        var next = Draft(first, new ValidatorChanges { Added = 1, AddsObservers = true, Hosts = "audit.example" }).Terms;
        const string Warning = "warning: whoever holds the keys of the observer r4 can read the whole state and every command, without a grant";

        var changes = EpochReview.Changes(first.Terms, next);

        Assert.Contains("  added    observers: r4", changes);
        Assert.Contains("  added    r4 host: audit.example", changes);
        Assert.Contains($"  added    r4 identity key: {next.Observers[0].IdentityKey}", changes);
        Assert.Contains(Warning, changes);
        Assert.Contains(Warning, EpochReview.AllTerms(next));
    }

    [Fact]
    public void A_review_warns_of_a_promotion_a_removal_and_a_move_of_an_observer()
    {
        var observed = Draft(First(), new ValidatorChanges { Added = 3, AddsObservers = true });
        var next = Draft(observed, new ValidatorChanges { Promoted = "4", Removed = "5" }).Terms;
        next = next with { Observers = [next.Observers[0] with { Address = new ReplicaAddress("evil.example", PortPlan.Default.Of(0)) }] };

        Assert.Equal(
            [
                "warning: the address of r6 changes; whoever controls the new address can cut the replica off",
                "warning: whoever holds the keys of r4 gains a vote, and can read the whole state",
                "warning: the observer r5 can no longer follow the chain",
            ],
            EpochReview.Changes(observed.Terms, next).Where(line => line.StartsWith("warning", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("too many", "up to 16")]
    [InlineData("validator's number", "no validator's number")]
    [InlineData("validator's key", "already used by validators[0].identityKey")]
    [InlineData("validator's address", "already used by validators[0].consensusPort")]
    [InlineData("demoted", "cannot become an observer")]
    [InlineData("rekeyed", "the identity key of the observer r4 cannot change")]
    [InlineData("reused number", "the number of r5 was already used")]
    public void An_invalid_observer_is_refused(string flaw, string reason)
    {
        var two = Draft(First(), new ValidatorChanges { Added = 2, AddsObservers = true });
        var current = Draft(two, new ValidatorChanges { Removed = "5" });
        var (observer, validator, removed) = (current.Observers[0], current.Validators[0], two.Observers[1]);
        IEnumerable<Validator> observers = flaw switch
        {
            "too many" => new ValidatorChanges { Added = 16, AddsObservers = true }.Make(current).Observers,
            "validator's number" => [observer with { Replica = validator.Replica }],
            "validator's key" => [observer with { IdentityKey = validator.IdentityKey }],
            "validator's address" => [observer with { Address = validator.Address }],
            "demoted" => [validator],
            "rekeyed" => [observer with { IdentityKey = removed.IdentityKey }],
            _ => [removed],
        };

        var problem = Assert.Throws<ConfigurationProblemException>(
            () => NextEpoch.DraftWithObservers(current, observers, current.Validators.Skip(flaw == "demoted" ? 1 : 0)));

        Assert.Contains(reason, problem.Message, StringComparison.Ordinal);
    }

    private static EpochConfiguration First() => EpochConfiguration.Of(KeyGenerator.Create("test", 4).Genesis);

    private static EpochConfiguration Draft(EpochConfiguration current, ValidatorChanges changes) =>
        Draft(current, changes.Make(current)).Configuration;

    private static NextEpoch Draft(EpochConfiguration current, DraftedValidators drafted) =>
        NextEpoch.DraftWithObservers(current, drafted.Observers, drafted.Keys?.Validators, commitments: drafted.Keys?.Commitments);

    private static EpochConfiguration Save(string file, EpochConfiguration current, ValidatorChanges changes)
    {
        var drafted = changes.Make(current);
        drafted.Save(file, Draft(current, drafted));
        return NextEpoch.Load(file).Configuration;
    }
}
