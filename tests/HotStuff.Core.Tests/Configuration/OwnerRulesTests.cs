using System.Security.Cryptography;
using HotStuff.Consensus;

namespace HotStuff.Configuration.Tests;

/// <summary>Gamma edits drafts to take alpha's identity, and everybody but alpha signs whatever it gets.</summary>
[Trait("Run", "long")]
public sealed class OwnerRulesTests
{
    private static readonly string[] Names = ["alpha", "beta", "delta", "gamma"];
    private static readonly ClientKey[] Authorities = [.. Enumerable.Range(0, 6).Select(_ => new ClientKey(Ed25519Keys.Import(NewSecret())))];
    private static readonly byte[][] Secrets = [.. Enumerable.Range(0, 6).Select(_ => NewSecret())];
    private static readonly UnverifiedMember[] Founders = [.. Names.Select((name, i) => FileOf(name, i, i))];
    private static readonly string Fresh = $"{Authorities[5]}";

    private static readonly EpochConfiguration Unlisted = EpochConfiguration.Of(Genesis.Create(
        "test", "hotstuff2", "shuffled", "ed25519",
        ChainOptions.Default.Limits with { Authorities = new(Founders.Select(founder => founder.Authority!)) },
        Enumerable.Range(0, 4).Select(i => NodeOf(i, i))));

    private static readonly EpochConfiguration Listed = Draft(Unlisted, new() { ListsFounders = true }).Configuration;
    private static readonly ListedOwner Alpha = Listed.Limits.Owners.Named("alpha")!;
    private static readonly ListedOwner Gamma = Listed.Limits.Owners.Named("gamma")!;

    private static readonly Dictionary<string, Func<EpochTerms, EpochTerms>> Edits = new()
    {
        ["new authority"] = terms => Swap(With(terms, Alpha with { Keys = [Alpha.Id, Fresh] }), Alpha.Id, Fresh),
        ["dormant authority"] = terms => Swap(With(terms, Alpha with { Keys = [Alpha.Id, Fresh] }), Alpha.Id, Gamma.Id),
        ["new identity key"] = terms => terms with { Validators = terms.Validators.SetItem(0, NodeOf(0, 4)) },
        ["new replica"] = terms => With(terms, Alpha with { Replicas = [new(0), new(4)] }) with { Validators = terms.Validators.RemoveAt(0).Add(NodeOf(4, 4)), NextReplica = 5 },
        ["new observer"] = terms => With(terms, Alpha with { Replicas = [new(0), new(4)] }) with { Observers = [NodeOf(4, 4)], NextReplica = 5 },
        ["future replica"] = terms => With(terms, Gamma with { Replicas = [new(3), new(4)] }),
        ["swapped replicas"] = terms => With(terms, Alpha with { Replicas = Gamma.Replicas }, Gamma with { Replicas = Alpha.Replicas }),
        ["shared replica"] = terms => With(terms, Alpha with { Replicas = [new(0), new(3)] }),
        ["swapped names"] = terms => With(terms, Alpha with { Name = "gamma" }, Gamma with { Name = "alpha" }),
        ["new id"] = terms => With(terms, Alpha with { Id = Fresh }),
        ["shared id"] = terms => With(terms, new ListedOwner(Alpha.Id, "omega", [Fresh], [])),
        ["id in upper case"] = terms => With(terms, new ListedOwner(Alpha.Id.ToUpperInvariant(), "omega", [Fresh], [])),
        ["rewritten keys"] = terms => Swap(With(terms, Alpha with { Keys = [Fresh] }), Alpha.Id, Fresh),
        ["no list"] = terms => terms with { Limits = terms.Limits with { Owners = OwnerList.Empty } },
        ["invented owner"] = terms => With(terms, new ListedOwner(Fresh, "omega", [Fresh], [])),
        ["escape in a name"] = terms => With(terms, new ListedOwner(Fresh, "a\u001b[2J", [Fresh], [])),
        ["spare file"] = terms => terms with { MemberFiles = [FileOf("alpha", 3, 3)] },
    };

