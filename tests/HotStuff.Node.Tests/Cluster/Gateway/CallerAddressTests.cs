using System.Net;
using HotStuff.Cluster.Gateway;

namespace HotStuff.Cluster.Tests;

public sealed class CallerAddressTests
{
    [Theory]
    [InlineData("2001:db8::1", "2001:db8::2:3", true)]
    [InlineData("::ffff:10.0.0.1", "10.0.0.1", true)]
    [InlineData("2001:db8::1", "2001:db8:0:1::1", false)]
    [InlineData("fd00::1", "fd00::2", false)]
    [InlineData("::ffff:10.0.0.1", "::ffff:10.0.0.2", false)]
    public void Only_the_addresses_of_one_subscriber_are_one_caller(string one, string other, bool areOne) =>
        Assert.Equal(areOne, (CallerAddress)IPAddress.Parse(one) == (CallerAddress)IPAddress.Parse(other));

    [Fact]
    public void A_hundred_addresses_of_one_network_get_one_share()
    {
        var budget = new DenialBudget(new ManualTime());

        var served = Enumerable.Range(1, 100).Where(host => budget.TrySpend(IPAddress.Parse($"2001:db8::{host}"), 100_000));

        Assert.Equal([1], served.ToList());
    }
}
