using HotStuff.Consensus;

namespace HotStuff.Configuration.Tests;

/// <summary>How validators approve the next epoch, and how others follow the change.</summary>
[Trait("Run", "long")]
public sealed class NextEpochTests
{
    private static readonly (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) First =
        KeyGenerator.Create("test", 4);
    private static readonly (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) Others = KeyGenerator.Create("test", 6);
    private static readonly EpochConfiguration Current = EpochConfiguration.Of(First.Genesis);

    public static TheoryData<string> Suites => [.. SignatureSuites.Names];

    [Fact]
    public void A_configuration_follows_when_a_quorum_of_old_and_of_new_validators_has_approved()
    {
        var next = Replace(3);
        Assert.Equal("0 of 3 required approvals with keys of epoch 0; missing: r0, r1, r2, r3", next.Problem(Current));

        next = Approve(next, 0, 1, 2);
        Assert.Null(next.Problem(Current));

        next = Approve(Replace(3), 0, 1, 3);
        Assert.Equal("2 of 3 required approvals with keys of epoch 1; missing: r2, r4 (new)", next.Problem(Current));
        Assert.Null(next.Approve(SignerOf(4)).Problem(Current));
    }

    [Fact]
    public void A_replica_gets_new_keys_with_the_approvals_of_a_quorum_that_it_belongs_to()
    {
        var renewed = Others.Keys[2];
        var (identity, share) = (Others.Genesis.Validators[2].IdentityKey, Others.Genesis.Validators[2].ShareKey);
        var draft = NextEpoch.Draft(Current, Current.Validators.Select(
            validator => validator.Replica.Index == 2 ? validator with { IdentityKey = identity, ShareKey = share } : validator));

        // r3 is down. It does not matter in which order the files are merged, or by whom.
        var next = Approve(draft, 0, 1, 2).Approve(renewed.CreateSigner());
        Assert.Null(next.Problem(Current));
        Assert.Null(draft.Approve(renewed.CreateSigner()).Merge(Approve(draft, 0, 1, 2)).Problem(Current));
        Assert.Null(NextEpoch.TryRead(next.ToChange(Current.Limits))!.Problem(Current));
        Assert.Equal([new(0), new(1), new(2)], next.Approvers);
        const string Missing = "2 of 3 required approvals with keys of epoch 1; missing: r2 (with its other key), r3";
        Assert.Equal(Missing, Approve(draft, 0, 1, 2).Problem(Current));
        Assert.Equal(Missing, Approve(draft, 0, 1, 2).MissingOfItsOwn);
        Assert.Null(next.MissingOfItsOwn);
        Assert.NotNull(Approve(draft, 0, 1).Approve(renewed.CreateSigner()).Problem(Current));
        // A second approval with the same key replaces the first.
        Assert.Equal(next.Approvals.Length, Approve(next, 2).Approve(renewed.CreateSigner()).Approvals.Length);
    }

    [Fact]
    public void Approvals_are_counted_before_any_other_key_is_looked_at()
    {
        var change = Approve(Replace(3), 0, 1).ToChange(Current.Limits);
        Assert.Equal(2, NextEpoch.CountApprovals(change, Current)?.Count);
        Assert.Equal(0, NextEpoch.CountApprovals(Approve(Replace(3), 4).ToChange(Current.Limits), Current)?.Count);

        var invented = new SignatureShare(new ReplicaId(0), new Signature(new byte[64]));
        var crowd = new NextEpoch(Replace(3).Configuration, [.. Enumerable.Repeat(invented, 3)]).ToChange(Current.Limits);
        Assert.Null(NextEpoch.CountApprovals(crowd, Current));
        Assert.Null(NextEpoch.CountApprovals(EpochChange.Create(new Epoch(1), new byte[100]), Current));
    }

