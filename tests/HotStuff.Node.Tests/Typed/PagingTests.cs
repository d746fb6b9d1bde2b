using static HotStuff.Typed.Tests.Register;

namespace HotStuff.Typed.Tests;

public sealed class PagingTests : IDisposable
{
    private readonly Register _register = new(Mail, City);

    public void Dispose() => _register.Dispose();

    [Fact]
    public async Task A_query_continues_after_its_cursor_even_if_that_row_is_gone()
    {
        await FillAsync();
        var first = await _register.ListAsync("b", 2, cursor: "");

        await _register.RunAsync(people => people.Remove(13));
        var second = await _register.ListAsync("b", 3, first.Next);

        Assert.Equal([14, 13], first.Items.ToList());
        Assert.Equal([12, 11, 10], second.Items.ToList());
        Assert.Null(second.Next);
    }

    [Fact]
    public async Task A_cursor_from_elsewhere_is_a_caller_error()
    {
        await FillAsync();
        var own = (await _register.ListAsync("b", 1, cursor: null)).Next!;
        List<string> cursors = ["?", "A", "AAAA", "é", own + "=", " " + own, new string('A', 50_000)];
        cursors.Add((await _register.ListAsync("a", 1, cursor: null)).Next!);
        cursors.Add((await _register.ListAsync("c", 1, cursor: null)).Next!);
        await _register.RunAsync(people =>
        {
            cursors.Add(people.By(City).Within("b").ToPage(1, cursor: null).Next!);
            cursors.Add(people.By(Mail).Descending().ToPage(1, cursor: null).Next!);
            cursors.Add(people.ByKey().Descending().ToPage(1, cursor: null).Next!);
        });

        foreach (var cursor in cursors)
        {
            var refusal = await Assert.ThrowsAsync<RefusedException>(() => _register.ListAsync("b", 5, cursor));
            Assert.Equal(RefusalKind.NotUnderstood, refusal.Kind);
            Assert.EndsWith("start again without a cursor", refusal.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1_001)]
    [InlineData(int.MaxValue)]
    public async Task A_page_size_out_of_bounds_is_a_caller_error(int size)
    {
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => _register.ListAsync("b", size, cursor: null));

        Assert.Equal(RefusalKind.NotUnderstood, refusal.Kind);
        Assert.EndsWith($"the page size is {size}; allowed: 1 to 1000", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>The city a gets the keys 0 to 4, b gets 10 to 14, and c gets 20 to 24.</summary>
    private Task<string> FillAsync() => _register.RunAsync(people =>
    {
        foreach (var key in Enumerable.Range(0, 25).Where(key => key % 10 < 5))
            people[key] = new Person($"{key}", $"{(char)('a' + (key / 10))}");
    });
}
