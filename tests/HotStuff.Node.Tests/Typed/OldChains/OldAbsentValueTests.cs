using Microsoft.AspNetCore.Builder;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OldAbsentValueTests
{
    [Fact]
    public void An_index_that_has_seen_uninitialized_lists_still_finds_its_entries_in_typed_format_3()
    {
        var chain = new ClubChain(new Club(), format: 2);
        chain.Enter(version: 2, format: 2);
        chain.Send(new Enroll(0, 2));
        chain.Enter(version: 2, format: 3);

        chain.Send(new RaiseFee(0));
        chain.Send(new Expel(0));
        chain.Send(new Expel(1));

        Assert.Empty(chain.IndexEntries);
    }

    [Fact]
    public async Task The_web_API_has_an_empty_list_before_its_version_and_in_typed_format_2()
    {
        await using var chain = new InMemoryClient(new Club()) { Version = 1, TypedFormat = 2 };
        await new TypedClient(chain).SendAsync(new Enroll(0, 1));
        await using var web = await WebHost.StartAsync(chain, map: app =>
        {
            app.MapGet("/stored", (TypedClient club) => club.SendAsync(new RaiseFee(0)));
            app.MapGet("/constructed", () => new Fellow("m0", 2));
        });

        foreach (var path in (string[])["/stored", "/constructed"])
            Assert.Equal("""{"mail":"m0","fee":2,"tags":[],"rate":0.19}""", await web.Http.GetStringAsync(path));
        Assert.Contains("\"rate\"", await web.Http.GetStringAsync("/openapi/v1.json"), StringComparison.Ordinal);
    }
}
