using System.Text;
using System.Text.Json;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.TestKit;
using HotStuff.Typed;
using static HotStuff.PrivateValues.Tests.PrivateValueTests;

namespace HotStuff.PrivateValues.Tests;

[Trait("Run", "long")]
public sealed class OldPrivateValueTests : IAsyncLifetime
{
    private readonly TestClock _clock = new();
    private TestPrivateValues _values = null!;
    private TypedStateMachine _machine = null!;
    private InMemoryClient _chain = null!;
    private PrivateValueClient _alpha = null!;
    private PrivateValueClient _beta = null!;
    private PrivateValueClient _gamma = null!;

    public Task InitializeAsync() => StartAsync(new Offers());

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task In_format_5_a_value_in_a_json_document_is_kept_and_only_its_sender_can_put_it_there(bool hasWebNames)
    {
        await StartAsync(new Offers(), new ProtocolLimits { TypedFormat = 5 });
        var price = await ShareAsync("a");
        Publish Of(PrivateValue value) =>
            new(JsonSerializer.SerializeToElement(new { lines = new[] { new { value } } }, hasWebNames ? JsonSerializerOptions.Web : null));

        await RefusedAsync(PrivateValueProblem.ValueForbidden, As("beta").SendAsync(Of(price)));
        await As("beta").SendAsync(Of(price with { Commitment = "of another system" }));
        await As("alpha").SendAsync(Of(price));
        _clock.Advance(TimeSpan.FromDays(2));

        Assert.False((await _beta.GetStatusAsync(price)).IsErased);
    }

    [Fact]
    public async Task In_format_5_a_value_in_any_text_is_kept_but_only_by_its_sender()
    {
        await StartAsync(new Offers(), new ProtocolLimits { TypedFormat = 5 });
        static byte[] Json(PrivateValue value, int indent) => Encoding.UTF8.GetBytes(new string(' ', indent) + JsonSerializer.Serialize(value));
        Func<PrivateValue, Note>[] forms =
        [
            value => new(JsonSerializer.Serialize(value)), value => new($"<price>{value}</price>"), value => new($"{value.Id}"),
            value => new("", Json(value, 0)), value => new("", Json(value, 1)), value => new("", Json(value, 2)),
            value => new($"data:{Convert.ToBase64String(Encoding.UTF8.GetBytes($"{value.Id}"))}"),
        ];
        var values = await Task.WhenAll(forms.Select(_ => ShareAsync("a")));
        foreach (var (form, value) in forms.Zip(values))
            await As("alpha").SendAsync(form(value));
        var foreign = await ShareAsync("b");
        await As("beta").SendAsync(forms[0](foreign));

        _clock.Advance(TimeSpan.FromDays(2));

        Assert.All(await Task.WhenAll(values.Select(value => _beta.GetStatusAsync(value))), status => Assert.False(status.IsErased));
        Assert.True((await _beta.GetStatusAsync(foreign)).IsErased);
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
}
