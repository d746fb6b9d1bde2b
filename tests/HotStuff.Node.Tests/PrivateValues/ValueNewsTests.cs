namespace HotStuff.PrivateValues.Tests;

/// <summary>What a subscriber is told of its member's values, step by step.</summary>
[Trait("Run", "long")]
public sealed class ValueNewsTests : IAsyncLifetime
{
    private readonly ValueWorld _world = new();
    private readonly HashSet<string> _stored = [];
    private readonly List<string> _told = [];
    private ValueMember _alpha = null!;
    private ValueMember _beta = null!;
    private ValueNews _news = null!;

    public async Task InitializeAsync()
    {
        (_alpha, _beta) = (await _world.StartAsync("alpha"), await _world.StartAsync("beta"));
        await _world.StartAsync("gamma");
        await SubscribeAsync(_beta);
    }

    public async Task DisposeAsync() => await _world.DisposeAsync();

    [Fact]
    public async Task A_value_is_news_once_it_is_on_the_disk_and_again_when_it_is_erased()
    {
        var value = await _alpha.StoreAsync("tea", "beta", length: 20_000);
        await AssertToldAsync(sweeps: true);

        await _world.SettleAsync();
        await AssertToldAsync(Added(value));
        await AssertToldAsync(sweeps: true);

        await _alpha.SendAsync(new ValueWorld.Discard(value.Id));
        await _world.SettleAsync();
        await AssertToldAsync(Erased(value));
    }

    [Fact]
    public async Task A_sender_is_told_of_its_own_value_only_after_a_command_has_used_it()
    {
        await SubscribeAsync(_alpha);
        var (soon, late) = (await _alpha.Client.ShareJsonAsync(1, ["beta"]), await _alpha.Client.ShareJsonAsync(2, ["beta"]));
        await AssertToldAsync();

        await _alpha.SendAsync(new ValueWorld.Store(soon));
        await AssertToldAsync(Added(soon));

        _world.Time.Shift += TimeSpan.FromHours(1);
        await AssertToldAsync();
        await _alpha.SendAsync(new ValueWorld.Store(late));
        await AssertToldAsync(Added(late), sweeps: true);
    }

    [Fact]
    public async Task A_revoked_value_is_erased_although_its_file_stays_for_a_reader_that_is_down_and_a_grant_brings_it_back()
    {
        var value = await DeliverAsync();
        await _world.StopAsync("gamma");

        await _beta.SendAsync(new ValueWorld.Pass(value.Id, "beta", "gamma"));
        await _world.SettleAsync();
        await AssertToldAsync(Erased(value), sweeps: true);
        Assert.Contains("beta", _world.PlacesOf("tea"));

        await _beta.SendAsync(new ValueWorld.Pass(value.Id, "gamma", "beta"));
        await AssertToldAsync(Added(value), sweeps: true);
    }

    [Fact]
    public async Task A_value_is_erased_at_its_time_even_by_a_host_that_the_chain_denies()
    {
        var value = await DeliverAsync(eraseAt: _world.Clock.GetUtcNow().AddHours(1));
        _world.Chain.ReplaceAuthority("beta");
        await SubscribeAsync(_beta);

        _world.Clock.Advance(TimeSpan.FromHours(2));

        await Assert.ThrowsAsync<HotStuffClientException>(() => _news.StepAsync(mayAdd: true, CancellationToken.None));
        Assert.Equal([Erased(value)], _told);
    }

    [Fact]
    public async Task A_lost_disk_repeats_no_value_and_hides_no_erasure()
    {
        var (kept, erased) = (await DeliverAsync(), await DeliverAsync());
        await _world.StopAsync("beta");
        Directory.Delete(_world.PathOf("beta"), recursive: true);
        await _alpha.SendAsync(new ValueWorld.Discard(erased.Id));

        await SubscribeAsync(await _world.StartAsync("beta"));
        await AssertToldAsync(Erased(erased));
        await _world.SettleAsync();

        await AssertToldAsync(sweeps: true);
        Assert.Equal([kept.ToKey()], _stored);
    }

