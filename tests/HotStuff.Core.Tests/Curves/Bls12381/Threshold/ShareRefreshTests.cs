namespace HotStuff.Curves.Tests.Threshold;

public sealed class ShareRefreshTests
{
    [Fact]
    public void Refreshed_shares_differ_but_keep_the_secret()
    {
        using var group = ThresholdDealer.Deal(3, 4);
        using var polynomial = SecretPolynomial.Draw(2, 4);

        var refreshed = ShareRefresh.Refresh(group.Commitments, polynomial.Commit())!;

        Assert.Equal(group.Commitments.GroupKey, refreshed.GroupKey);
        for (var participant = 1; participant <= 4; participant++)
        {
            using var dealt = polynomial.Share(participant);
            using var share = ShareRefresh.Refresh(group.Shares[participant - 1], participant, dealt)!;
            Assert.True(refreshed.Verify(participant, share));
            Assert.False(group.Commitments.Verify(participant, share));
        }
    }

    [Fact]
    public void A_refresh_polynomial_must_have_one_coefficient_fewer_than_the_group()
    {
        using var group = ThresholdDealer.Deal(3, 4);
        using var polynomial = SecretPolynomial.Draw(3, 4);

        Assert.Throws<ArgumentException>(() => ShareRefresh.Refresh(group.Commitments, polynomial.Commit()));
    }
}
