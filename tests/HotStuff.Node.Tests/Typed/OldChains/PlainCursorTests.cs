using System.Buffers.Text;

namespace HotStuff.Typed.Tests;

/// <summary>The cursors of typed formats 1 to 5.</summary>
[Trait("Run", "long")]
public sealed class PlainCursorTests : IDisposable
{
    private readonly Register _register = new(Register.Mail, Register.City) { Chain = { TypedFormat = 5 } };

    public void Dispose() => _register.Dispose();

    [Fact]
    public async Task A_cursor_has_its_documented_bytes()
    {
        await FillAsync();

        await _register.RunAsync(people => Assert.Equal("qBrUW4AAAAAAAAAB", people.ByKey().ToPage(2, cursor: null).Next));
    }

    [Fact]
    public async Task A_damaged_cursor_never_leaves_the_range()
    {
        await FillAsync();
        var own = Base64Url.DecodeFromChars((await _register.ListAsync("b", 1, cursor: null)).Next);
        var random = new Random(1);
        var pages = 0;

        for (var i = 0; i < 300; i++)
        {
            var bytes = new byte[random.Next(1, own.Length + 3)];
            own.AsSpan(0, Math.Min(own.Length, bytes.Length)).CopyTo(bytes);
            bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            try
            {
                var page = await _register.ListAsync("b", 100, Base64Url.EncodeToString(bytes));
                Assert.All(page.Items, key => Assert.InRange(key, 10, 14));
                pages++;
            }
            catch (RefusedException refusal)
            {
                Assert.Equal(RefusalKind.NotUnderstood, refusal.Kind);
            }
        }

        Assert.InRange(pages, 1, 299);
    }

    private Task<string> FillAsync() => _register.RunAsync(people =>
    {
        foreach (var key in Enumerable.Range(0, 25).Where(key => key % 10 < 5))
            people[key] = new Person($"{key}", $"{(char)('a' + (key / 10))}");
    });
}
