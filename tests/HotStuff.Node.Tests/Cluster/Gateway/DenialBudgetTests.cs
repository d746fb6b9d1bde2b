using System.Net;
using HotStuff.Cluster.Gateway;

namespace HotStuff.Cluster.Tests;

public sealed class DenialBudgetTests
{
    private const int Share = DenialBudget.MaxBytesPerAddress - DenialBudget.BatchOverhead;

    private readonly ManualTime _time = new();

    [Fact]
    public void Each_address_has_a_share_of_a_total_that_is_renewed_every_period()
    {
        var budget = new DenialBudget(_time);

        Assert.Equal(64, Enumerable.Range(0, 100).Count(_ => budget.TrySpend(new IPAddress(0), 0)));
        Assert.Equal(7, Enumerable.Range(1, 100).Count(address => budget.TrySpend(new IPAddress(address), Share)));
        _time.Advance(DenialBudget.Period);
        Assert.True(budget.TrySpend(new IPAddress(0), Share));
    }

    [Fact]
    public void A_refund_returns_no_more_than_was_spent()
    {
        var budget = new DenialBudget(_time);
        budget.TrySpend(IPAddress.Loopback, 1);

        budget.Refund(IPAddress.Loopback, Share);

        Assert.True(budget.TrySpend(IPAddress.Loopback, Share));
        Assert.False(budget.TrySpend(IPAddress.Loopback, 0));
    }
}
