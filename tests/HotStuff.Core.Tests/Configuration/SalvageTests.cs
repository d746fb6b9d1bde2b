using System.Text;
using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.Configuration.Tests;

/// <summary>How members draft, check and approve a salvage, without any running replica.</summary>
[Trait("Run", "long")]
public sealed class SalvageTests
{
    private static readonly Restored Chain = Restored.Create(ChainOptions.Default.Signatures);

    public static TheoryData<string> Suites => [.. SignatureSuites.Names];

    [Theory]
    [MemberData(nameof(Suites))]
    public void The_approvals_of_any_quorum_are_the_same_handover_after_passing_through_files(string suite)
    {
        var chain = Restored.Create(suite);
        var draft = chain.Draft();

        var (first, second) = (chain.Approve(draft, 0, 1, 2), chain.Approve(draft, 3, 2, 1));

        Assert.Null(first.Missing);
        Assert.Equal(first.ToHandover().End.Statement, second.ToHandover().End.Statement);
        Assert.True(draft.Next.Describes(chain.Kept.Follow(second.ToHandover())!.Latest));
        Assert.Equal((chain.Last.Id, chain.Last.Height.Next, chain.Last.Time), (first.Closing.Parent, first.Closing.Height, first.Closing.Time));
    }

    [Fact]
    public void A_member_that_approves_twice_counts_once_and_separate_copies_can_be_merged()
    {
        var draft = Chain.Draft();
        var two = Chain.Approve(draft, 0, 1, 1);

        Assert.Equal("2 of 3 required approvals with keys of epoch 0; missing: r2, r3", two.Missing);
        Assert.Equal(2, two.Next.End!.Shares.Length);
        Assert.Null(Chain.Read(two.Next.Merge(Chain.Approve(draft, 3).Next)).Missing);
    }

    [Theory]
    [MemberData(nameof(Suites))]
    public void A_signature_of_the_end_counts_only_for_its_signer_and_its_draft(string suite)
    {
        var chain = Restored.Create(suite);
        var approved = chain.Approve(chain.Draft(), 0, 1, 2);
        var shares = approved.Next.End!.Shares;
        SignatureShare[] forgeries =
        [
            shares[0],
            new(new(2), shares[0].Signature),
            new(new(2), Signature.None),
            new(new(7), shares[2].Signature),
            chain.Approve(chain.Draft(nonces: [9]), 2).Next.End!.Shares[0],
        ];

        Assert.All(forgeries, forged => Assert.Equal(
            "2 of 3 required signatures of the end of epoch 0",
            chain.Read(WithEnd(approved, end => end with { Shares = shares.SetItem(2, forged) })).Missing));
    }