    [Theory]
    [InlineData("new authority", "alpha must approve")]
    [InlineData("dormant authority", "alpha must approve")]
    [InlineData("new identity key", "alpha must approve")]
    [InlineData("new replica", "alpha must approve")]
    [InlineData("new observer", "no signature can show")]
    [InlineData("future replica", "does not exist yet")]
    [InlineData("swapped replicas", "alpha must keep")]
    [InlineData("shared replica", "r3 is listed twice")]
    [InlineData("swapped names", "alpha must keep")]
    [InlineData("new id", "cannot pass to another owner")]
    [InlineData("shared id", "is listed twice")]
    [InlineData("id in upper case", "is malformed")]
    [InlineData("rewritten keys", "alpha must keep")]
    [InlineData("no list", "alpha is missing from the list")]
    [InlineData("invented owner", "no signature can show")]
    [InlineData("escape in a name", "a name is a\\u001b")]
    [InlineData("spare file", "belongs to no new owner")]
    public void Replicas_reject_a_takeover_alone_in_a_move_and_in_a_salvage(string edit, string problem)
    {
        var from = new QuorumCertificate(new VoteStatement(Listed.Epoch, new View(7), new BlockId(Digest.Of([1])), Phase.Generic), Signature.None);
        var moved = Listed.Validators.Select(one => one with { Address = one.Address with { Host = "gamma.example" } });
        NextEpoch[] covers = [NextEpoch.Draft(Listed), NextEpoch.Draft(Listed, moved), NextEpoch.Draft(Listed, salvage: Salvage.Of(from, new([1])))];

        Assert.All(covers, cover => Assert.Null(ProblemOf(Listed, cover.Configuration.Terms)));
        Assert.All(covers, cover => Assert.Contains(problem, ProblemOf(Listed, Edits[edit](cover.Configuration.Terms)), StringComparison.Ordinal));
    }

    [Fact]
    public void One_epoch_lists_the_founders_and_replaces_a_key_if_its_owner_approves()
    {
        var next = Draft(Unlisted, new() { Authorities = [("alpha", Fresh)] });
        var terms = next.Configuration.Terms;

        Assert.Contains("alpha must approve", ProblemOf(Unlisted, terms), StringComparison.Ordinal);
        Assert.Null(ProblemOf(Unlisted, terms, absent: 3));
        Assert.Null(OwnerRules.WhyNotApprove(Unlisted.Terms, terms, Founders, []));
        Assert.Equal(Alpha.Id, terms.Limits.Owners.IdOf(Fresh));
        Assert.DoesNotContain(Alpha.Id, terms.Limits.Authorities!.Keys);
        Assert.Contains(
            $"warning: whoever holds the authority key {Fresh} can act as alpha, with all of its data; confirm the digest with alpha",
            EpochReview.Changes(Unlisted.Terms, terms, Founders));
        Assert.EndsWith("missing: r0 (alpha), r1 (beta), r2 (delta), r3 (gamma)", next.Problem(Unlisted), StringComparison.Ordinal);
        Assert.Contains("an earlier key of alpha", ProblemOf(next.Configuration, Swap(After(next.Configuration), Fresh, Alpha.Id)), StringComparison.Ordinal);
    }

    [Fact]
    public void Other_drafts_start_no_list_and_their_reviews_name_the_founders()
    {
        var next = Draft(Unlisted, new() { Joining = [FileOf("omega", 4, 4)] }, [.. Unlisted.Validators.Skip(1), NodeOf(4, 4)]);

        Assert.Equal(NextEpoch.Draft(Unlisted, next.Configuration.Validators).Digest, next.Digest);
        Assert.Contains("  removed  r0 (alpha) host: 127.0.0.1", EpochReview.Changes(Unlisted.Terms, next.Configuration.Terms, Founders));
    }

    [Fact]
    public void An_owner_without_a_replica_gets_new_keys_only_if_every_approver_vouches_and_only_in_that_epoch()
    {
        var removed = NextEpoch.Draft(Listed, Listed.Validators.Skip(1)).Configuration;
        var back = Draft(removed, new() { Joining = [FileOf("alpha", 4, 5)] }, [.. removed.Validators, NodeOf(4, 4)]).Configuration;

        Assert.Contains("no signature can show", ProblemOf(removed, back.Terms with { Vouched = [] }), StringComparison.Ordinal);
        Assert.Null(ProblemOf(removed, back.Terms));
        Assert.EndsWith("add --vouch-for alpha", OwnerRules.WhyNotApprove(null, back.Terms, [], ["beta"]), StringComparison.Ordinal);
        Assert.Null(OwnerRules.WhyNotApprove(removed.Terms, back.Terms, Founders, ["alpha"]));
        Assert.Equal(Alpha with { Keys = [Alpha.Id, Fresh], Replicas = [new(0), new(4)] }, back.Limits.Owners.Named("alpha"));
        Assert.Empty(After(back).Vouched);
    }

