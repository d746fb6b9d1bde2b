using System.Text.Json;
using HotStuff.Crypto;
using HotStuff.Typed.Tests.Post;

namespace HotStuff.Typed.Tests;

/// <summary>A request that cannot arrive as it is, or that the rules cannot read, fails with its cause.</summary>
[Trait("Run", "long")]
public sealed class MisunderstoodRequestTests
{
    private const string Half = "\ud800";

    private static readonly Parcel Tea = new([new Item("tea")]);

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(Latest.Format)]
    public async Task Invalid_text_is_refused_with_its_place_and_a_replacement_character_is_not(int format)
    {
        var post = new TypedClient(new InMemoryClient(new Parcels()) { TypedFormat = format });
        var latin1 = JsonElement.Parse([.. """{"product":["K"""u8, 0xe4, .. """se"]}"""u8]);

        await RefusedAsync(@"\$\.papers\.product\[0\] is not valid UTF-8", post.SendAsync(new Ship(Tea, latin1)));
        await RefusedAsync(@"\$\.parcel\.note is not valid UTF-8", post.SendAsync(new Ship(Tea with { Note = Half })));
        await RefusedAsync("surrogate", post.SendAsync(new Ship(Tea, JsonElement.Parse("""["\ud800"]"""))));
        await RefusedAsync(@"\$\.name is not valid UTF-8", post.ReadAsync(new Track(Half)));
        await RefusedAsync(@"\$\.name is not valid UTF-8", post.QueryAsync(new Track(Half)));
        await RefusedAsync("request identifier has half", post.SendAsync(new Ship(Tea), request: Half));

        Assert.Equal(0, await post.ReadAsync(new Track("")));
        Assert.Equal("\n\uFFFD😀", (await post.SendAsync(new Ship(Tea with { Note = "\n\uFFFD😀" }), request: "\uFFFD")).Note);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(Latest.Format)]
    public async Task NotUnderstood_names_what_the_active_rules_cannot_read(int format)
    {
        var post = new TypedClient(new InMemoryClient(new Parcels()) { Version = 1, TypedFormat = format });
        var two = new Parcel([new Item("tea"), new Item("jam", Quantity: 2)]);

        await RefusedAsync(@": \$\.parcel\.items\[1\]\.quantity needs version 2 of", post.SendAsync(new Ship(two)));
        await RefusedAsync(@"\$\.speed needs version 3, and .*quantity needs version 2", post.SendAsync(new Ship(two, Speed: Speed.Express)));
        await RefusedAsync("Recall needs version 2", post.SendAsync(new Recall()));
        await RefusedAsync("Duplicate.*eventId", post.SendAsync(new Ship(Tea, JsonElement.Parse("""{"eventId":1,"eventId":2}"""))));
        await RefusedAsync("no method for a Stock with these values of item, count", post.SendAsync(new Old.Stock("tea", 1)));
    }

    [Fact]
    public async Task A_command_above_8_MiB_is_too_large_whatever_the_chain_allows()
    {
        var limits = ChainOptions.Default.Limits with { MaxBlockBytes = 16 << 20, MaxCommandBytes = 12 << 20 };
        var post = new TypedClient(new InMemoryClient(new Parcels(), limits));

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(
            () => post.SendAsync(new Ship(Tea with { Note = new string('x', 8 << 20) })));

        Assert.Equal((ClientFailure.CommandTooLarge, false), (failure.Reason, failure.MayHaveRun));
        Assert.Contains("8388608", failure.Message, StringComparison.Ordinal);
    }

    private static async Task RefusedAsync(string pattern, Task call)
    {
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => call);
        Assert.Equal(RefusalKind.NotUnderstood, refusal.Kind);
        Assert.Matches(pattern, refusal.Message);
    }
}
