using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.TestKit;
using HotStuff.Typed;

namespace HotStuff.PrivateValues.Tests;

/// <summary>A private value lives while a row holds it, and the rules decide who has it.</summary>
[Trait("Run", "long")]
public sealed class RowLifetimeTests : IAsyncLifetime
{
    private static readonly string[] Members = ["alpha", "beta", "gamma"];

    private readonly TestClock _clock = new();
    private readonly Dictionary<string, PrivateValueClient> _hosts = new(StringComparer.Ordinal);
    private TestPrivateValues _values = null!;
    private InMemoryClient _chain = null!;

    public Task InitializeAsync() => StartAsync();

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Nobody_gets_a_value_until_a_command_with_it_has_succeeded()
    {
        var value = await ShareAsync();
        await Assert.ThrowsAsync<RefusedException>(() => SendAsync(new Put("a", [value], IsRefused: true)));
        // The next command must not release what the refused one contained.
        await SendAsync(new Put("b", []));
        Assert.Equal("alpha", await ReadersOfAsync(value));
        Assert.Contains("no command", await RefusedAsync(PrivateValueProblem.ValueForbidden, _hosts["beta"].OpenAsync(value)), StringComparison.Ordinal);

        await SendAsync(new Put("a", [value]));
        Assert.Equal("alpha beta", await ReadersOfAsync(value));
    }

    [Fact]
    public async Task A_value_lives_until_its_last_row_is_removed_or_loses_it()
    {
        var (first, second) = (await ShareAsync(), await ShareAsync());
        await SendAsync(new Put("a", [first, second, first]));
        await SendAsync(new Move("a", new string('b', 900), IsCopy: false));
        await SendAsync(new Move(new string('b', 900), "c", IsCopy: true));
        await SendAsync(new Remove(new string('b', 900)));
        _clock.Advance(TimeSpan.FromDays(400));
        Assert.Equal(("alpha beta", "alpha beta"), (await ReadersOfAsync(first), await ReadersOfAsync(second)));

        await SendAsync(new Put("c", [second]));
        Assert.Equal(("", "alpha beta"), (await ReadersOfAsync(first), await ReadersOfAsync(second)));
        await SendAsync(new Remove("c"));
        Assert.Equal("", await ReadersOfAsync(second));
        Assert.True(await _hosts["alpha"].GetStatusAsync(second) is { IsErased: true, Holders: [] });
    }

    [Fact]
    public async Task A_command_that_stores_its_value_in_no_row_fails_unless_the_value_expires()
    {
        var (lasting, expiring) = (await ShareAsync(), await ShareAsync(_clock.GetUtcNow().AddDays(3)));

        Assert.Contains("store it in a table", await RefusedAsync(PrivateValueProblem.ValueInvalid, SendAsync(new Show(lasting))), StringComparison.Ordinal);
        await SendAsync(new Show(expiring));
        _clock.Advance(TimeSpan.FromDays(2));
        Assert.Equal(("", "alpha beta"), (await ReadersOfAsync(lasting), await ReadersOfAsync(expiring)));
        _clock.Advance(TimeSpan.FromDays(1));
        Assert.Equal("", await ReadersOfAsync(expiring));
        Assert.Empty((await _hosts["beta"].GetStatusAsync(expiring)).Holders);
    }

    [Fact]
    public async Task A_text_releases_a_value_only_if_the_rules_store_it_for_its_sender()
    {
        var value = await ShareAsync();
        var json = JsonSerializer.Serialize(value);

        await SendAsync(new Parse(json, Stores: false));
        await SendAsync(new Parse(json, Stores: true), "beta");
        Assert.Equal("alpha", await ReadersOfAsync(value));
        await SendAsync(new Parse(json, Stores: true));
        Assert.Equal("alpha beta", await ReadersOfAsync(value));
    }

