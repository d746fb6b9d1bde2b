using System.Collections.Immutable;
using System.Reflection;
using HotStuff.Consensus;

namespace HotStuff.Configuration.Tests;

/// <summary>What an operator sees of a draft whose drafter is hostile.</summary>
[Trait("Run", "long")]
public sealed class EpochReviewTests
{
    private static readonly (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) Chain = KeyGenerator.Create("test", 4);
    private static readonly ImmutableArray<Validator> Strangers = KeyGenerator.Create("other", 4).Genesis.Validators;
    private static readonly string Alpha = Strangers[0].IdentityKey;
    private static readonly string Beta = Strangers[1].IdentityKey;
    private static readonly EpochTerms Current = Chain.Genesis.Terms;

    private static readonly Salvage SomeSalvage = new(
        Number: 1,
        new QuorumCertificate(new VoteStatement(Epoch.Genesis, new View(7), new BlockId(Digest.Of([1])), Phase.Generic), Signature.None));

    private static EpochTerms Next => Current with { Epoch = new Epoch(1) };

    /// <summary>Finds the fields by reflection, so a new one that the review does not show fails here.</summary>
    [Fact]
    public void A_change_of_any_field_of_the_terms_is_listed()
    {
        var variants = Variants(Next, "").Where(variant => variant.Path != ".Epoch.Number").ToList();

        Assert.Contains(variants, variant => variant.Path == ".Limits.MaxSessions");
        Assert.Contains(variants, variant => variant.Path == ".Validators.Address.Ports.Http");
        Assert.All(variants, variant => Assert.True(
            EpochReview.Changes(Next, (EpochTerms)variant.Value).Any(line => line.StartsWith("  ", StringComparison.Ordinal)),
            $"{variant.Path} is not listed"));
    }

    [Fact]
    public void Each_field_of_a_salvage_is_shown_in_a_readable_term()
    {
        // No draft can change IsExact, which only stored salvages lack.
        var variants = Variants(SomeSalvage, "").Where(variant => variant.Path != ".IsExact").ToList();

        Assert.Contains(variants, variant => variant.Path == ".From.Statement.View.Number");
        Assert.All(variants, variant => Assert.True(
            Readable((Salvage)variant.Value).Except(Readable(SomeSalvage)).Any(), $"{variant.Path} is not shown"));

        // Anything longer than a digest is an encoding, which nobody reads.
        static IEnumerable<string> Readable(Salvage salvage) =>
            PlainTerms.Of(Next with { Salvage = salvage }).Select(term => term.Value).Where(value => value.Length <= 2 * Digest.Size);
    }