    [Fact]
    public async Task A_crash_between_the_disk_and_the_subscriber_loses_neither_an_arrival_nor_an_erasure()
    {
        var erased = await DeliverAsync();
        var arrived = await _alpha.StoreAsync("rice", "beta");
        await _alpha.SendAsync(new ValueWorld.Discard(erased.Id));
        await _world.SettleAsync();

        await SubscribeAsync(await _world.StartAsync("beta"));

        await AssertToldAsync($"{Erased(erased)}\n{Added(arrived)}");
    }

    [Fact]
    public async Task A_restore_erases_the_values_that_the_chain_has_lost_and_revives_none_that_was_erased()
    {
        var erased = await DeliverAsync();
        var backup = _world.Backup();
        var lost = await DeliverAsync();
        await _alpha.SendAsync(new ValueWorld.Discard(erased.Id));
        await _world.SettleAsync();
        await AssertToldAsync(Erased(erased));

        _world.Restore(backup);
        await _world.SettleAsync();

        await AssertToldAsync(Erased(lost), sweeps: true);
    }

    [Fact]
    public async Task A_stored_value_is_replaced_if_its_id_has_other_bytes_now()
    {
        var value = await _alpha.StoreAsync("tea", "beta");
        var earlier = value with { Commitment = new string('0', 64) };
        await _world.SettleAsync();
        _stored.Add(earlier.ToKey());

        await SubscribeAsync(_beta);

        await AssertToldAsync($"{Erased(earlier)}\n{Added(value)}");
    }

    [Fact]
    public async Task A_value_that_is_erased_while_the_subscriber_opens_it_is_no_failure()
    {
        var value = await _alpha.StoreAsync("tea", "beta");
        await _world.SettleAsync();

        await SubscribeAsync(_beta, async arrived =>
        {
            await _alpha.SendAsync(new ValueWorld.Discard(arrived.Id));
            await _beta.OpenAsync(arrived);
        });

        await AssertToldAsync(Erased(value));
    }

    [Fact]
    public async Task A_key_that_no_value_has_made_is_an_error_because_its_erasure_would_never_be_told()
    {
        _stored.Add($"{Guid.NewGuid()}");

        await Assert.ThrowsAsync<FormatException>(() => SubscribeAsync(_beta));
    }

    private static string Added(PrivateValue value) => $"added {value.ToKey()}";

    private static string Erased(PrivateValue value) => $"erased {value.ToKey()}";

    private async Task<PrivateValue> DeliverAsync(DateTimeOffset? eraseAt = null)
    {
        var value = await _alpha.StoreAsync("tea", "beta", eraseAt: eraseAt);
        await _world.SettleAsync();
        await AssertToldAsync(Added(value));
        return value;
    }

    private async Task AssertToldAsync(string expected = "", bool sweeps = false)
    {
        _world.Time.Shift += TimeSpan.FromSeconds(sweeps ? 3 : 0);
        Assert.False(await _news.StepAsync(mayAdd: true, CancellationToken.None));
        Assert.Equal(expected, string.Join('\n', _told));
        _told.Clear();
    }

    private async Task SubscribeAsync(ValueMember member, Func<PrivateValue, Task>? add = null)
    {
        _news?.Dispose();
        _news = new ValueNews(member.Holder, add ?? AddAsync, EraseAsync);
        await _news.LoadAsync(_stored.ToAsyncEnumerable(), CancellationToken.None);

        Task AddAsync(PrivateValue value)
        {
            _stored.Add(value.ToKey());
            _told.Add(Added(value));
            return Task.CompletedTask;
        }

        Task EraseAsync(IReadOnlyList<string> keys)
        {
            _stored.ExceptWith(keys);
            _told.AddRange(keys.Select(key => $"erased {key}"));
            return Task.CompletedTask;
        }
    }
}
