using HotStuff.Typed;

namespace HotStuff.PrivateValues.Tests;

/// <summary>What the hosts keep, delete and take back when the chain goes back in time.</summary>
[Trait("Run", "long")]
public sealed class RestoreTests : IAsyncLifetime
{
    private readonly ValueWorld _world = new();
    private readonly string _secret = Marker.New();
    private ValueMember _alpha = null!;
    private ValueMember _beta = null!;
    private ValueMember _gamma = null!;

    public async Task InitializeAsync() =>
        (_alpha, _beta, _gamma) = (await _world.StartAsync("alpha"), await _world.StartAsync("beta"), await _world.StartAsync("gamma"));

    public async Task DisposeAsync() => await _world.DisposeAsync();

    [Theory]
    [InlineData(5, 100)]
    [InlineData(Latest.Format, 100)]
    [InlineData(Latest.Format, 10_000)]
    public async Task A_value_that_a_restore_has_lost_is_set_aside_and_returns_with_its_row(int format, int length)
    {
        await using var world = new ValueWorld(format);
        var (alpha, beta) = (await world.StartAsync("alpha"), await world.StartAsync("beta"));
        var tooOld = world.Backup();
        var value = await alpha.StoreAsync(_secret, "beta", length);
        await world.SettleAsync();
        var latest = world.Backup();

        world.Restore(tooOld);
        await world.SettleAsync(secondsPerRound: 9 * 24 * 3600);
        Assert.Equal([value.Id], SetAsideAt(beta));
        Assert.True((await Assert.ThrowsAsync<RefusedException>(() => beta.OpenAsync(value))).Is(PrivateValueProblem.ValueErased));
        world.Restore(latest);
        await world.SettleAsync(secondsPerRound: 9 * 24 * 3600);

        Assert.Equal((_secret, _secret), (await alpha.OpenAsync(value), await beta.OpenAsync(value)));
        Assert.Empty(SetAsideAt(beta));
    }

    [Fact]
    public async Task A_value_that_only_the_backup_has_is_set_aside_although_the_chain_names_nothing_of_its_sender()
    {
        var backup = _world.Backup();
        Directory.CreateDirectory(_world.PathOf("beta-backup"));
        await _world.StartAsync("beta", hasBackup: true);
        var value = await _alpha.StoreAsync(_secret, "beta");
        await _world.SettleAsync();
        _world.Restore(backup);
        Directory.Delete(_world.PathOf("beta"), recursive: true);

        var beta = await _world.StartAsync("beta", hasBackup: true);
        await beta.WorkAsync();

        Assert.Equal([value.Id], SetAsideAt(beta));
    }

    [Fact]
    public async Task A_copy_that_is_set_aside_goes_if_its_host_finds_that_the_rules_have_erased_the_value()
    {
        var value = await _alpha.StoreAsync(_secret, "beta");
        var backup = _world.Backup();
        await _alpha.SendAsync(new ValueWorld.Pass(value.Id, "beta", "gamma"));
        await _world.SettleAsync();
        _world.Restore(backup);
        await _gamma.WorkAsync();
        Assert.Equal([value.Id], SetAsideAt(_gamma));

        await _alpha.SendAsync(new ValueWorld.Discard(value.Id));
        await (await _world.StartAsync("gamma")).WorkAsync();

        Assert.DoesNotContain("gamma", _world.PlacesOf(_secret));
    }

    [Fact]
    public async Task A_value_stays_aside_for_30_days_across_restarts_and_never_past_its_time_of_erasure()
    {
        var (backup, expiring) = (_world.Backup(), Marker.New());
        _world.Time.Shift = _world.Clock.GetUtcNow() - TimeProvider.System.GetUtcNow();
        await _alpha.StoreAsync(_secret, "beta");
        await _alpha.StoreAsync(expiring, "beta", eraseAt: _world.Clock.GetUtcNow().AddDays(10));
        await _world.SettleAsync();
        _world.Restore(backup);

        Assert.Equal((2, 2), await CopiesAfterAsync(days: 0));
        Assert.Equal((2, 0), await CopiesAfterAsync(days: 11));
        await _world.StartAsync("beta");
        Assert.Equal((2, 0), await CopiesAfterAsync(days: 18));
        Assert.Equal((0, 0), await CopiesAfterAsync(days: 2));

        async Task<(int, int)> CopiesAfterAsync(int days)
        {
            _world.Time.Shift += TimeSpan.FromDays(days);
            await _world.SettleAsync();
            return (_world.PlacesOf(_secret).Length, _world.PlacesOf(expiring).Length);
        }
    }

