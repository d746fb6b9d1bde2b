using HotStuff.Consensus;

namespace HotStuff.Crypto.Tests;

public class BlsThresholdSchemeTests
{
    private static readonly SchemeGroup Group = SchemeGroup.Of("bls");

    [Theory]
    [InlineData(0, 1, 2)]
    [InlineData(3, 1, 0)]
    [InlineData(1, 2, 3)]
    public void Any_quorum_makes_the_same_certificate(int first, int second, int third) =>
        Assert.Equal(Group.Certificate(0, 2, 3), Group.Certificate(first, second, third));

    [Theory]
    [InlineData("bls")]
    [InlineData("bls-multi")]
    public void A_bad_share_is_found_when_it_is_combined_and_its_signer_is_verified_from_then_on(string signatures)
    {
        var group = SchemeGroup.Of(signatures);
        var scheme = group.Genesis.CreateScheme();
        var bad = group.Share(2) with { Signature = group.Share(1).Signature };
        Assert.True(scheme.VerifyShare(group.Statement, bad));

        var refused = Assert.IsType<CombineResult.BadShares>(scheme.Combine(group.Statement, [group.Share(0), group.Share(1), bad]));

        Assert.Equal([new ReplicaId(2)], refused.Signers);
        Assert.False(scheme.VerifyShare(group.Statement, bad));
        Assert.True(scheme.VerifyShare(group.Statement, group.Share(2)));
        Assert.True(scheme.VerifyCombined(group.Statement, group.Certificate(scheme, group.Shares([0, 1, 2]))));
    }

    [Fact]
    public void Bytes_that_are_not_a_point_are_blamed_like_any_bad_share()
    {
        var garbage = new SignatureShare(new ReplicaId(3), new Signature(new byte[BlsSignature.UncompressedSize]));

        var refused = Assert.IsType<CombineResult.BadShares>(Group.Genesis.CreateScheme().Combine(Group.Statement, [Group.Share(0), Group.Share(1), garbage]));

        Assert.Equal([new ReplicaId(3)], refused.Signers);
    }

    [Fact]
    public void Threshold_shares_are_not_combined_inline() => Assert.False(new MessageVerifier(Group.Genesis).CombinesAtOnce);

    [Fact]
    public void Commitments_that_do_not_fit_are_refused()
    {
        var genesis = Group.Genesis;
        Assert.Equal(3, genesis.Commitments.Length);
        Refused("inconsistent with the share key of validator 0", KeyGenerator.Create("other", 4, new() { Signatures = "bls" }).Genesis.Commitments);
        Refused("2; 3 are needed for the threshold of 4 validators", genesis.Commitments.Take(2));
        Refused("invalid: position 1 is not a point of G2", genesis.Commitments.SetItem(1, new string('0', 192)));
        Refused("invalid: position 2 is not a point of G2", genesis.Commitments.SetItem(2, "x"));

        void Refused(string why, IEnumerable<string> commitments)
        {
            var problem = Assert.Throws<ConfigurationProblemException>(() =>
                Genesis.Create("bls", "chained", "round-robin", "bls", genesis.Limits, genesis.Validators, commitments));
            Assert.Equal($"genesis: commitments are {why}", problem.Message);
        }
    }

    [Theory]
    [InlineData("bls")]
    [InlineData("bls-multi")]
    public void A_share_secret_must_be_below_the_group_order(string signatures) =>
        Assert.Null(SignatureSuites.Get(signatures).ImportShare(Enumerable.Repeat((byte)0xff, BlsSecretKey.Size).ToArray()));
}
