using System.Text;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public class RequestTests
{
    private readonly TestClock _clock = new();
    private readonly Func<IHotStuffClient, IHotStuffClient> _wrap;
    private readonly TypedClient _office;

    public RequestTests()
        : this(client => client)
    {
    }

    protected RequestTests(Func<IHotStuffClient, IHotStuffClient> wrap)
    {
        _wrap = wrap;
        _office = new TypedClient(wrap(new InMemoryClient(new RunTwice(() => new Office()), clock: _clock)));
    }

    [Theory]
    [InlineData(8 * 3600)]
    [InlineData(9.8)]
    [InlineData(-48 * 3600)]
    public async Task A_deadline_follows_a_chain_whose_time_differs_from_the_clock_of_the_client(double secondsAhead)
    {
        var chain = new InMemoryClient(new Office(), clock: new ManualTime(TimeProvider.System.GetUtcNow().AddSeconds(secondsAhead)));
        // A TypedClient uses the system clock behind a wrapper that forwards no capabilities.
        var office = new TypedClient(new Switchable(chain)) { Patience = TimeSpan.FromSeconds(5) };

        Assert.Equal(1, await office.SendAsync(new Order([], [])));
        Assert.Equal(2, await office.SendAsync(new Order([], [])));
    }

    [Fact]
    public async Task A_deadline_is_not_renewed_if_the_chain_may_have_forgotten_an_earlier_attempt()
    {
        var chain = new InMemoryClient(new Office(), clock: new ManualTime(TimeProvider.System.GetUtcNow().AddHours(8)));
        var office = new TypedClient(new ClientTests.Unreliable(chain, ClientFailure.TimedOut)) { Patience = TimeSpan.FromMilliseconds(300) };

        Assert.True((await Assert.ThrowsAsync<HotStuffClientException>(() => office.SendAsync(new Order([], [])))).MayHaveRun);
        Assert.Equal(1, await new TypedClient(_wrap(chain)).SendAsync(new Order([], [])));
    }

    [Fact]
    public async Task A_read_whose_result_can_never_be_sent_fails_at_once_and_names_the_limit()
    {
        var chain = new InMemoryClient(new OneTable<int, int>(_ => new string('a', 9_000_000)));

        var failure = await Assert.ThrowsAsync<RefusedException>(() => new TypedClient(_wrap(chain)).ReadAsync(new Ask()));

        Assert.Equal("Ask failed: its result has 9000003 bytes, and the limit of ReadAsync is 8387584", failure.Message);
        Assert.Equal(1, chain.Statistics.BatchesSent);
    }

    [Fact]
    public async Task A_key_that_is_too_long_is_a_caller_error()
    {
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => _office.SendAsync(new Remind(new string('a', 2_000), 1)));

        Assert.Equal(RefusalKind.NotUnderstood, refusal.Kind);
        Assert.Contains("1,000 bytes", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Text_in_any_script_counts_with_its_size_in_utf8()
    {
        var shop = new TypedClient(_wrap(new InMemoryClient(new Old.Shop())));
        var note = string.Concat(Enumerable.Repeat("я<😀", 9_000));

        Assert.Equal([note], (await shop.SendAsync(new Old.Stock("tea", 1, Note: note))).Notes);
        Assert.InRange((await shop.ChangesAsync().FirstAsync().Soon()).Answer.Length, 63_000, 64_000);
    }

    [Fact]
    public void Only_the_characters_that_json_forbids_are_escaped()
    {
        var json = TypedJson.Write("\"\\\n\r\t\b\u007f\u2028\uFFFF\U0010FFFF<\ud800!", TypedJson.In(1).GetTypeInfo<string>(), JsonText.Utf8);

        Assert.Equal("\"\\\"\\\\\\n\\r\\t\\u0008\u007f\u2028\uFFFF\U0010FFFF<\uFFFD!\"", Encoding.UTF8.GetString(json));
    }

    [Fact]
    public async Task A_refusal_carries_its_message_and_keeps_its_code()
    {
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => _office.SendAsync(new Reject("two\nlines")));

        Assert.True(refusal.Is(Problem.Invalid));
        Assert.Equal("two\nlines", refusal.Detail);
    }

    [Fact]
    public async Task A_canceled_timer_does_not_run_and_one_that_has_run_cannot_be_canceled()
    {
        await _office.SendAsync(new Remind("first", Seconds: 1));
        await _office.SendAsync(new Remind("second", Seconds: 2));

        Assert.True(await _office.SendAsync(new Forget("first")));
        _clock.Advance(TimeSpan.FromSeconds(2));

        Assert.False(await _office.SendAsync(new Forget("second")));
        Assert.Equal(1, await _office.ReadAsync(new Rung()));
    }

    [Fact]
    public async Task A_timer_for_the_latest_possible_time_can_be_set_and_canceled()
    {
        await _office.SendAsync(new Remind("never", Seconds: int.MaxValue));

        Assert.True(await _office.SendAsync(new Forget("never")));
    }

    [Fact]
    public async Task A_client_cannot_send_the_command_of_a_timer()
    {
        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => _office.SendAsync(new Ring("early", 0)));

        Assert.Equal((ClientFailure.Denied, false), (failure.Reason, failure.MayHaveRun));
    }
}