    [Fact]
    public async Task The_sender_cannot_erase_what_a_row_holds_and_a_reader_erases_by_the_id_alone()
    {
        var value = await ShareAsync(_clock.GetUtcNow().AddDays(3).AddMilliseconds(345));
        await SendAsync(new Put("a", [value]));

        Assert.Contains("removes the row", await RefusedAsync(PrivateValueProblem.ValueForbidden, _hosts["alpha"].EraseAsync(value)), StringComparison.Ordinal);
        Assert.Equal("alpha beta", await ReadersOfAsync(value));
        await _hosts["beta"].EraseAsync(value with { EraseAt = null });
        Assert.Equal("alpha", await ReadersOfAsync(value));
    }

    [Fact]
    public async Task The_only_holder_keeps_a_value_that_was_passed_on_until_it_has_arrived()
    {
        var value = await _hosts["alpha"].ShareJsonAsync(1250, []);
        await SendAsync(new Put("a", [value]));
        var late = _chain.As("delta");

        await SendAsync(new Pass("a", From: "alpha", To: "delta"));
        Assert.Equal("", await ReadersOfAsync(value));
        Assert.Equal([value.Sender], (await _hosts["alpha"].GetStatusAsync(value)).Holders.ToArray());
        _hosts["delta"] = await _values.StartAsync(late);
        Assert.Equal("delta", await ReadersOfAsync(value));
        Assert.Equal([TestAuthorities.OwnerOf("delta")], (await _hosts["alpha"].GetStatusAsync(value)).Holders.ToArray());

        await SendAsync(new Pass("a", From: "delta", To: "gamma"), "beta");
        Assert.Equal("gamma", await ReadersOfAsync(value));
        await SendAsync(new Pass("a", From: "gamma", To: null));
        Assert.True((await _hosts["alpha"].GetStatusAsync(value)).IsErased);
    }

    [Fact]
    public async Task A_grant_needs_a_member_with_room_in_the_senders_share()
    {
        var values = await Task.WhenAll(Enumerable.Range(0, Archive.Share).Select(_ => _hosts["alpha"].ShareJsonAsync(1250, ["gamma"])));
        await SendAsync(new Put("a", [await ShareAsync()]));

        await RefusedAsync(PrivateValueProblem.ValueInvalid, SendAsync(new Pass("a", From: null, To: "nobody")));
        await RefusedAsync(PrivateValueProblem.ValueInvalid, SendAsync(new Pass("a", From: "nobody", To: null)));
        await RefusedAsync(PrivateValueProblem.ReaderShareFull, SendAsync(new Pass("a", From: null, To: "gamma")));
        await _hosts["alpha"].EraseAsync(values[0]);
        await SendAsync(new Pass("a", From: null, To: "gamma"));
    }

    [Fact]
    public async Task All_grants_of_a_command_count_and_a_sender_cannot_block_those_of_others()
    {
        var values = await Task.WhenAll(Enumerable.Range(0, Archive.Share + 1).Select(_ => _hosts["alpha"].ShareJsonAsync(1250, [])));
        await SendAsync(new Put("all", [.. values]));
        await SendAsync(new Put("one", [values[0]]));
        await RefusedAsync(PrivateValueProblem.ReaderShareFull, SendAsync(new Pass("all", From: null, To: "gamma")));

        await Task.WhenAll(Enumerable.Range(0, Archive.Share).Select(_ => _hosts["alpha"].ShareJsonAsync(1250, ["gamma"])));
        await SendAsync(new Pass("one", From: null, To: "gamma"), "beta");
        await RefusedAsync(PrivateValueProblem.ReaderShareFull, SendAsync(new Pass("all", From: null, To: "gamma"), "beta"));
    }

    [Fact]
    public async Task A_seller_that_erases_its_copy_still_hands_it_to_the_buyer()
    {
        var (value, late) = (await ShareAsync(), _chain.As("delta"));
        await SendAsync(new Put("a", [value]));
        await SendAsync(new Pass("a", From: "alpha", To: null));
        await _values.DeliverAsync();
        await SendAsync(new Pass("a", From: "beta", To: "delta"));

        await _hosts["beta"].EraseAsync(value);
        _hosts["delta"] = await _values.StartAsync(late);

        Assert.Equal("delta", await ReadersOfAsync(value));
    }

