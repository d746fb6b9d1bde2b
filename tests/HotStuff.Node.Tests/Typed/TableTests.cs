using System.Collections.Immutable;
using System.Text.Json;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class TableTests
{
    [Theory]
    [InlineData(RefusalKind.Failed, "The key has Int64 where Int32 was passed", "a", 1)]
    [InlineData(RefusalKind.Failed, "does not have that many parts", "a", 1L, 1L)]
    [InlineData(RefusalKind.NotUnderstood, "a key to look up is null", "a", null)]
    public async Task Parts_that_do_not_fit_the_key_are_rejected(RefusalKind kind, string message, params object?[] parts)
    {
        var client = new OneTable<(string, long), int>(rows => rows.Within(parts[0]!, parts[1]!, parts[2..]!)).Connect();

        var refusal = await Assert.ThrowsAsync<RefusedException>(() => client.SendAsync(new Do()));

        Assert.Equal(kind, refusal.Kind);
        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, RefusalKind.NotUnderstood)]
    [InlineData(true, RefusalKind.Failed)]
    public async Task A_null_within_a_part_is_a_caller_error_except_where_stored_blocks_have_a_failure(bool isAlone, RefusalKind kind)
    {
        (string?, int) part = (null, 1);
        var client = new OneTable<((string, int), int), int>(rows => isAlone ? rows.Within(part) : rows.Within(part, 1)).Connect();

        Assert.Equal(kind, await client.SendAsync(new Do()).RefusalAsync());
    }

    [Fact]
    public async Task Keys_that_differ_only_in_a_subtype_or_an_inherited_property_select_one_row_as_in_stored_blocks()
    {
        var client = new OneTable<Account, int>(rows =>
        {
            (rows[new Account(1) { Tenant = 1 }], rows[new Account(1) { Tenant = 2 }], rows[new Savings(1)]) = (1, 2, 3);
            return rows.Count;
        }).Connect();

        Assert.Equal("1", await client.SendAsync(new Do()));
    }

    [Fact]
    public async Task Each_kind_of_key_round_trips()
    {
        var key = new Key(Guid.NewGuid(), Problem.SoldOut, new DateOnly(2030, 2, 3), DateTimeOffset.UnixEpoch, true, ('x', 255));

        Assert.Equal("True", await new OneTable<Key, int>(rows => (rows[key] = 1) == 1 && rows.Keys.Single() == key).Connect().SendAsync(new Do()));
    }

    [Fact]
    public async Task A_loop_may_remove_its_rows()
    {
        var client = new OneTable<int, int>(rows =>
        {
            (rows[1], rows[2], rows[3]) = (1, 2, 3);
            return $"{rows.Keys.Count(rows.Remove)} {rows.Count}";
        }).Connect();

        Assert.Equal("3 0", await client.SendAsync(new Do()));
    }

    [Fact]
    public async Task Nulls_and_sorted_strings_round_trip()
    {
#pragma warning disable MA0024 // A row is read back with the default comparer.
        var row = new Notes(null, ImmutableSortedDictionary.Create<string, int>(Comparer<string>.Default).Add("a", 1).Add("B", 2), null);
#pragma warning restore MA0024
        var client = new OneTable<int, Notes>(rows =>
        {
            rows[1] = row;
            return JsonSerializer.Serialize(rows[1]);
        }).Connect();

        Assert.Equal("""{"Required":null,"Sorted":{"B":2,"a":1},"Defaulted":null}""", await client.SendAsync(new Do()));
    }

    [Theory]
    [InlineData(1, 64, true)]
    [InlineData(1, 65, false)]
    [InlineData(2, 64, true)]
    [InlineData(2, 65, false)]
    [InlineData(Latest.Format, 64, true)]
    [InlineData(Latest.Format, 65, false)]
    public void A_row_is_stored_only_if_it_is_shallow_enough_to_be_read(int format, int depth, bool isStored)
    {
        var nested = JsonElement.Parse(new string('[', depth - 1) + new string(']', depth - 1));
        var machine = new OneTable<int, ImmutableArray<JsonElement>>(rows => rows[1] = [nested]);

        var answer = machine.Run(Machines.Command(1, "Do", "{}"), format: format);

        Assert.Equal(isStored ? AnswerKind.Answer : AnswerKind.Failed, (AnswerKind)answer[0]);
    }

    [Theory]
    [InlineData("2030-01-01T10:00:00Z", true)]
    [InlineData("2030-01-01T10:00:00-02:00", true)]
    [InlineData("2030-01-01T10:00:00", false)]
    [InlineData("2030-01-01", false)]
    public void A_time_needs_its_offset(string time, bool isRead)
    {
        Assert.Equal(isRead, Record.Exception(() => JsonSerializer.Deserialize<DateTimeOffset>($"\"{time}\"", TypedJson.In(1))) is null);
        Assert.Equal(
            isRead, Record.Exception(() => JsonSerializer.Deserialize<Dictionary<DateTimeOffset, int>>($"{{\"{time}\":1}}", TypedJson.In(1))) is null);
    }

    private sealed record Key(Guid Id, Problem Problem, DateOnly Day, DateTimeOffset At, bool Is, (char, byte) Pair);

    private record Scoped(int Tenant = 0);

    private record Account(int Id) : Scoped;

    private sealed record Savings(int Id) : Account(Id);

    private sealed record Notes(string? Required, ImmutableSortedDictionary<string, int> Sorted, string? Defaulted = "none");
}