    [Fact]
    public void No_value_in_a_strangers_change_makes_counting_its_approvals_throw()
    {
        string[] odd = ["null", "-1", "0", "1e999", "9223372036854775808", "true", "\"\"", "\"\\ud800\"", "\"\\u0000\"", "[]", "[null]", "{}"];
        var change = Approve(Replace(3), 0, 1).ToChange(Current.Limits);
        var text = System.Text.Encoding.UTF8.GetString(EpochChange.ConfigurationOf(change).Span);
        var values = System.Text.RegularExpressions.Regex.Matches(
            text, "(?<=[:\\[,])(\"[^\"]*\"(?!:)|-?[0-9]+|true|false|null)", System.Text.RegularExpressions.RegexOptions.ExplicitCapture, TimeSpan.FromSeconds(10));
        Assert.True(values.Count > 40, text);

        var counted = values.SelectMany(value => odd.Where(other => other != value.Value).Select(other => text.Remove(value.Index, value.Length).Insert(value.Index, other)))
            .Select(changed => NextEpoch.CountApprovals(EpochChange.Create(new Epoch(1), System.Text.Encoding.UTF8.GetBytes(changed)), Current)?.Count)
            .ToList();

        Assert.DoesNotContain(2, counted);
    }

    [Fact]
    public void The_ordered_change_is_the_approved_one()
    {
        var next = Approve(Replace(3), 0, 1, 2);

        var read = NextEpoch.TryRead(next.ToChange(First.Genesis.Limits));
        Assert.Equal(next.Digest, read!.Digest);
        Assert.Null(read.Problem(Current));
        Assert.Equal(next.Digest, NextEpoch.TryRead(next.ToChange(First.Genesis.Limits with { MaxCommandBytes = 100 }))!.Digest);

        var other = System.Text.Encoding.UTF8.GetString(EpochChange.ConfigurationOf(next.ToChange(First.Genesis.Limits)).Span);
        Assert.Null(NextEpoch.TryRead(EpochChange.Create(new Epoch(1), System.Text.Encoding.UTF8.GetBytes(" " + other))));
        Assert.Null(NextEpoch.TryRead(EpochChange.Create(new Epoch(2), System.Text.Encoding.UTF8.GetBytes(other))));
        var longer = other.Replace("\"stateMachineVersion\":1", "\"stateMachineVersion\":2", StringComparison.Ordinal);
        Assert.StartsWith("0 of 3 required approvals", NextEpoch.TryRead(EpochChange.Create(new Epoch(1), System.Text.Encoding.UTF8.GetBytes(longer)))!.Problem(Current), StringComparison.Ordinal);
    }

