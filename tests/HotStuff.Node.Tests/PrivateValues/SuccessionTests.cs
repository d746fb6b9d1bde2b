using HotStuff.Typed;

namespace HotStuff.PrivateValues.Tests;

/// <summary>A member with several hosts, as during the replacement of its replica r0 with r4.</summary>
public sealed class SuccessionTests : IAsyncLifetime
{
    private readonly ValueWorld _world = new();
    private readonly string _own = Marker.New();
    private readonly string _secret = Marker.New();
    private ValueMember _old = null!;
    private ValueMember _beta = null!;
    private PrivateValue _kept = null!;

    public async Task InitializeAsync()
    {
        List(0, hasLeft: false);
        Directory.CreateDirectory(_world.PathOf("alpha@0-backup"));
        (_old, _beta) = (await _world.StartAsync("alpha@0", hasBackup: true), await _world.StartAsync("beta"));
        _kept = await _old.ShareAsync(_own, "alpha");
    }

    public async Task DisposeAsync() => await _world.DisposeAsync();

    [Fact]
    public async Task A_replacement_takes_all_values_over_and_the_old_host_keeps_none()
    {
        var erased = await _beta.ShareAsync(_secret, "alpha", 100_000);
        var next = await _world.StartAsync("alpha@4");
        await _world.SettleAsync(secondsPerRound: 10);
        Assert.Contains("alpha@4", _world.PlacesOf(_secret));
        await AssertUnavailableAsync(next.ShareAsync("early", "beta"), "in no epoch yet");
        await _beta.Client.EraseAsync(erased);
        await _world.SettleAsync(secondsPerRound: 10);
        Assert.Empty(_world.PlacesOf(_secret));

        var last = await _old.ShareAsync(_secret, "alpha");
        Replace();
        await _old.WorkAsync();
        await AssertUnavailableAsync(_old.ShareAsync("late", "beta"), "has left the chain");
        Assert.Contains("alpha@0", _world.PlacesOf(_secret));
        Assert.Equal([0, 4], await ReplicasAsync());
        await _world.SettleAsync(secondsPerRound: 10);

        Assert.Equal([4], await ReplicasAsync());
        Assert.All([_own, _secret], text => Assert.Equal(["alpha@4"], _world.PlacesOf(text)));
        Assert.Equal((_own, _secret), (await next.OpenAsync(_kept), await next.OpenAsync(last)));
        Assert.Equal("new", await _beta.OpenAsync(await next.ShareAsync("new", "beta")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_host_that_is_gone_is_released_only_if_its_successor_lacks_nothing(bool hasCopied)
    {
        if (!hasCopied)
            await _world.StopAsync("alpha@0");
        var next = await _world.StartAsync("alpha@4");
        await _world.SettleAsync();
        await _world.StopAsync("alpha@0");

        Replace();
        await _world.SettleAsync(secondsPerRound: 40);

        Assert.Equal(hasCopied ? [4] : [0, 4], await ReplicasAsync());
        Assert.Equal(!hasCopied, next.Problems.Contains("keep that host running", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_host_whose_replica_has_left_stays_active_without_a_successor()
    {
        List(0, hasLeft: true);
        await _world.SettleAsync(secondsPerRound: 40);

        Assert.Equal(_own, await _old.OpenAsync(_kept));
    }

    [Fact]
    public async Task Two_hosts_have_and_erase_the_same_values_until_one_is_switched_off()
    {
        List(4, hasLeft: false);
        var second = await _world.StartAsync("alpha@4");
        var value = await second.ShareAsync(_secret, "alpha");
        Assert.Equal(_secret, await _old.OpenAsync(value));
        await _world.SettleAsync();
        await _old.Client.EraseAsync(value);
        await _world.SettleAsync(secondsPerRound: 10);
        Assert.Empty(_world.PlacesOf(_secret));
        Assert.Empty(_old.Problems + second.Problems);

        await second.ShareAsync(_secret, "alpha");
        await _world.StartAsync("alpha@4", isSwitchedOff: true);
        await _world.SettleAsync(secondsPerRound: 10);

        Assert.Equal(["alpha@0", "alpha@0-backup"], _world.PlacesOf(_secret).Order(StringComparer.Ordinal));
        Assert.Equal([0], await ReplicasAsync());
    }

    [Fact]
    public async Task A_member_has_a_bounded_number_of_contacts()
    {
        for (var replica = 1; replica <= 2 * ContactList.Max; replica++)
            await _old.Holder.Chain.SendAsync(new PublishPrivateContact(_old.Contact with { Replica = replica }), default);

        Assert.Equal(ContactList.Max, (await ReplicasAsync()).Count);
    }

    private static async Task AssertUnavailableAsync(Task call, string why)
    {
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => call);
        Assert.True(refusal.Is(PrivateValueProblem.ValueUnavailable) && refusal.Message.Contains(why, StringComparison.Ordinal), refusal.Message);
    }

    private void List(int replica, bool hasLeft) => _world.Nodes[replica] = new NodePlace("a.example", TestAuthorities.OwnerOf("alpha"), hasLeft);

    private void Replace()
    {
        List(0, hasLeft: true);
        List(4, hasLeft: false);
    }

    private async Task<List<int>> ReplicasAsync() =>
        [.. (await _beta.Holder.ReadOverviewAsync(default)).Members.Single(one => one.Id == _old.Id).Contacts.Select(one => one.Replica!.Value).Order()];
}
