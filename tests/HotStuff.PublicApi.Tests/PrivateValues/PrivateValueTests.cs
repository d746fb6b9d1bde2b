using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.TestKit;
using HotStuff.Typed;

namespace HotStuff.PrivateValues.Tests;

/// <summary>Private values as an application's unit tests see them.</summary>
public sealed class PrivateValueTests : IAsyncLifetime
{
    private static readonly Price Tea = new(1250, "EUR");

    private readonly TestClock _clock = new();
    private TestPrivateValues _values = null!;
    private TypedStateMachine _machine = null!;
    private InMemoryClient _chain = null!;
    private PrivateValueClient _alpha = null!;
    private PrivateValueClient _beta = null!;
    private PrivateValueClient _gamma = null!;

    public Task InitializeAsync() => StartAsync(new Offers());

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Only_the_sender_and_the_readers_open_a_value_and_the_rules_see_who_has_it()
    {
        var price = await _alpha.ShareJsonAsync(Tea, ["beta"]);
        await As("alpha").SendAsync(new Offer("tea", price));

        Assert.Equal((IdOf("alpha"), IdOf("beta")), (price.Sender, price.Readers.Single()));
        Assert.Equal([IdOf("beta")], (await As("gamma").ReadAsync(new GetStatus("tea"))).Undelivered.ToArray());
        await RefusedAsync(PrivateValueProblem.ValueForbidden, _gamma.OpenAsync(price));
        await RefusedAsync(PrivateValueProblem.ValueForbidden, _gamma.EraseAsync(price));
        Assert.Equal(Tea, await _beta.OpenJsonAsync<Price>(price));
        Assert.Equal(Tea, await _alpha.OpenJsonAsync<Price>(price));
        Assert.Equal([IdOf("alpha"), IdOf("beta")], (await As("gamma").ReadAsync(new GetStatus("tea"))).Holders.ToArray());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(8192)]
    [InlineData(8193)]
    [InlineData(700_000)]
    public async Task An_attachment_reaches_all_members_and_has_the_documented_commitment(int length)
    {
        var bytes = RandomNumberGenerator.GetBytes(length);
        var file = await _alpha.ShareAsync(new MemoryStream(bytes), PrivateValueClient.AllMembers);
        await As("alpha").SendAsync(new Offer("file", file));
        await _values.DeliverAsync();

        Assert.Equal(3, (await _alpha.GetStatusAsync(file)).Holders.Length);
        await using var opened = await _gamma.OpenAsync(file);
        using var copy = new MemoryStream();
        await opened.CopyToAsync(copy);
        Assert.Equal(bytes, copy.ToArray());
        byte[] hashed = [.. Encoding.ASCII.GetBytes($"hotstuff/private-value/1/{file.Sender}/{file.Id}/"), .. opened.Salt.Span, .. bytes];
        Assert.Equal(Convert.ToHexStringLower(SHA256.HashData(hashed)), file.Commitment);
    }

    [Fact]
    public async Task Equal_and_short_prices_cannot_be_told_from_others()
    {
        PrivateValue[] prices = await Task.WhenAll(new[] { Tea, Tea, new Price(5, "EUR") }.Select(one => _alpha.ShareJsonAsync(one, ["beta"])));

        Assert.Single(prices.DistinctBy(price => price.Length));
        await using var first = await _alpha.OpenAsync(prices[0]);
        await using var second = await _alpha.OpenAsync(prices[1]);
        Assert.NotEqual(first.Salt.ToArray(), second.Salt.ToArray());
    }