    [Fact]
    public async Task A_revoked_member_is_no_holder_of_what_it_never_had_and_a_revoked_sender_cannot_use_its_value_again()
    {
        _chain.As("delta");
        var value = await _hosts["alpha"].ShareJsonAsync(1250, ["beta", "delta"], request: "order");
        await SendAsync(new Put("a", [value]));
        await SendAsync(new Pass("a", From: "delta", To: null));
        await SendAsync(new Pass("a", From: "alpha", To: null));
        await _values.DeliverAsync();

        Assert.Equal([TestAuthorities.OwnerOf("beta")], (await _hosts["alpha"].GetStatusAsync(value)).Holders.ToArray());
        var other = await _hosts["alpha"].ShareJsonAsync(9999, ["beta", "delta"], request: "order");
        await RefusedAsync(PrivateValueProblem.ValueErased, SendAsync(new Put("b", [other])));
    }

    [Fact]
    public async Task A_row_with_its_own_converter_holds_its_value()
    {
        var value = await ShareAsync();
        await SendAsync(new Put("a", [value]));

        await SendAsync(new Wrap("a"));

        Assert.Equal("alpha beta", await ReadersOfAsync(value));
    }

    [Fact]
    public async Task Timers_and_migrations_erase_with_the_rows_that_they_remove()
    {
        var (timed, moved, dropped) = (await ShareAsync(), await ShareAsync(), await ShareAsync());
        foreach (var (key, value) in new[] { ("timed", timed), ("moved", moved), ("dropped", dropped) })
            await SendAsync(new Put(key, [value]));

        await SendAsync(new RemoveTomorrow("timed"));
        _clock.Advance(TimeSpan.FromDays(1));
        Assert.Equal("", await ReadersOfAsync(timed));
        _chain.Version = 2;

        Assert.Equal(("alpha beta", ""), (await ReadersOfAsync(moved), await ReadersOfAsync(dropped)));
    }

    [Fact]
    public async Task A_value_from_before_the_move_keeps_its_lifetime_and_can_be_passed_on()
    {
        await StartAsync(new ProtocolLimits { TypedFormat = 5 });
        var (old, unused, expiring) = (await ShareAsync(), await ShareAsync(), await ShareAsync(_clock.GetUtcNow().AddDays(3)));
        await SendAsync(new Put("a", [old, expiring]));
        Assert.Contains("typed format 6", await RefusedAsync(PrivateValueProblem.ValueInvalid, SendAsync(new Pass("a", null, "gamma"))), StringComparison.Ordinal);

        _chain.TypedFormat = Latest.Format;
        await SendAsync(new Pass("a", From: "beta", To: "gamma"));
        await SendAsync(new Remove("a"));
        _clock.Advance(TimeSpan.FromDays(2));
        Assert.Equal(("alpha gamma", "", "alpha gamma"), (await ReadersOfAsync(old), await ReadersOfAsync(unused), await ReadersOfAsync(expiring)));
        _clock.Advance(TimeSpan.FromDays(2));
        await _hosts["alpha"].EraseAsync(old);

        Assert.Equal(("", ""), (await ReadersOfAsync(old), await ReadersOfAsync(expiring)));
    }

    [Fact]
    public async Task A_member_whose_quota_is_full_can_still_remove_a_row_with_values()
    {
        await StartAsync(new ProtocolLimits { StorageQuota = 64 * 1024 });
        var value = await _hosts["alpha"].ShareJsonAsync(1250, PrivateValueClient.AllMembers);
        await SendAsync(new Put("a", [value]));
        await _values.DeliverAsync();
        var full = await Assert.ThrowsAsync<RefusedException>(async () =>
        {
            for (var i = 0; i < 1000; i++)
                await SendAsync(new Put($"{i}", []), "beta");
        });

        await SendAsync(new Pass("a", From: "gamma", To: null), "beta");
        await SendAsync(new Remove("a"), "beta");

        Assert.Equal((RefusedException.StorageQuotaExceeded, ""), (full.Code, await ReadersOfAsync(value)));
    }