    [Fact]
    public void A_salvage_is_shown_with_its_whole_block_id_and_the_nonces_of_its_restores()
    {
        var lines = EpochReview.Changes(Current, Next with { Salvage = SomeSalvage with { Restores = new([0xabc]) } });

        Assert.Contains("  added    salvage is for restore 1: 0000000000000abc", lines);
        Assert.Contains(SomeSalvage.From.Block.Hash.ToString(), lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void Every_key_of_the_file_has_a_name_in_plain_words()
    {
        var terms = Variants(Next, "").SelectMany(variant => PlainTerms.Of((EpochTerms)variant.Value));

        Assert.All(terms.Select(term => term.Name).Distinct(), name => Assert.DoesNotMatch("[a-z][A-Z]|\\.", name));
    }

    [Fact]
    public void An_epoch_without_changes_says_so() => Assert.Equal(["changes from epoch 0: none"], EpochReview.Changes(Current, Next));

    [Fact]
    public void A_draft_that_leaves_one_authority_is_a_warning() => Assert.Equal(
        [
            "changes from epoch 0:",
            $"  removed  authority: {Alpha}",
            "warning: the clients of each removed authority lose their rights",
            $"warning: {Beta} becomes the only authority",
        ],
        EpochReview.Changes(WithAuthorities(Current, Alpha, Beta), WithAuthorities(Next, Beta)));

    [Fact]
    public void A_key_and_a_host_that_are_swapped_under_the_same_number_are_warnings()
    {
        var swapped = WithReplica(2, old => old with { IdentityKey = Alpha, Address = old.Address with { Host = "evil.example" } });

        Assert.Equal(
            [
                "changes from epoch 0:",
                "  changed  r2 host: 127.0.0.1 -> evil.example",
                $"  changed  r2 identity key: {Current.Validators[2].IdentityKey} -> {Alpha}",
                "warning: the address of r2 changes; whoever controls the new address can cut the replica off",
                "warning: the keys of r2 change; whoever holds the new keys takes over the vote, so ask the owner",
            ],
            EpochReview.Changes(Current, swapped));
    }

    [Fact]
    public void Changes_that_shift_control_or_give_up_data_are_warnings()
    {
        var joining = Strangers.Select(stranger => stranger with { Replica = new ReplicaId(stranger.Replica.Index + 4) }).ToList();
        (string Warning, EpochTerms Terms)[] cases =
        [
            ("the owner of r3 loses the vote", Next with { Validators = Next.Validators.RemoveAt(3) }),
            ("tolerates 0 faulty replicas instead of 1", Next with { Validators = Next.Validators.RemoveAt(3) }),
            ("keys of r4 gains a vote", Next with { Validators = Next.Validators.Add(joining[0]) }),
            ("2 of 6 votes; one party that has them all can halt", Next with { Validators = [.. Next.Validators, .. joining[..2]] }),
            ("4 of 5 votes; one party that has them all can control", Next with { Validators = [Next.Validators[0], .. joining] }),
            ("the keys of r1 change", WithReplica(1, old => old with { ShareKey = Alpha })),
            ("the group key changes", Next with { Commitments = [Alpha] }),
            ("the signature scheme changes", Next with { Signatures = "bls" }),
            ("each added authority", WithAuthorities(Next, Alpha)),
            ("version 2 of the state machine's rules", Next with { StateMachineVersion = 2 }),
            ("forget all but the 1 most", Next with { Limits = Next.Limits with { MaxSessions = 1 } }),
            ("keep fewer results", Next with { Limits = Next.Limits with { MaxBlockBytes = 128 * 1024 } }),
            ("commands above 8 bytes", Next with { Limits = Next.Limits with { MaxCommandBytes = 8 } }),
            ("too small for a salvage", Next with { Limits = Next.Limits with { MaxBlockBytes = 3000 } }),
            ("delete old blocks sooner", Next with { Limits = Next.Limits with { SnapshotBlocks = 16 } }),
            ("5 replica numbers are skipped", Next with { NextReplica = 9 }),
            ("revoked client keys", Next with { Salvage = SomeSalvage, Limits = Next.Limits with { Revoked = new([new(Alpha, null)]) } }),
            ("this is a salvage", Next with { Salvage = SomeSalvage }),
            ("may imitate another name", WithHost("b\u0435ta.example")),
        ];

        Assert.All(cases, one => Assert.Contains(
            EpochReview.Changes(Current, one.Terms),
            line => line.StartsWith("warning: ", StringComparison.Ordinal) && line.Contains(one.Warning, StringComparison.Ordinal)));
    }

    [Fact]
    public void Raising_the_typed_format_is_a_warning() => Assert.Contains(
        EpochReview.Changes(Current with { Limits = Current.Limits with { TypedFormat = 1 } }, Next),
        line => line.StartsWith("warning: ", StringComparison.Ordinal) && line.Contains($"typed format {Latest.Format} cannot be undone", StringComparison.Ordinal));

    [Theory]
    [InlineData("a\u001b[2K", "a\\u001b\\u005b2K")]
    [InlineData("a\nwarning: b", "a\\u000awarning:\\u0020b")]
    [InlineData("b\u0435ta\u202e", "b\\u0435ta\\u202e")]
    [InlineData("b\\u0435ta", "b\\u005cu0435ta")]
    public void Text_from_a_draft_is_one_word_of_ASCII(string host, string shown) =>
        Assert.Equal($"  changed  r0 host: 127.0.0.1 -> {shown}", EpochReview.Changes(Current, WithHost(host))[1]);

    [Fact]
    public void A_long_value_is_shortened_without_hiding_a_change_in_its_middle()
    {
        var padding = new string('a', 100_000);

        var line = EpochReview.Changes(WithHost($"{padding}b{padding}.example"), WithHost($"{padding}c{padding}.example"))[1];

        Assert.Matches("^  changed  r0 host: .*example \\(200009 characters, digest [0-9a-f]{32}\\) -> ", line);
        Assert.InRange(line.Length, 0, 300);
    }

    [Fact]
    public void A_forged_approval_is_not_shown_as_one()
    {
        var current = EpochConfiguration.Of(Chain.Genesis);
        using var signer = Chain.Keys[1].CreateSigner();
        var signed = NextEpoch.Draft(current, protocol: "hotstuff2").Approve(signer);
        var forged = new SignatureShare(new ReplicaId(2), signed.Approvals[0].Signature);

        Assert.Equal("approved by r1", EpochReview.ApprovedBy(new NextEpoch(signed.Configuration, signed.Approvals.Add(forged)), current, []));
    }

    private static EpochTerms WithAuthorities(EpochTerms terms, params string[] keys) =>
        terms with { Limits = terms.Limits with { Authorities = new ClientAuthorities(keys) } };

    private static EpochTerms WithReplica(int index, Func<Validator, Validator> change) =>
        Next with { Validators = Next.Validators.SetItem(index, change(Next.Validators[index])) };

    private static EpochTerms WithHost(string host) => WithReplica(0, old => old with { Address = old.Address with { Host = host } });

    /// <summary>Copies of an object, each with one field changed, however deeply that field is nested.</summary>
    private static IEnumerable<(string Path, object Value)> Variants(object original, string path)
    {
        const BindingFlags Any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        foreach (var field in original.GetType().GetFields(Any))
        {
            var name = field.Name.TrimStart('<').Split('>')[0];
            foreach (var (at, value) in OtherValues(field.FieldType, field.GetValue(original), $"{path}.{name}"))
            {
                var copy = typeof(object).GetMethod(nameof(MemberwiseClone), Any)!.Invoke(original, null)!;
                field.SetValue(copy, value);
                yield return (at, copy);
            }
        }
    }

    private static IEnumerable<(string Path, object Value)> OtherValues(Type type, object? value, string path) => value switch
    {
        bool flag => [(path, !flag)],
        int number => [(path, number + 100)],
        long number => [(path, number + 100)],
        string text => [(path, $"{text}a")],
        ChainId => [(path, new ChainId(Digest.Of([1])))],
        BlockId block => [(path, new BlockId(new Digest(Convert.FromHexString($"{block.Hash.ToString()[..^4]}0000"))))],
        Digest => [(path, Digest.Of([1]))],
        RevocationList => [(path, new RevocationList([new(Alpha, Alpha)]))],
        RestoreList => [(path, new RestoreList([7]))],
        Phase => [(path, Phase.Commit)],
        Signature => [(path, new Signature(new byte[] { 1 }))],
        QuorumCertificate or VoteStatement or View => Variants(value, path),
        ImmutableArray<string> texts => [(path, texts.Add(Alpha))],
        ImmutableArray<UnverifiedMember> files => [(path, files.Add(new UnverifiedMember("alpha", Alpha, null)))],
        OwnerList owners => [(path, owners.With(new ListedOwner(Alpha, "alpha", [], [])))],
        ImmutableArray<Validator> { IsEmpty: true } => [(path, ImmutableArray.Create(Strangers[0] with { Replica = new ReplicaId(9) }))],
        ImmutableArray<Validator> all => Variants(all[^1], path).Select(one => (one.Path, (object)all.SetItem(all.Length - 1, (Validator)one.Value))),
        ProtocolLimits or ReplicaAddress or ReplicaPorts or ReplicaId or Epoch => Variants(value, path),
        null when type == typeof(long?) => [(path, 1L)],
        null when type == typeof(int?) => [(path, 1)],
        null when type == typeof(ClientAuthorities) => [(path, new ClientAuthorities([Alpha]))],
        null when type == typeof(string) => [(path, "a")],
        null when type == typeof(Salvage) => [(path, SomeSalvage)],
        _ => throw new InvalidOperationException($"{path} is new: add another value of {type} here, and a name to {nameof(PlainTerms)}"),
    };
}