    [Fact]
    public async Task No_member_can_forge_a_value_or_put_that_of_another_into_a_command()
    {
        var (price, own) = (await _alpha.ShareJsonAsync(Tea, ["beta"]), await _beta.ShareJsonAsync(Tea, ["alpha"]));
        PrivateValue[] forged =
        [
            own with { Readers = [IdOf("gamma")] }, own with { Commitment = price.Commitment }, own with { Length = 1 },
            own with { EraseAt = DateTimeOffset.MaxValue }, own with { Id = price.Id }, price with { Sender = IdOf("beta") },
        ];

        await RefusedAsync(PrivateValueProblem.ValueForbidden, As("beta").SendAsync(new Offer("tea", price)));
        await RefusedAsync(PrivateValueProblem.ValueForbidden, As("beta").SendAsync(
            new OfferMany(ImmutableSortedDictionary<string, PrivateValue[]>.Empty.Add("tea", [own, price]))));
        foreach (var value in forged)
            await RefusedAsync(PrivateValueProblem.ValueErased, As("beta").SendAsync(new Offer("tea", value)));

        await RefusedAsync(PrivateValueProblem.ValueErased, _beta.OpenAsync(own with { Commitment = price.Commitment }));
        await RefusedAsync(PrivateValueProblem.ValueErased, _beta.OpenAsync(own with { Sender = "../alpha" }));
    }