    [Fact]
    public void A_removed_authority_returns_only_with_the_approval_of_its_owner()
    {
        var removed = NextEpoch.After(Listed, Swap(After(Listed), Alpha.Id, Fresh)).Configuration;

        Assert.Contains(EpochReview.Changes(Listed.Terms, removed.Terms), line => line.Contains($"{Fresh} is a new owner", StringComparison.Ordinal));
        Assert.Contains("alpha must approve", ProblemOf(removed, Swap(After(removed), Fresh, Alpha.Id)), StringComparison.Ordinal);
    }

    [Fact]
    public void An_owner_cannot_absorb_an_unlisted_authority_or_replica()
    {
        var current = NextEpoch.After(Listed, Swap(After(Listed), Gamma.Id, Fresh) with { Observers = [NodeOf(4, 4)], NextReplica = 5 }).Configuration;

        Assert.Contains("cannot pass", ProblemOf(current, With(After(current), Gamma with { Keys = [Gamma.Id, Fresh] })), StringComparison.Ordinal);
        Assert.Contains("no signature", ProblemOf(current, With(After(current), Gamma with { Replicas = [new(3), new(4)] })), StringComparison.Ordinal);
    }

    [Fact]
    public void A_first_list_cannot_pair_an_authority_with_the_replica_of_another()
    {
        var json = Founders[0].Json.Replace(Founders[0].IdentityKey, Founders[3].IdentityKey, StringComparison.Ordinal);
        var forged = UnverifiedMember.Decode(JsonFields.Parse("forged", System.Text.Encoding.UTF8.GetBytes(json)));
        var paired = With(After(Unlisted), Alpha with { Replicas = Gamma.Replicas });

        Assert.Contains("no signature can show", ProblemOf(Unlisted, paired), StringComparison.Ordinal);
        Assert.Contains("alpha must keep", ProblemOf(Unlisted, paired with { MemberFiles = [Founders[0]] }), StringComparison.Ordinal);
        Assert.Contains("signature is invalid", ProblemOf(Unlisted, paired with { MemberFiles = [forged] }), StringComparison.Ordinal);
    }

    [Fact]
    public void A_key_that_changed_before_the_list_began_needs_vouching_and_the_retired_key_proves_nothing()
    {
        var rotated = NextEpoch.Draft(Unlisted, Unlisted.Validators.SetItem(0, NodeOf(0, 4))).Configuration;
        var replayed = With(After(rotated), Alpha with { Replicas = [new(4)] }) with { Observers = [NodeOf(4, 0)], NextReplica = 5, MemberFiles = [Founders[0]] };

        Assert.Equal("alpha", Assert.Single(Draft(rotated, new() { ListsFounders = true }).Configuration.Terms.Vouched));
        Assert.Contains("no signature can show", ProblemOf(rotated, replayed), StringComparison.Ordinal);
    }

    [Fact]
    public void Nobody_approves_a_first_list_that_gives_the_name_of_a_founder_to_another()
    {
        var renamed = With(After(Unlisted), Gamma with { Name = "alpha" }) with { MemberFiles = [FileOf("alpha", 3, 3)] };

        Assert.All([Unlisted.Terms, null], (EpochTerms? known) => Assert.Contains(
            "contradicts the member file of the founder alpha", OwnerRules.WhyNotApprove(known, renamed, Founders, []), StringComparison.Ordinal));
    }

    [Fact]
    public void A_node_without_an_owner_cannot_name_itself_once_the_chain_has_a_list()
    {
        var (current, named) = SelfNamed(Listed);

        Assert.Contains("no signature can show", ProblemOf(current, named), StringComparison.Ordinal);
    }

    [Fact]
    public void A_first_list_names_a_node_that_joined_later_only_if_the_approver_vouches()
    {
        var (current, named) = SelfNamed(Unlisted);

        Assert.EndsWith("add --vouch-for omega", OwnerRules.WhyNotApprove(current.Terms, named, Founders, []), StringComparison.Ordinal);
        Assert.Null(OwnerRules.WhyNotApprove(current.Terms, named, Founders, ["omega"]));
        Assert.Contains(EpochReview.Changes(current.Terms, named, Founders), line => line.StartsWith("warning: only r4 itself", StringComparison.Ordinal));
    }

