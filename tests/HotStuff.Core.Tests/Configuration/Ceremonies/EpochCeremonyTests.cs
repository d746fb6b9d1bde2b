using HotStuff.Consensus;

namespace HotStuff.Configuration.Tests;

/// <summary>Operators make the share keys of a next epoch.</summary>
public sealed class EpochCeremonyTests : IDisposable
{
    private static readonly (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) First = KeyGenerator.Create("test", 4, new() { Signatures = "bls" });
    private static readonly EpochConfiguration Current = EpochConfiguration.Of(First.Genesis);
    private static readonly EpochPlan Replacement = Replace(3);
    private static readonly EpochPlan Refresh = EpochPlan.Of(NextEpoch.Draft(Current).Configuration, [], refresh: true);
    private static readonly byte[] Statement = [1, 2, 3];

    /// <summary>The operators' results of a ceremony that replaces a replica.</summary>
    private static readonly Lazy<CeremonyStep.FinishEpoch[]> Replaced = new(() => Finish(Replacement));

    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("Run", "long")]
    public void All_operators_get_the_same_file_and_keys_that_belong_to_it()
    {
        var finished = Replaced.Value;

        Assert.All(finished, one => Assert.True(one.Keys.HasKeysOf(one.Next.Configuration.Find(one.Keys.Replica)!)));
        var (next, scheme) = (finished[0].Next.Configuration, finished[0].Next.Configuration.CreateScheme());
        Assert.Equal([new(0), new(1), new(2), new(4)], next.Committee.Validators);
        Assert.Equal(First.Genesis.Validators[2].IdentityKey, next.Find(new ReplicaId(2))!.IdentityKey);
        Assert.True(finished[0].Next.MayFollow(Current));
        Assert.True(scheme.VerifyCombined(Statement, Combine(scheme, Shares([.. finished.Skip(1).Select(one => one.Keys)]))!.Value));
    }

    [Fact]
    [Trait("Run", "long")]
    public void Shares_of_the_current_epoch_make_no_certificate_of_the_next()
    {
        var scheme = Replaced.Value[0].Next.Configuration.CreateScheme();

        Assert.Null(Combine(scheme, Shares([.. First.Keys.Take(3)])));
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_refresh_keeps_the_group_key_and_old_shares_do_not_go_with_new_ones()
    {
        var finished = Finish(Refresh);
        var next = finished[0].Next.Configuration;

        Assert.Equal(Current.Commitments[0], next.Commitments[0]);
        Assert.Empty(
            Current.Validators.Select(validator => validator.ShareKey).Intersect(next.Validators.Select(validator => validator.ShareKey)));
        var scheme = next.CreateScheme();
        var certificate = Combine(scheme, Shares([.. finished.Take(3).Select(one => one.Keys)]));
        Assert.True(Current.CreateScheme().VerifyCombined(Statement, certificate!.Value));
        SignatureShare[] mixed = Shares([First.Keys[0], First.Keys[1], finished[2].Keys]);
        Assert.Null(Combine(scheme, mixed));
        Assert.Null(Combine(Current.CreateScheme(), mixed));
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_refresh_with_a_dealer_that_deals_no_good_shares_continues_without_it()
    {
        var ceremony = new TestCeremony(Begin(Refresh))
            .Corrupt<CeremonyBody.Deal>(1, deal => deal with { Shares = deal.Shares.SetItem(2, "not a share") })
            .Corrupt<CeremonyBody.Justification>(1, _ => new CeremonyBody.Justification([]));

        var finished = ceremony.Run().Select(step => Assert.IsType<CeremonyStep.FinishEpoch>(step)).ToArray();

        Assert.Equal(new ReplicaId(1), Assert.Single(finished[0].Disqualified).Dealer);
        Assert.Equal(Current.Commitments[0], finished[0].Next.Configuration.Commitments[0]);
    }

    [Fact]
    public void A_refresh_of_another_group_key_is_refused()
    {
        var other = KeyGenerator.Create("test", 4, new() { Signatures = "bls" }).Genesis;
        var plan = new EpochPlan(Refresh.Terms with { Commitments = other.Commitments });

        var message = Assert.Throws<ConfigurationProblemException>(() => CeremonyState.New(plan, new ReplicaId(1), First.Keys[1])).Message;
        Assert.Equal("the share key of r1 does not belong to the group key that is being kept", message);
    }

    [Fact]
    public void Taking_part_for_an_existing_replica_requires_its_identity_key()
    {
        var impostor = KeyGenerator.Create("test", 4, new() { Signatures = "bls" }).Keys[1];
        Assert.Equal(
            "the identity key is not that of r1 in epoch 1", Refused(() => CeremonyState.New(Replacement, new ReplicaId(1), impostor)));
        Assert.Equal(
            "r1 is already a replica of this chain, and must sign with its key file",
            Refused(() => CeremonyState.New(Replacement, new ReplicaId(1), null)));
        Assert.Equal(
            "r3 is not a validator of epoch 1; allowed: r0, r1, r2, r4",
            Refused(() => CeremonyState.New(Replacement, new ReplicaId(3), First.Keys[3])));

        // An impostor who bypasses the program can sign the message with the key that the message contains.
        var ceremony = new TestCeremony(Begin(Replacement));
        var own = ceremony.States[1].Published[CeremonyRound.Roster];
        var key = Ed25519Keys.PublicKeyOf(impostor.IdentitySecret);
        ceremony.Put(
            CeremonyMessage.Sign("", own.From, [], (CeremonyBody.Enrolment)own.Body with { IdentityKey = key }, impostor.IdentitySecret));
        Assert.StartsWith(
            $"Roster of r1: body.identityKey is {key}; allowed: ", Refused(() => ceremony.Advance(0)), StringComparison.Ordinal);
    }

    [Fact]
    public void Operators_with_different_plans_notice_it_at_once()
    {
        var ceremony = new TestCeremony([.. Begin(Replacement).Take(3), CeremonyState.New(Replace(2), new ReplicaId(4), null)]);

        Assert.StartsWith("Roster of r4: next is ", Refused(() => ceremony.Run()), StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_without_share_keys_cannot_be_taken_for_an_epoch()
    {
        var file = _directory.File("next.json");
        Refresh.Save(file);

        Assert.Equal(
            $"{file}: the share keys have not been generated yet; run hotstuff keygen --distributed --epoch next.json",
            Refused(() => NextEpoch.Load(file)));
        Assert.Equal(Refresh.Digest, EpochPlan.Load(file)!.Digest);
        NextEpoch.Draft(Current, protocol: "basic").Save(file);
        Assert.Null(EpochPlan.Load(file));
    }

    [Fact]
    [Trait("Run", "long")]
    public void An_operator_resumes_from_its_state_file()
    {
        var ceremony = new TestCeremony(Begin(Refresh));
        ceremony.Run(before: CeremonyRound.Deal);
        CeremonyStateFile.Create(_directory.File("state"), ceremony.States[1]);
        ceremony.States[1] = CeremonyStateFile.Load(_directory.File("state"));

        Assert.All(ceremony.Run(), step => Assert.IsType<CeremonyStep.FinishEpoch>(step));
    }

    private static EpochPlan Replace(int leaving)
    {
        var joining = new ReplicaId(4);
        var members = MemberKeys.Make(
            Current,
            [.. Current.Validators.Where(validator => validator.Replica.Index != leaving)],
            [(joining, PortPlan.Default.Local(4))]);
        return EpochPlan.Of(
            NextEpoch.Draft(Current, members.Validators, commitments: members.Commitments).Configuration, [joining], refresh: false);
    }

    private static IEnumerable<CeremonyState> Begin(EpochPlan plan) =>
        plan.Committee.Validators.Select(replica => CeremonyState.New(plan, replica, replica.Index < 4 ? First.Keys[replica.Index] : null));

    private static CeremonyStep.FinishEpoch[] Finish(EpochPlan plan)
    {
        var finished = new TestCeremony(Begin(plan)).Run().Select(step => Assert.IsType<CeremonyStep.FinishEpoch>(step)).ToArray();
        Assert.Single(finished.Select(one => Convert.ToHexString(EpochFile.Encode(one.Next, indented: true))).Distinct());
        return finished;
    }

    private static SignatureShare[] Shares(ReplicaKeys[] keys) =>
    [
        .. keys.Select(one =>
        {
            using var signer = one.CreateSigner();
            return new SignatureShare(one.Replica, signer.SignShare(Statement));
        }),
    ];

    private static Signature? Combine(IQuorumScheme scheme, SignatureShare[] shares) =>
        (scheme.Combine(Statement, shares) as CombineResult.Combined)?.Signature;

    private static string Refused(Func<object?> action) => Assert.Throws<ConfigurationProblemException>(action).Message;
}