    [Fact]
    public async Task A_value_is_erased_at_its_time_or_after_a_day_without_a_successful_command()
    {
        var eraseAt = _clock.GetUtcNow().AddDays(3);
        var (kept, timed, refused) = (await ShareAsync("a"), await ShareAsync("b", eraseAt), await ShareAsync("c"));
        await As("alpha").SendAsync(new Offer("kept", kept));
        await As("alpha").SendAsync(new Offer("timed", timed));
        await Assert.ThrowsAsync<RefusedException>(() => As("alpha").SendAsync(new Offer("", refused)));

        Assert.Equal(new[] { false, false, false }, await ErasedAfterAsync(TimeSpan.FromHours(23)));
        Assert.Equal(new[] { false, false, true }, await ErasedAfterAsync(TimeSpan.FromHours(1)));
        Assert.Equal(new[] { false, true, true }, await ErasedAfterAsync(TimeSpan.FromDays(2)));
        await RefusedAsync(PrivateValueProblem.ValueErased, As("alpha").SendAsync(new Offer("late", refused)));
        await RefusedAsync(PrivateValueProblem.ValueInvalid, ShareAsync("d", eraseAt));

        async Task<bool[]> ErasedAfterAsync(TimeSpan time)
        {
            _clock.Advance(time);
            return await Task.WhenAll(new[] { kept, timed, refused }.Select(async value => (await _beta.GetStatusAsync(value)).IsErased));
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_fault_simulation_shares_delivers_and_erases_values()
    {
        var report = FaultSimulation.RunWithReport(
            () => new Offers(), () => new Traders(), new() { Chain = Crypto.ChainOptions.Default, Authorities = ["alpha", "beta"], Seeds = 2 });

        Assert.True(Traders.Rounds > 0, $"{report}");
    }

    [Theory]
    [InlineData(5)]
    [InlineData(Latest.Format)]
    public async Task A_retry_gets_the_stored_response_although_its_value_is_erased_and_shares_nothing_again(int format)
    {
        await StartAsync(new Offers(), new ProtocolLimits { TypedFormat = format });
        var first = await OfferAsync();
        await As("beta").SendAsync(new Withdraw("tea"));
        await _values.DeliverAsync();

        Assert.Equal(first, await OfferAsync());
        Assert.True(await _alpha.GetStatusAsync(first) is { IsErased: true, Holders: [] });
        await RefusedAsync(PrivateValueProblem.ValueErased, As("alpha").SendAsync(new Offer("coffee", first)));

        async Task<PrivateValue> OfferAsync()
        {
            var price = await ShareAsync("a", null, "order-1");
            await As("alpha").SendAsync(new Offer("tea", price), request: "order-1");
            return price;
        }
    }

    [Fact]
    public async Task A_retry_gets_its_value_although_a_reader_is_no_member_any_more()
    {
        var first = await ShareAsync("a", null, "order-1");
        _chain = new InMemoryClient(_machine, clock: _clock);
        _alpha = await _values.StartAsync(_chain.As("alpha"));

        Assert.Equal(first, await ShareAsync("a", null, "order-1"));
        await RefusedAsync(PrivateValueProblem.ValueInvalid, ShareAsync("a", null, "order-2"));
    }

    [Fact]
    public async Task The_rules_and_the_sender_of_a_value_in_no_row_erase_for_all_and_a_reader_only_for_itself()
    {
        var first = await _alpha.ShareJsonAsync(Tea, ["beta", "gamma"], _clock.GetUtcNow().AddDays(1));
        var second = await _alpha.ShareJsonAsync(Tea, ["beta"]);
        await As("alpha").SendAsync(new OfferMany(ImmutableSortedDictionary<string, PrivateValue[]>.Empty.Add("tea", [first])));
        await As("alpha").SendAsync(new Offer("second", second));
        await _values.DeliverAsync();

        await _beta.EraseAsync(first);
        await RefusedAsync(PrivateValueProblem.ValueErased, _beta.OpenAsync(first));
        Assert.Equal(Tea, await _gamma.OpenJsonAsync<Price>(first));
        await _alpha.EraseAsync(first);
        await RefusedAsync(PrivateValueProblem.ValueErased, _gamma.OpenAsync(first));
        Assert.Equal([IdOf("gamma")], (await _alpha.GetStatusAsync(first)).Holders.ToArray());
        await As("gamma").SendAsync(new Withdraw("second"));
        await RefusedAsync(PrivateValueProblem.ValueErased, _alpha.OpenAsync(second));
        await _values.DeliverAsync();

        foreach (var value in new[] { first, second })
            Assert.True(await _alpha.GetStatusAsync(value) is { IsErased: true, Holders: [] });
        await _alpha.EraseAsync(first);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(10_000)]
    public async Task A_retry_returns_the_first_value_and_another_value_cannot_have_its_identifier(int length)
    {
        var text = new string('a', length);
        var first = await ShareAsync(text, _clock.GetUtcNow().AddDays(1), "order-1");

        Assert.Equal(first, await ShareAsync(text, _clock.GetUtcNow().AddDays(2), "order-1"));
        Assert.Equal(RefusalKind.RequestReused, (await Assert.ThrowsAsync<RefusedException>(() => ShareAsync(text, null, "order-1"))).Kind);
        Assert.Equal(RefusalKind.RequestReused, (await Assert.ThrowsAsync<RefusedException>(() => ShareAsync($"{text[1..]}b", first.EraseAt, "order-1"))).Kind);
        var toOthers = _alpha.ShareAsync(new MemoryStream(Encoding.UTF8.GetBytes(text)), ["gamma"], first.EraseAt, "order-1");
        Assert.Equal(RefusalKind.RequestReused, (await Assert.ThrowsAsync<RefusedException>(() => toOthers)).Kind);
        Assert.Equal(IdOf("beta"), (await _beta.ShareJsonAsync(Tea, ["alpha"], request: "order-1")).Sender);
    }

    [Fact]
    public async Task Each_sender_has_its_own_share_of_each_reader_which_an_erasure_frees_at_once()
    {
        await StartAsync(new SmallShares());
        var large = await ShareAsync(new string('a', 900));

        await RefusedAsync(PrivateValueProblem.ReaderShareFull, ShareAsync(new string('b', 101)));
        await Task.WhenAll(ShareAsync(new string('b', 99)), ShareAsync(""));
        await RefusedAsync(PrivateValueProblem.ReaderShareFull, ShareAsync(""));
        await _alpha.ShareJsonAsync(Tea, ["gamma"]);
        await _gamma.ShareJsonAsync(Tea, ["beta"]);
        await _alpha.EraseAsync(large);
        await ShareAsync(new string('c', 900));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_full_storage_quota_stops_new_values_but_no_erasure()
    {
        await StartAsync(new Offers(), new ProtocolLimits { StorageQuota = 64 * 1024 });
        var shared = new List<PrivateValue>();
        var refusal = await Assert.ThrowsAsync<RefusedException>(async () =>
        {
            while (shared.Count < 1000)
            {
                shared.Add(await _alpha.ShareJsonAsync(Tea, PrivateValueClient.AllMembers));
                await _values.DeliverAsync();
            }
        });

        Assert.Equal(RefusedException.StorageQuotaExceeded, refusal.Code);
        foreach (var value in shared)
            await _alpha.EraseAsync(value);
        await _values.DeliverAsync();
        await Task.WhenAll(shared.Select(_ => _alpha.ShareJsonAsync(Tea, ["beta"])).Take(shared.Count / 2));
    }

    [Fact]
    public async Task Invalid_readers_sizes_and_contents_are_refused_without_quoting_the_value()
    {
        await RefusedAsync(PrivateValueProblem.ValueInvalid, _alpha.ShareJsonAsync(Tea, ["nobody"]));
        await RefusedAsync(PrivateValueProblem.ValueInvalid, _alpha.ShareJsonAsync(Tea, [null!]));
        await RefusedAsync(PrivateValueProblem.ValueInvalid, _alpha.ShareJsonAsync(Tea, Enumerable.Repeat("beta", 1000)));
        await RefusedAsync(PrivateValueProblem.ValueTooLarge, _alpha.ShareAsync(new MemoryStream(new byte[PrivateValue.MaxLength + 1]), ["beta"]));

        var refusal = await RefusedAsync(PrivateValueProblem.ValueInvalid, _alpha.OpenJsonAsync<Price>(await ShareAsync("""{"cents":secret}""")));
        Assert.DoesNotContain("cents", $"{refusal}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_keeps_its_values_when_its_authority_is_replaced()
    {
        var price = await _alpha.ShareJsonAsync(Tea, ["beta"]);
        foreach (var member in new[] { "alpha", "beta" })
        {
            _chain.ReplaceAuthority(member);
            await _values.StartAsync(_chain.As(member));
        }

        await As("alpha").SendAsync(new Offer("tea", price));
        Assert.Equal(Tea, await _beta.OpenJsonAsync<Price>(price));
    }

    [Fact]
    public async Task A_scope_and_the_rules_can_deny_a_client_the_values_of_its_member()
    {
        foreach (var client in new[] { _chain.As("beta", scope: "offers"), _chain.As("beta", name: "intern") })
            Assert.Equal(ClientFailure.Denied, (await Assert.ThrowsAsync<HotStuffClientException>(() => _values.StartAsync(client))).Reason);
    }

    [Fact]
    public async Task The_field_is_required_and_starts_with_its_version_from_format_5()
    {
        Assert.Contains("add a read-only field of type PrivateValueTable", Assert.Throws<InvalidOperationException>(() => new NoField()).Message, StringComparison.Ordinal);
        Assert.Equal(
            ["2 private values: 1000000 values and 4294967296 bytes for each sender and reader"], Contract.Of(new FromVersion2()));
        var chain = new InMemoryClient(new FromVersion2()) { Version = 1, TypedFormat = 4 };

        Assert.Contains("no field of type PrivateValueTable", await ProblemAsync(), StringComparison.Ordinal);
        chain.Version = 2;
        Assert.Contains("need typed format 5", await ProblemAsync(), StringComparison.Ordinal);
        chain.TypedFormat = Latest.Format;
        await (await new TestPrivateValues().StartAsync(chain.As("alpha"))).ShareJsonAsync(Tea, []);

        async Task<string> ProblemAsync() =>
            (await Assert.ThrowsAsync<RefusedException>(() => new TestPrivateValues().StartAsync(chain.As("alpha")))).Message;
    }

    [Fact]
    public async Task A_copy_gets_only_the_rows_of_the_service()
    {
        await As("alpha").SendAsync(new Offer("tea", await _alpha.ShareJsonAsync(Tea, ["beta"])));

        var changes = await As("beta").ChangesAsync().Take(5).ToListAsync();
        Assert.Equal(["offers"], changes.SelectMany(change => change.Rows!).Select(row => row.Table));
    }

    private static string IdOf(string member) => TestAuthorities.OwnerOf(member);

    internal static async Task<RefusedException> RefusedAsync(PrivateValueProblem problem, Task call)
    {
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => call);
        Assert.True(refusal.Is(problem), refusal.Message);
        return refusal;
    }

    private TypedClient As(string member) => new(_chain.As(member));

    private Task<PrivateValue> ShareAsync(string text, DateTimeOffset? eraseAt = null, string? request = null) =>
        _alpha.ShareAsync(new MemoryStream(Encoding.UTF8.GetBytes(text)), ["beta"], eraseAt, request);

    private async Task StartAsync(TypedStateMachine machine, ProtocolLimits? limits = null)
    {
        (_machine, _chain, _values) = (machine, new InMemoryClient(machine, limits, _clock), new TestPrivateValues());
        _alpha = await _values.StartAsync(_chain.As("alpha"));
        _beta = await _values.StartAsync(_chain.As("beta"));
        _gamma = await _values.StartAsync(_chain.As("gamma"));
    }

    public sealed record Price(long Cents, string Currency);

    public sealed record Offer(string Item, PrivateValue Price) : ICommand;

    public sealed record OfferMany(ImmutableSortedDictionary<string, PrivateValue[]> Prices) : ICommand<int>;

    public sealed record Publish(JsonElement? Document) : ICommand;

    public sealed record Note(string Text, byte[]? Bytes = null) : ICommand;

    public sealed record Withdraw(string Item) : ICommand;

    public sealed record GetStatus(string Item) : IQuery<PrivateValueStatus>;

    internal sealed class Offers : TypedStateMachine
    {
        private readonly Table<string, PrivateValue> _offers = new("offers");
        private readonly PrivateValueTable _prices = new();

        public static int Apply(OfferMany offer) => offer.Prices.Count;

        public void Apply(Offer offer)
        {
            Refuse(offer.Item.Length == 0, RefusalKind.Refused);
            _offers[offer.Item] = offer.Price;
        }

        public static void Apply(Publish publish) => _ = publish;

        public static void Apply(Note note) => _ = note;

        public void Apply(Withdraw withdraw) => _prices.Erase(_offers[withdraw.Item]);

        public PrivateValueStatus Query(GetStatus get) => _prices.StatusOf(_offers[get.Item]);

        protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) => null;

        protected override string? WhyDenied(ClientGrant grant, object request) =>
            request is UsePrivateValues && grant.Name == "intern" ? "interns see no prices" : null;
    }

    private sealed class Traders : IWorkload
    {
        private static int _rounds;

        public static int Rounds => _rounds;

        public async Task RequestAsync(TypedClient client, Random random)
        {
            var (seller, buyer, item) = (client.As("alpha"), client.As("beta"), $"item-{random.Next()}");
            var price = await seller.SimulateShareAsync(random, ["beta"]);
            await seller.SendAsync(new Offer(item, price));
            await buyer.SimulateDeliveryAsync(price);
            Assert.Equal(2, (await buyer.ReadAsync(new GetStatus(item))).Holders.Length);
            await buyer.SendAsync(new Withdraw(item));
            await buyer.SimulateDeliveryAsync(price);
            Assert.Equal(price.Sender, Assert.Single((await buyer.ReadAsync(new GetStatus(item))).Holders));
            Interlocked.Increment(ref _rounds);
        }

        public Task CheckAsync(TypedClient client) => client.GetOwnersAsync();
    }

    private sealed class SmallShares : TypedStateMachine
    {
        public PrivateValueTable Values { get; } = new(_ => new ReaderShare(Values: 3, Bytes: 1000));
    }

    private sealed class FromVersion2 : TypedStateMachine
    {
        [Since(2)]
        public PrivateValueTable Values { get; } = new();

        public override int LatestVersion => 2;
    }

    private sealed class NoField : TypedStateMachine
    {
        public static int Apply(OfferMany offer) => offer.Prices.Count;
    }
}