    [Fact]
    public void A_salvage_is_only_for_the_restores_that_it_names()
    {
        var draft = Chain.Draft();

        Assert.Null(draft.WhyNotFor(Chain.Id(nonce: 2)));
        Assert.StartsWith("it does not name your restore", draft.WhyNotFor(Chain.Id(nonce: 4)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_salvage_is_not_for_a_restore_of_an_earlier_or_later_block_or_of_a_rival_at_the_same_height()
    {
        var middle = Chain.Next(view: 2);

        Assert.All([Chain, middle.Next(view: 3), Chain.Next(view: 5)], other => Assert.Contains(
            "has ended at another one", middle.Draft().WhyNotFor(other.Id(nonce: 1)), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(0, 1)]
    public void A_drafter_that_misstates_the_height_or_time_of_the_block_gets_no_approval_and_loses_earlier_ones(int blocks, int milliseconds)
    {
        var approved = Chain.Approve(Chain.Draft(), 0, 1, 2);

        var changed = Chain.Read(WithEnd(
            approved, end => end with { Height = new(end.Height.Number + blocks), Time = end.Time!.Value.AddMilliseconds(milliseconds) }));

        Assert.Contains("has ended at another one", changed.WhyNotFor(Chain.Id(nonce: 1)), StringComparison.Ordinal);
        Assert.Equal("0 of 3 required signatures of the end of epoch 0", changed.Missing);
    }

    [Fact]
    public void A_block_without_a_valid_certificate_cannot_be_salvaged() => AssertRejected(
        "no valid certificate of epoch 0", () => (Chain with { Certificate = Chain.Certificate with { Signature = Signature.None } }).Draft());

    [Fact]
    public void A_drafter_can_choose_neither_the_number_nor_the_history_of_a_salvage()
    {
        var (draft, other) = (Chain.Draft().Next.Configuration.Terms, Chain.Draft(nonces: [9]).Next.Configuration.Terms);

        AssertRejected("is not one that", () => Verify(draft with { Salvage = draft.Salvage! with { Number = other.Salvage!.Number } }));
        AssertRejected("another history", () => Verify(draft with { Limits = other.Limits }));
        AssertRejected("another history", () => Verify(draft with { Limits = draft.Limits with { HistoryId = default } }));

        static VerifiedSalvage Verify(EpochTerms terms) => VerifiedSalvage.Of(Chain.Kept, Chain.Last, new(EpochConfiguration.Create("draft", terms), []));
    }

    [Fact]
    public void A_corrected_draft_for_the_same_restores_begins_another_history() => Assert.NotEqual(
        Chain.Draft().Next.Configuration.Limits.HistoryId,
        Chain.Draft(validators: Chain.Kept.Latest.Validators.RemoveAt(3)).Next.Configuration.Limits.HistoryId);

    [Fact]
    public void A_salvage_that_rotates_keys_is_ended_by_the_old_keys_and_needs_the_new_ones_too()
    {
        var rotated = new ValidatorChanges { Rotated = "0,1" }.Make(Chain.Kept.Latest).Keys!;
        var draft = Chain.Draft(validators: rotated.Validators);

        var withNew = (Chain with { Keys = [.. rotated.Keys, Chain.Keys[2]] }).Approve(draft, 0, 1, 2);

        Assert.Equal([new ReplicaId(2)], withNew.Next.End!.Shares.Select(share => share.Signer));
        Assert.Contains("with keys of epoch 1", Chain.Approve(draft, 0, 1, 2).Missing, StringComparison.Ordinal);
        Assert.Null(Chain.Approve(withNew, 0, 1).Missing);
    }

    [Theory]
    [MemberData(nameof(Suites))]
    public void A_second_restore_needs_only_the_original_genesis_file(string suite)
    {
        var chain = Restored.Create(suite);
        var again = chain.Begin(chain.Draft()).Next(view: 1);

        var twice = again.Begin(again.Draft());

        Assert.Equal(3, twice.Kept.All.Select(epoch => epoch.Limits.HistoryId).Distinct().Count());
        Assert.NotNull(chain.Draft().WhyNotFor(again.Id(nonce: 1)));
    }

    [Fact]
    public void After_a_rotation_only_the_new_keys_can_salvage_the_chain_even_at_the_first_block_of_their_epoch()
    {
        var rotated = new ValidatorChanges { Rotated = "0" }.Make(Chain.Kept.Latest).Keys!;
        var old = Chain.Begin(Chain.Draft(validators: rotated.Validators));
        var renewed = old with { Keys = [rotated.Keys[0], .. Chain.Keys.Skip(1)] };

        Assert.NotNull(old.Approve(old.Draft(), 0, 1, 2).Missing);
        Assert.NotNull(renewed.Kept.Follow(renewed.Approve(renewed.Draft(), 0, 1, 2).ToHandover()));
    }

    [Fact]
    public void A_file_is_rejected_if_its_epochs_are_missing_or_forged_or_if_the_genesis_file_has_another_history()
    {
        var again = Chain.Begin(Chain.Draft());
        var (draft, rival) = (again.Draft(), Chain.Begin(Chain.Draft(nonces: [9])));
        var handover = draft.Next.End!.Handovers[0];
        var forged = handover with { End = new EndCertificate(handover.End.Statement, rival.Kept.End!.Signature) };
        var elsewhere = Chain with { Genesis = Chain.Genesis.Trusting(rival.Kept.Since(Epoch.Genesis)) };

        AssertRejected("is not a draft of this version", () => Chain.Read(new(draft.Next.Configuration, [])));
        AssertRejected("epoch 1 comes next", () => Chain.Read(WithEnd(draft, end => end with { Handovers = [] })));
        AssertRejected("is not signed by a quorum", () => Chain.Read(WithEnd(draft, end => end with { Handovers = [forged] })));
        AssertRejected("two conflicting histories", () => elsewhere.Read(draft.Next));
        AssertRejected("lists another epoch 1", () => elsewhere.Read(Chain.Draft().Next));
        Assert.Null(elsewhere.Read(Chain.Draft(nonces: [9]).Next).WhyNotFor(Chain.Id(nonce: 9)));
    }

    [Theory]
    [InlineData("height", "-1")]
    [InlineData("height", "\"1\"")]
    [InlineData("time", "-1")]
    [InlineData("time", "253402300800000")]
    [InlineData("signatures", "[{\"replica\":-1,\"signature\":\"00\"}]")]
    [InlineData("signatures", "[{\"replica\":0,\"signature\":\"zz\"}]")]
    [InlineData("signatures", "[{\"replica\":0,\"signature\":\"00\",\"more\":1}]")]
    [InlineData("handovers", "[\"00\"]")]
    [InlineData("more", "1")]
    public void A_malformed_end_is_rejected_with_the_name_of_its_key(string key, string value) =>
        AssertRejected(key, () => ReadWith(key, value));

    [Fact]
    public void A_signature_of_the_end_that_is_too_long_is_rejected() => AssertRejected(
        "bytes long", () => ReadWith("signatures", $"[{{\"replica\":0,\"signature\":\"{new string('0', 2 * (Signature.MaxSize + 1))}\"}}]"));

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(long.MinValue)]
    [InlineData(long.MaxValue)]
    public void An_id_reads_back_from_its_text(long nonce) => Assert.Equal(Chain.Id(nonce), RestoreId.TryParse($"{Chain.Id(nonce)}"));

    [Fact]
    public void An_id_with_revocations_reads_back_and_cannot_lose_them_by_truncation()
    {
        var id = Chain.Id(nonce: 1) with { Revocations = 12 };

        Assert.Equal(id, RestoreId.TryParse($"{id}"));
        Assert.All(Enumerable.Range(0, $"{id}".Length), length => Assert.Null(RestoreId.TryParse($"{id}"[..length])));
    }

    [Fact]
    public void A_malformed_or_truncated_id_is_rejected()
    {
        var id = $"{Chain.Id(nonce: 1)}";
        string[] malformed = [$"-{id}", $"+{id}", $" {id}", $"{id}0", $"{id}-1", $"{id[..^1]}g", $"{id[..^1]} ", id.Remove(5, 1), $"{long.MaxValue}{id}"];

        Assert.All(malformed.Concat(Enumerable.Range(0, id.Length).Select(length => id[..length])), text => Assert.Null(RestoreId.TryParse(text)));
    }

    private static NextEpoch WithEnd(VerifiedSalvage salvage, Func<UnverifiedEnd, UnverifiedEnd> change) =>
        new(salvage.Next.Configuration, salvage.Next.Approvals) { End = change(salvage.Next.End!) };

    private static NextEpoch ReadWith(string key, string value)
    {
        var json = JsonNode.Parse(EpochFile.Encode(Chain.Draft().Next, indented: true))!;
        json["end"]![key] = JsonNode.Parse(value);
        return EpochFile.Decode("file", Encoding.UTF8.GetBytes(json.ToJsonString()));
    }

    private static void AssertRejected(string reason, Func<object> action) =>
        Assert.Contains(reason, Assert.Throws<ConfigurationProblemException>(action).Message, StringComparison.Ordinal);

    /// <summary>A chain of four, as its members have restored it.</summary>
    private sealed record Restored(Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys, EpochChain Kept, Block Last, QuorumCertificate Certificate)
    {
        public static Restored Create(string suite)
        {
            var (genesis, keys) = KeyGenerator.Create("test", 4, ChainOptions.Default with { Signatures = suite });
            return new Restored(genesis, keys, EpochChain.Of(genesis), Block.Genesis(genesis.ChainId), Block.GenesisCertificate(genesis.ChainId))
                .Next(view: 1);
        }

        public Restored Next(int view)
        {
            var block = Block.Create(
                Genesis.ChainId, Last.Epoch, new(view), Last.Height.Next, DateTimeOffset.UnixEpoch.AddDays(Last.Height.Next.Number), default, Certificate, [], [], true);
            var vote = new VoteStatement(block.Epoch, block.View, block.Id, Phase.Generic);
            var shares = Keys.Select(key => new SignatureShare(key.Replica, key.CreateSigner().SignShare(Kept.Latest.Committee.Scope.Vote(vote))));
            return this with { Last = block, Certificate = Kept.History.Latest.Combine(vote, [.. shares]).Certificate!.Value };
        }

        public RestoreId Id(long nonce) => RestoreId.Of(Kept, Last, nonce);

        public VerifiedSalvage Draft(long[]? nonces = null, IEnumerable<Validator>? validators = null) =>
            VerifiedSalvage.Of(Kept, Last, NextEpoch.Draft(Kept.Latest, validators, salvage: Salvage.Of(Certificate, new(nonces ?? [1, 2, 3]))));

        public VerifiedSalvage Read(NextEpoch file) =>
            VerifiedSalvage.Of("file", Genesis, EpochFile.Decode("file", EpochFile.Encode(file, indented: true)));

        public VerifiedSalvage Approve(VerifiedSalvage salvage, params int[] members) =>
            members.Aggregate(salvage, (passed, member) => Read(passed.Approve(Keys[member].CreateSigner()).Next));

        public Restored Begin(VerifiedSalvage draft)
        {
            var handover = Approve(draft, 0, 1, 2, 3).ToHandover();
            return this with { Kept = Kept.Follow(handover)!, Last = Block.Opening(Genesis.ChainId, draft.Closing), Certificate = handover.End.Opening };
        }
    }
}