    [Fact]
    public void An_honest_draft_vouches_for_a_member_that_joined_without_an_entry() => Assert.All([Unlisted, Listed], chain =>
    {
        var (current, named) = SelfNamed(chain);

        var drafted = Draft(current, new() { Filed = named.MemberFiles }).Configuration.Terms;

        Assert.Equal("omega", Assert.Single(drafted.Vouched));
        Assert.Null(ProblemOf(current, drafted));
    });

    [Fact]
    public void Replicas_reject_a_joiner_in_the_entry_of_a_node_that_takes_its_name_now_or_took_it_earlier() => Assert.All([Unlisted, Listed], chain =>
    {
        var (current, named) = SelfNamed(chain);
        var earlier = EpochConfiguration.Create("earlier", named);

        Assert.Contains("no signature can show", ProblemOf(current, WithJoiner(named), absent: 5), StringComparison.Ordinal);
        Assert.Contains("no signature can show", ProblemOf(earlier, WithJoiner(After(earlier)), absent: 5), StringComparison.Ordinal);
    });

    [Fact]
    public void A_joiner_refuses_an_entry_with_the_node_or_the_authority_of_another()
    {
        var joiner = FileOf("omega", 5, 5).Verify("file");
        var shared = WithJoiner(SelfNamed(Listed).Named);
        var superseded = With(shared, new ListedOwner(Fresh, "omega", [Fresh, $"{Authorities[4]}"], [new(5)]));

        Assert.Contains("also gives r4 to omega", RefusalOf(shared), StringComparison.Ordinal);
        Assert.Contains("does not give omega its own", RefusalOf(superseded), StringComparison.Ordinal);

        string? RefusalOf(EpochTerms terms) => Record.Exception(() => joiner.RequireUnchanged("draft", terms, terms.Observers[1]))?.Message;
    }

    [Fact]
    public void An_approval_has_the_name_of_an_owner_only_if_a_current_key_has_signed_it()
    {
        Validator[] validators = [NodeOf(0, 5), NodeOf(2, 2), NodeOf(3, 3), NodeOf(4, 4)];
        var draft = Draft(Listed, new() { Replacements = [(new(1), new(4))] }, validators);

        var signed = validators.Aggregate(draft, Approved);

        Assert.Equal("approved by the new key of r0, r2 (delta), r3 (gamma), r4", EpochReview.ApprovedBy(signed, Listed, Founders));
        Assert.Equal("approved by r0, r2, r3, r4", EpochReview.ApprovedBy(signed, null, Founders));
    }

    [Fact]
    public void A_newcomer_cannot_have_the_name_of_an_owner_and_a_similar_one_causes_a_warning()
    {
        Validator[] validators = [.. Listed.Validators, NodeOf(4, 4)];

        var similar = Draft(Listed, new() { Joining = [FileOf("a1-pha", 4, 4)] }, validators).Configuration.Terms;

        Assert.Null(ProblemOf(Listed, similar));
        Assert.Contains("warning: the new owner a1-pha is not alpha, although the names look alike", EpochReview.Changes(Listed.Terms, similar));
        Assert.Throws<ConfigurationProblemException>(() => Draft(Listed, new() { Joining = [FileOf("alpha", 4, 4)] }, validators));
    }

    [Fact]
    public void The_owner_of_an_observer_consents_with_the_key_of_that_observer()
    {
        var observed = NextEpoch.DraftWithObservers(Listed, [NodeOf(4, 4)], owners: new() { Joining = [FileOf("audit", 4, 4)] }).Configuration;
        var next = Draft(observed, new() { Authorities = [("audit", Fresh)] }).Configuration.Terms;

        Assert.Contains("audit must approve", ProblemOf(observed, next, absent: 4), StringComparison.Ordinal);
        Assert.Null(ProblemOf(observed, next));
    }