    private static async Task<string> RefusedAsync(PrivateValueProblem problem, Task call)
    {
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => call);
        Assert.True(refusal.Is(problem), refusal.Message);
        return refusal.Message;
    }

    private async Task StartAsync(ProtocolLimits? limits = null)
    {
        (_chain, _values) = (new InMemoryClient(new Archive(), limits, _clock) { Version = 1 }, new TestPrivateValues());
        foreach (var member in Members)
            _hosts[member] = await _values.StartAsync(_chain.As(member));
    }

    private Task<PrivateValue> ShareAsync(DateTimeOffset? eraseAt = null) => _hosts["alpha"].ShareJsonAsync(1250, ["beta"], eraseAt);

    private Task SendAsync(ICommand command, string member = "alpha") => new TypedClient(_chain.As(member)).SendAsync(command);

    /// <summary>The members that can open the value after the hosts' background work.</summary>
    private async Task<string> ReadersOfAsync(PrivateValue value)
    {
        await _values.DeliverAsync();
        var readers = new List<string>();
        foreach (var (member, host) in _hosts)
        {
            if (await Record.ExceptionAsync(() => host.OpenJsonAsync<int>(value)) is not { } failure)
                readers.Add(member);
            else
                Assert.False(Assert.IsType<RefusedException>(failure).Is(PrivateValueProblem.ValueUnavailable), failure.Message);
        }

        return string.Join(' ', readers);
    }

    public sealed record Put(string Key, ImmutableArray<PrivateValue> Values, bool IsRefused = false) : ICommand;

    public sealed record Move(string From, string To, bool IsCopy) : ICommand;

    [ClientsMaySend]
    public sealed record Remove(string Key) : ICommand;

    public sealed record RemoveTomorrow(string Key) : ICommand;

    public sealed record Show(PrivateValue Value) : ICommand;

    public sealed record Parse(string Json, bool Stores) : ICommand;

    public sealed record Pass(string Key, string? From, string? To) : ICommand;

    public sealed record Wrap(string Key) : ICommand;

    [JsonConverter(typeof(BoxConverter))]
    public sealed record Box(PrivateValue Value);

    public sealed class BoxConverter : JsonConverter<Box>
    {
        public override Box Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(JsonSerializer.Deserialize<PrivateValue>(ref reader, options)!);

        public override void Write(Utf8JsonWriter writer, Box value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value?.Value, options);
    }

    private sealed class Archive : TypedStateMachine
    {
        public const int Share = 5;

        private readonly Table<string, ImmutableArray<PrivateValue>> _rows = new("rows");
        private readonly Table<string, PrivateValue> _single = new("single");
        private readonly Table<string, Box> _boxes = new("boxes");
        private readonly PrivateValueTable _values = new(_ => new ReaderShare(Share, Bytes: 1 << 20));

        public override int LatestVersion => 2;

        public static void Apply(Show show) => _ = show;

        public void Apply(Put put)
        {
            _rows[put.Key] = put.Values;
            Refuse(put.IsRefused, RefusalKind.Refused);
        }

        public void Apply(Move move)
        {
            var values = _rows[move.From];
            if (!move.IsCopy)
                _rows.Remove(move.From);
            _rows[move.To] = values;
        }

        public void Apply(Remove remove) => _rows.Remove(remove.Key);

        public void Apply(RemoveTomorrow remove) => Schedule(Now.AddDays(1), new Remove(remove.Key));

        public void Apply(Wrap wrap)
        {
            _boxes[wrap.Key] = new Box(_rows[wrap.Key][0]);
            _rows.Remove(wrap.Key);
        }

        public void Apply(Parse parse)
        {
            if (parse.Stores)
                _single["parsed"] = JsonSerializer.Deserialize<PrivateValue>(parse.Json)!;
        }

        public void Apply(Pass pass)
        {
            foreach (var value in _rows[pass.Key])
            {
                if (pass.From is not null)
                    _values.Revoke(value, pass.From);
                if (pass.To is not null)
                    _values.Grant(value, pass.To);
            }
        }

        protected override IReadOnlyList<TableMigration> MigrationsTo(int version) =>
        [
            _rows.ForEachRow((key, values) =>
            {
                _rows.Remove(key);
                if (key == "moved")
                    _single[key] = values[0];
            }),
        ];
    }
}