    [Fact]
    public async Task A_member_can_erase_what_it_has_set_aside_and_the_sender_cannot()
    {
        var backup = _world.Backup();
        var value = await _alpha.StoreAsync(_secret, "beta");
        await _world.SettleAsync();
        _world.Restore(backup);

        var again = new NewValue(value.Id, Convert.FromHexString(value.Commitment), value.Length);
        await _alpha.Holder.Chain.SendAsync(new RegisterPrivateValues(["beta"], [again]), default);
        await _alpha.Client.EraseAsync(value);
        await _world.SettleAsync();
        Assert.Equal(["beta"], _world.PlacesOf(_secret));

        await _beta.Client.EraseAsync(value);
        Assert.Empty(_world.PlacesOf(_secret));
    }

    [Fact]
    public async Task A_restored_chain_accepts_new_values_and_no_id_of_a_lost_one()
    {
        var lost = await _alpha.StoreAsync(_secret, "beta");
        var limits = new Consensus.ProtocolLimits { HistoryId = Consensus.Digest.Of("restored"u8) };
        await using var restored = new Client.InMemoryClient(new ValueWorld.Rules(), limits);
        var alpha = new Typed.TypedClient(restored.As("alpha"));

        var again = new NewValue(lost.Id, Convert.FromHexString(lost.Commitment), lost.Length);
        var registration = await alpha.SendAsync(new RegisterPrivateValues([], [again]));
        var host = await new TestKit.TestPrivateValues().StartAsync(restored.As("alpha"));

        Assert.Equal(PrivateValueProblem.ValueUnavailable, Assert.Single(registration.Rejections).Problem);
        Assert.Equal(7, await host.OpenJsonAsync<int>(await host.ShareJsonAsync(7, [])));
    }

    [Fact]
    public async Task A_retry_gets_a_new_value_once_the_first_has_expired_unused_and_then_keeps_that_one()
    {
        var first = await ShareAsync();
        _world.Clock.Advance(TimeSpan.FromHours(25));
        await _world.SettleAsync();

        var second = await ShareAsync();
        await _alpha.SendAsync(new ValueWorld.Keep(second));
        _world.Clock.Advance(TimeSpan.FromDays(3));
        await _world.SettleAsync();

        Assert.NotEqual(first.Id, second.Id);
        Assert.Null((await _alpha.Holder.Chain.ReadAsync(first.Sender, [first.Id], default)).Rows.GetValueOrDefault(first.Id));
        Assert.Equal(second.Id, (await ShareAsync()).Id);

        Task<PrivateValue> ShareAsync() => _alpha.Client.ShareJsonAsync(7, ["beta"], _world.Clock.GetUtcNow().AddYears(1), "order-1");
    }

    [Fact]
    public async Task A_seller_gets_its_document_back_from_the_buyer_when_a_restore_undoes_the_sale()
    {
        var value = await _alpha.StoreAsync(_secret, "alpha");
        var backup = _world.Backup();
        await _alpha.SendAsync(new ValueWorld.Pass(value.Id, "alpha", "gamma"));
        await _world.SettleAsync();
        Assert.Equal(["gamma"], _world.PlacesOf(_secret));

        _world.Restore(backup);
        await _world.SettleAsync();

        Assert.Equal(["alpha", "gamma"], _world.PlacesOf(_secret));
        Assert.Equal([value.Id], SetAsideAt(_gamma));
    }

    [Fact]
    public async Task Members_do_not_take_back_what_the_rules_had_erased_and_erase_it_at_nobody_else()
    {
        var value = await _alpha.StoreAsync(_secret, "beta,gamma");
        await _world.SettleAsync();
        var backup = _world.Backup();
        await _alpha.SendAsync(new ValueWorld.Discard(value.Id));
        await Task.WhenAll(_alpha.WorkAsync(), _beta.WorkAsync());

        _world.Restore(backup);
        await _world.SettleAsync();

        Assert.Equal(["gamma"], _world.PlacesOf(_secret));
        Assert.Equal([_gamma.Id], (await _alpha.Client.GetStatusAsync(value)).Holders.ToArray());
    }

    [Fact]
    public async Task A_value_that_was_sold_back_survives_a_restore_to_before_its_time()
    {
        var backup = _world.Backup();
        var value = await _alpha.StoreAsync(_secret, "alpha");
        foreach (var (from, to) in new[] { ("alpha", "beta"), ("beta", "alpha") })
        {
            await _alpha.SendAsync(new ValueWorld.Pass(value.Id, from, to));
            await _world.SettleAsync();
            Assert.Equal([to], _world.PlacesOf(_secret));
        }

        _world.Restore(backup);
        await _world.SettleAsync();

        Assert.Equal([value.Id], SetAsideAt(_alpha));
    }

    private static Guid[] SetAsideAt(ValueMember member) => [.. member.Holder.Holdings.SelectMany(holding => holding.SetAside.Until.Keys)];
}