    [Fact]
    public void A_replacement_has_the_name_of_the_replica_that_it_replaces()
    {
        var drafted = new ValidatorChanges { Replaced = "3", Added = 1 }.Make(Listed);

        var next = Draft(Listed, new() { Replacements = drafted.Replacements }, drafted.Keys!.Validators).Configuration;

        Assert.Equal("r3 (gamma), r4 (gamma), r5", new OwnerNames(next.Limits.Owners).Labels([new(3), new(4), new(5)]));
    }

    [Fact]
    public void The_chain_id_covers_the_list()
    {
        EpochTerms[] lists = [Unlisted.Terms, With(Unlisted.Terms, Alpha), With(Unlisted.Terms, Alpha with { Id = Fresh })];

        Assert.Distinct(lists.Select(GenesisRules.ChainIdOf));
    }

    private static byte[] NewSecret() => RandomNumberGenerator.GetBytes(Ed25519Keys.SecretSize);

    private static Validator NodeOf(int replica, int secret) => new(
        new(replica), Ed25519Keys.PublicKeyOf(Secrets[secret]), Ed25519Keys.PublicKeyOf(SHA256.HashData(Secrets[secret])), PortPlan.Default.Local(replica));

    private static UnverifiedMember FileOf(string name, int secret, int authority) => UnverifiedMember.Of(
        Member.Sign(name, "ed25519", PortPlan.Default.Local(secret), Secrets[secret], NodeOf(0, secret).ShareKey, Authorities[authority]));

    private static NextEpoch Draft(EpochConfiguration current, OwnerChanges changes, IEnumerable<Validator>? validators = null) =>
        NextEpoch.DraftWithObservers(current, null, validators, owners: changes with { Founders = Founders });

    private static EpochTerms After(EpochConfiguration current) => NextEpoch.Draft(current).Configuration.Terms;

    private static EpochTerms With(EpochTerms terms, params ListedOwner[] owners) =>
        terms with { Limits = terms.Limits with { Owners = owners.Aggregate(terms.Limits.Owners, (list, owner) => list.With(owner)) } };

    private static EpochTerms Swap(EpochTerms terms, string removed, string added) =>
        terms with { Limits = terms.Limits with { Authorities = new(terms.Limits.Authorities!.Keys.Replace(removed, added)) } };

    /// <summary>An epoch with the observer r4, which has no owner, and a draft in which r4 calls itself omega.</summary>
    private static (EpochConfiguration Current, EpochTerms Named) SelfNamed(EpochConfiguration chain)
    {
        var current = NextEpoch.DraftWithObservers(chain, [NodeOf(4, 4)]).Configuration;
        var file = FileOf("omega", 4, 4);
        return (current, With(After(current), file.AsOwnerOf(new(4))) with { MemberFiles = [file] });
    }

    /// <summary>Adds the node and the authority of the real omega to the entry with its name.</summary>
    private static EpochTerms WithJoiner(EpochTerms terms)
    {
        var entry = terms.Limits.Owners.Named("omega")!;
        return With(terms, entry with { Keys = entry.Keys.Add(Fresh), Replicas = entry.Replicas.Add(new(5)) }) with { Observers = terms.Observers.Add(NodeOf(5, 5)), NextReplica = 6 };
    }

    private static NextEpoch Approved(NextEpoch next, Validator node)
    {
        var secret = Secrets.First(one => Ed25519Keys.PublicKeyOf(one) == node.IdentityKey);
        using var signer = new ReplicaKeys(Unlisted.ChainId, SignatureSuites.Get("ed25519"), node.Replica, secret, SHA256.HashData(secret)).CreateSigner();
        return next.Approve(signer);
    }

    /// <summary>What a replica says to a change that all keys of both epochs but one have approved.</summary>
    private static string? ProblemOf(EpochConfiguration current, EpochTerms terms, int absent = 0)
    {
        NextEpoch next;
        try
        {
            next = new NextEpoch(EpochConfiguration.Create("draft", EpochRules.InHistory(current, terms)), []);
        }
        catch (ConfigurationProblemException malformed)
        {
            return malformed.Message;
        }

        foreach (var node in current.Terms.Nodes.Union(terms.Nodes).Where(node => node.IdentityKey != NodeOf(0, absent).IdentityKey))
            next = Approved(next, node);

        var problem = next.Problem(current);
        Assert.Equal(problem is null && terms.Salvage is null, new ApprovedChanges(current, 1).IsApproved(next.ToChange(current.Limits)));
        return problem;
    }
}
