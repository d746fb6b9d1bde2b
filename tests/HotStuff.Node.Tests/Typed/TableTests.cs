using System.Collections.Immutable;
using System.Text.Json;
using CsCheck;

namespace HotStuff.Typed.Tests;

public sealed class TableTests
{
    [Fact]
    public void A_table_behaves_as_a_sorted_dictionary()
    {
        var key = Gen.Select(Gen.String[Gen.Char["\0aé"], 0, 2], Gen.Int[0, 3].Select(i => ((long[])[long.MinValue, -1, 0, 256])[i]));
        var order = Comparer<(string Text, long Number)>.Create(
            (a, b) => string.CompareOrdinal(a.Text, b.Text) is not 0 and var text ? text : a.Number.CompareTo(b.Number));
        Gen.Select(key, Gen.Int[0, 2]).Array[0, 30].Select(key, key).Sample((steps, first, limit) =>
        {
            var model = new SortedDictionary<(string, long), int>(order);
            var client = new OneTable<(string, long), int>(rows =>
            {
                foreach (var (at, value) in steps)
                {
                    if (value == 0)
                        Assert.Equal(model.Remove(at), rows.Remove(at));
                    else
                        model[at] = rows[at] = value;
                }

                Assert.Equal(model.ToArray(), rows.ToArray());
                Assert.Equal(model.Count, rows.Count);
                Assert.Equal(model.Where(row => row.Key.Item1 == first.Item1), rows.Within(first.Item1));
                var from = model.Where(row => order.Compare(row.Key, first) >= 0).ToArray();
                Assert.Equal(from, rows.From(first));
                Assert.Equal(from.Where(row => order.Compare(row.Key, limit) < 0), rows.Between(first, limit));
                return "";
            }).Connect();

            Assert.Equal("", client.SendAsync(new Do()).GetAwaiter().GetResult());
        });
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
        var row = new Notes(null, ImmutableSortedDictionary.Create<string, int>(Comparer<string>.Default).Add("a", 1).Add("B", 2), null);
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

    private sealed record Notes(string? Required, ImmutableSortedDictionary<string, int> Sorted, string? Defaulted = "none");
}