    [Fact]
    public void An_epoch_file_round_trips_and_approvals_are_merged()
    {
        var path = Path.GetTempFileName();
        try
        {
            Approve(Replace(3), 0, 1).Save(path);
            var read = NextEpoch.Load(path);
            Assert.Equal([new(0), new(1)], read.ApprovedBy(Current));
            Assert.Null(read.Merge(Approve(Replace(3), 2)).Problem(Current));
            Assert.Throws<ConfigurationProblemException>(() => read.Merge(Replace(2)));
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public void No_running_replica_takes_a_salvage_even_with_all_approvals()
    {
        var certified = new VoteStatement(Epoch.Genesis, new View(7), new BlockId(Digest.Of([1])), Phase.Generic);
        var shares = First.Keys.Take(3).Select(key => new SignatureShare(key.Replica, key.CreateSigner().SignShare(SignedBytes.Vote(Current.ChainId, certified)))).ToList();
        var verifier = MessageVerifier.Create(Current, null);
        var certificate = verifier.Combine(certified, shares).Certificate!.Value;
        var next = Approve(NextEpoch.Draft(Current, salvage: Salvage.Of(certificate, new([1]))), 0, 1, 2, 3);
        var change = next.ToChange(First.Genesis.Limits);

        Assert.Null(next.Problem(Current));
        Assert.Equal(next.Digest, NextEpoch.TryRead(change)!.Digest);
        Assert.Null(NextEpoch.TryRead(EpochChange.Create(new Epoch(1), EpochChange.ConfigurationOf(change))));
        Assert.Null(NextEpoch.TryRead(EpochChange.Create(
            new Epoch(1), EpochChange.ConfigurationOf(change), salvage: Salvage.Of(certificate, new([2])))));
        Assert.Equal(Refusal.UnapprovedChange, verifier.Verify(new Unverified<CommandBatch>(change)).Reason);
        Assert.Equal(Refusal.UnapprovedChange, Propose(change));
        Assert.Null(Propose(Approve(NextEpoch.Draft(Current), 0, 1, 2).ToChange(First.Genesis.Limits)));

        Refusal? Propose(CommandBatch proposed)
        {
            var block = Block.Create(Current.ChainId, Epoch.Genesis, new View(8), new Height(1), new ReplicaId(0), certificate, [proposed]);
            var signature = SignerOf(0).Sign(SignedBytes.Proposal(Current.ChainId, Epoch.Genesis, block.View, block.Id));
            return verifier.Verify(new Unverified<Proposal>(new Proposal(block, null, signature))).Reason;
        }
    }

    [Fact]
    public void An_invalid_next_epoch_is_rejected_with_the_reason()
    {
        Assert.StartsWith("it is for epoch 2,", With(terms => terms with { Epoch = new Epoch(2) }).Problem(Current), StringComparison.Ordinal);
        Assert.StartsWith("it is for the chain test (", With(terms => terms with { ChainId = default }).Problem(Current), StringComparison.Ordinal);
        Assert.StartsWith(
            "whether clients sign their commands cannot be changed",
            With(terms => terms with { Limits = terms.Limits with { SignedCommands = false, BatchDigests = false } }).Problem(Current),
            StringComparison.Ordinal);
        Assert.StartsWith(
            "the version of the chain's blocks cannot be changed",
            With(terms => terms with { Limits = terms.Limits with { BatchDigests = false } }).Problem(Current),
            StringComparison.Ordinal);
        Assert.Equal("nextReplica is 9, and must be 4", With(terms => terms with { NextReplica = 9 }).Problem(Current));
        var second = Replace(3).Configuration;
        var again = new NextEpoch(
            EpochConfiguration.Create("test", second.Terms with { Epoch = new Epoch(2), Validators = [.. First.Genesis.Validators] }), []);
        Assert.Equal("the number of r3 was already used by another replica; the next free one is 5", again.Problem(second));
    }

    [Fact]
    public void A_replica_that_leaves_a_chain_keeps_no_share_of_the_group_key()
    {
        var seven = EpochConfiguration.Of(KeyGenerator.Create("test", 7, new() { Signatures = "bls" }).Genesis);

        // Five replicas are a quorum of both seven and six.
        var message = Assert.Throws<ConfigurationProblemException>(() => NextEpoch.Draft(seven, seven.Validators[..6])).Message;
        Assert.StartsWith("the next epoch: the members changed but the group key did not", message, StringComparison.Ordinal);
        var members = MemberKeys.Make(seven, seven.Validators[..6], []);
        Assert.Equal(6, NextEpoch.Draft(seven, members.Validators, commitments: members.Commitments).Configuration.Committee.Size);
    }

    [Fact]
    public void A_draft_with_new_limits_keeps_the_version_of_the_blocks() => Assert.True(
        NextEpoch.Draft(Current, limits: new ProtocolLimits { BatchDigests = false }).Configuration.Limits.BatchDigests);

    [Fact]
    public void Limits_may_change_as_long_as_a_later_change_fits_a_block()
    {
        var small = Current.Limits with { MaxBlockBytes = 8 * 1024, MaxCommandBytes = 100, MaxBlockCommands = 100 };
        Assert.True(With(terms => terms with { Limits = small }).MayFollow(Current));

        foreach (var tooSmall in (ProtocolLimits[])[
            small with { MaxBlockBytes = 1024 }, small with { MaxBlockCommands = 5 }, small with { MaxCommandBytes = 0 }])
        {
            var next = With(terms => terms with { Limits = tooSmall });
            Assert.StartsWith("with these limits no later epoch could begin: ", next.Problem(Current), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("replica numbers")]
    [InlineData("no later epoch could begin")]
    public void A_change_that_prevents_later_ones_is_rejected_but_still_verifies_if_it_has_begun(string reason)
    {
        var last = Others.Genesis.Validators[4] with { Replica = new ReplicaId(EpochRules.MaxReplica) };
        var draft = With(terms => reason switch
        {
            "replica numbers" => terms with { Validators = terms.Validators.SetItem(3, last), NextReplica = EpochRules.MaxReplica + 1 },
            // The change itself would fit again, but not with all limits raised.
            _ => terms with { Limits = terms.Limits with { MaxCommandBytes = 1000, MaxBlockBytes = (int)EpochFile.EncodedBytes(terms) + 50 } },
        });
        var next = Approve(draft, 0, 1, 2);

        Assert.Contains(reason, next.Problem(Current), StringComparison.Ordinal);
        Assert.Null(MessageVerifier.Create(Current, null).Verify(new Unverified<CommandBatch>(next.ToChange(Current.Limits))).Value);
        var chain = EpochChain.Of(First.Genesis);
        Assert.NotNull(chain.Follow(End(chain, next, First.Keys)));
    }

    [Fact]
    public void An_epoch_can_name_only_the_running_state_machine_and_later_epochs_keep_the_name()
    {
        var named = NextEpoch.Draft(Current, limits: Current.Limits with { StateMachine = "ledger" });
        var change = Approve(named, 0, 1, 2).ToChange(Current.Limits);

        Assert.True(new ApprovedChanges(Current, 1, "ledger").IsApproved(change));
        Assert.False(new ApprovedChanges(Current, 1, "typed").IsApproved(change));
        Assert.Equal("ledger", NextEpoch.Draft(named.Configuration, limits: Current.Limits).Configuration.Limits.StateMachine);
        var renamed = Assert.Throws<ConfigurationProblemException>(
            () => NextEpoch.Draft(named.Configuration, limits: Current.Limits with { StateMachine = "shop" }));
        Assert.Contains("its name cannot change", renamed.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(1000)]
    public void Replicas_vote_for_a_change_only_without_its_repeated_or_invalid_approvals(int signer)
    {
        var (changes, honest) = (new ApprovedChanges(Current, latestVersion: 1), Approve(Replace(3), 0, 1, 2, 4));
        var added = new SignatureShare(new ReplicaId(signer), honest.Approvals[0].Signature);
        var padded = new NextEpoch(honest.Configuration, [.. honest.Approvals.Add(added).OrderBy(approval => approval.Signer)]);

        Assert.False(changes.IsApproved(padded.ToChange(Current.Limits)));
        Assert.True(changes.IsApproved(padded.WithValidApprovals(Current).ToChange(Current.Limits)));
        Assert.Equal(honest.Approvers, padded.WithValidApprovals(Current).Approvers);
    }

    [Fact]
    public void Replicas_do_not_vote_for_a_change_that_is_split_into_more_commands_than_necessary()
    {
        var split = Approve(Replace(3), 0, 1, 2).ToChange(Current.Limits with { MaxCommandBytes = 1 });

        Assert.False(new ApprovedChanges(Current, latestVersion: 1).IsApproved(split));
    }

    [Fact]
    public void A_handover_loses_a_client_proof_that_its_sender_has_added()
    {
        var change = EpochChange.Create(new Epoch(1), new byte[10]);
        var padded = CommandBatch.Create(Current.ChainId, new Padder(), 1, Height.Genesis, [new byte[10]]);
        var end = new EndCertificate(new EndStatement(default, default, default, default, change.BodyDigest), new Signature(new byte[1]));

        var decoded = HandoverCodec.TryDecode(HandoverCodec.Encode(new Handover(end, padded)))!;

        Assert.Equal(HandoverCodec.Encode(new Handover(end, change)), HandoverCodec.Encode(decoded));
    }

    [Fact]
    public void A_change_that_is_forwarded_again_is_not_decoded_again()
    {
        var changes = new ApprovedChanges(Current, latestVersion: 1);
        var change = Approve(Replace(3), 0, 1, 2).ToChange(Current.Limits);
        Assert.True(changes.IsApproved(change));
        Assert.False(changes.IsApproved(Approve(Replace(3), 0, 1, 3).ToChange(Current.Limits)));

        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.True(changes.IsApproved(change));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, change.Encoded.Length);
    }

    [Fact]
    public void A_version_of_the_rules_that_the_binary_lacks_gets_no_vote()
    {
        var change = Approve(NextEpoch.Draft(Current, stateMachineVersion: int.MaxValue), 0, 1, 2).ToChange(Current.Limits);

        Assert.Null(MessageVerifier.Create(Current, null, latestVersion: 2).Verify(new Unverified<CommandBatch>(change)).Value);
    }

    [Fact]
    public void More_replicas_must_leave_room_for_a_later_change_even_if_the_limits_stay()
    {
        var small = With(terms => terms with { Limits = terms.Limits with { MaxBlockBytes = 3000, MaxCommandBytes = 1000 } }).Configuration;

        var refused = Assert.Throws<ConfigurationProblemException>(
            () => NextEpoch.Draft(small, [.. small.Validators, .. Others.Genesis.Validators[4..]]));

        Assert.Contains("no later epoch could begin", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_change_that_fits_no_block_of_the_chain_is_refused_before_anybody_orders_it()
    {
        var (genesis, keys) = KeyGenerator.Create("small", 4, new() { Limits = ChainOptions.Default.Limits with { MaxBlockBytes = 1024, MaxCommandBytes = 0 } });
        var current = EpochConfiguration.Of(genesis);
        var next = NextEpoch.Draft(current, leaders: "round-robin");
        foreach (var key in keys)
            next = next.Approve(key.CreateSigner());

        Assert.StartsWith("an epoch change has ", next.Problem(current), StringComparison.Ordinal);
        Assert.NotEmpty(next.ToChange(genesis.Limits).Encoded.ToArray());
    }

    [Theory]
    [MemberData(nameof(Suites))]
    [Trait("Run", "long")]
    public void All_epochs_can_be_verified_from_the_genesis_file(string signatures)
    {
        var (genesis, keys) = KeyGenerator.Create("test", 4, new() { Signatures = signatures });
        var chain = EpochChain.Of(genesis);
        for (var epoch = 1; epoch <= 3; epoch++)
        {
            var next = new NextEpoch(EpochConfiguration.Create("test", chain.Latest.Terms with { Epoch = new Epoch(epoch), StateMachineVersion = epoch }), []);
            foreach (var key in keys)
                next = next.Approve(key.CreateSigner());
            var handover = End(chain, next, keys);
            var decoded = HandoverCodec.TryDecode(HandoverCodec.Encode(handover))!;

            Assert.Equal(handover.End.Statement, decoded.End.Statement);
            Assert.Null(chain.Follow(handover with { End = handover.End with { Signature = Signature.None } }));
            chain = chain.Follow(decoded)!;
            Assert.Equal((new Epoch(epoch), epoch), (chain.Latest.Epoch, chain.Latest.StateMachineVersion));
            Assert.Null(chain.Follow(handover));
        }

        Assert.Equal(2, chain.Since(new Epoch(1)).Count());
        Assert.Equal(new Epoch(1), chain.UpTo(new Epoch(1)).Latest.Epoch);
    }

    private static NextEpoch Replace(int leaving) => With(terms => terms with
    {
        NextReplica = 5,
        Validators = [.. terms.Validators.Where(validator => validator.Replica.Index != leaving), Others.Genesis.Validators[4]],
    });

    private static NextEpoch With(Func<EpochTerms, EpochTerms> change) =>
        new(EpochConfiguration.Create("test", change(Current.Terms with { Epoch = new Epoch(1) })), []);

    private static ReplicaSigner SignerOf(int replica) => (replica < 4 ? First.Keys[replica] : Others.Keys[replica]).CreateSigner();

    private static NextEpoch Approve(NextEpoch next, params int[] replicas) =>
        replicas.Aggregate(next, (approved, replica) => approved.Approve(SignerOf(replica)));

    private static Handover End(EpochChain chain, NextEpoch next, IReadOnlyList<ReplicaKeys> keys)
    {
        var change = next.ToChange(chain.Latest.Limits);
        var statement = new EndStatement(chain.Latest.Epoch, new Height(5), default, default, change.BodyDigest);
        var signed = SignedBytes.End(chain.Latest.ChainId, statement);
        var shares = keys.Take(3).Select(key => new SignatureShare(key.Replica, key.CreateSigner().SignShare(signed))).ToList();
        return new Handover(MessageVerifier.Create(chain.Latest, chain.End).Combine(statement, shares).Certificate!.Value, change);
    }

    private sealed class Padder : IClientSigner
    {
        public ClientId Client => EpochChange.Client;

        public ReadOnlyMemory<byte> PublicKey => new byte[BatchProof.KeySize];

        public Signature Sign(ReadOnlySpan<byte> statement) => new(new byte[BatchProof.SignatureSize]);
    }
}
