using System.Net;
using System.Net.Sockets;

namespace HotStuff.Network.Tests;

public sealed class NameLookupsTests
{
    private static readonly IPAddress[] Old = [IPAddress.Parse("192.0.2.1")];
    private static readonly IPAddress[] New = [IPAddress.Parse("192.0.2.2")];

    private readonly ManualTime _time = new();
    private readonly List<TaskCompletionSource<IPAddress[]>> _asked = [];
    private readonly NameLookups _names;

    public NameLookupsTests() => _names = new NameLookups(Ask, _time);

    [Fact]
    public async Task An_answer_that_comes_after_its_caller_has_left_serves_the_next_caller()
    {
        var late = await Assert.ThrowsAsync<LookupPendingException>(() => _names.ResolveAsync("a", new CancellationToken(canceled: true)));
        Assert.Equal("the name server has not answered yet", TcpDialer.WhyNot(late));
        _asked[0].SetResult(Old);

        var next = ResolveAsync();
        _time.Advance(NameLookups.MaxWaitIfKnown);

        Assert.Equal(Old, await next);
        Assert.Equal(Old, await ResolveAsync());
        Assert.Equal(2, _asked.Count);
    }

    [Fact]
    public async Task A_host_that_has_moved_is_found_at_once()
    {
        await AnswerAsync(Old);
        Assert.Equal(New, await AnswerAsync(New));
    }

    [Fact]
    public async Task A_failed_lookup_fails_only_while_no_address_is_known()
    {
        await Assert.ThrowsAsync<SocketException>(() => FailAsync());
        await AnswerAsync(Old);
        Assert.Equal(Old, await FailAsync());
        Assert.Equal(Old, await FailAsync());
    }

    [Theory]
    [InlineData(SocketError.HostNotFound)]
    [InlineData(SocketError.NoData)]
    public async Task A_deleted_name_loses_its_address(SocketError error)
    {
        await AnswerAsync(Old);

        Assert.Equal(error, (await Assert.ThrowsAsync<SocketException>(() => FailAsync(error: error))).SocketErrorCode);
        await Assert.ThrowsAsync<SocketException>(() => FailAsync());
    }

    [Fact]
    public async Task Unknown_names_do_not_displace_a_known_one()
    {
        await AnswerAsync(Old);
        for (var i = 0; i < NameLookups.MaxNames; i++)
            await Assert.ThrowsAsync<SocketException>(() => FailAsync($"n{i}"));

        Assert.Equal(Old, await FailAsync());
    }

    [Fact]
    public async Task Lookups_in_flight_are_limited()
    {
        for (var i = 0; i < NameLookups.MaxNames; i++)
            _ = _names.ResolveAsync($"n{i}", CancellationToken.None);

        var excess = ResolveAsync();

        Assert.Equal(NameLookups.MaxNames, _asked.Count);
        await Assert.ThrowsAsync<SocketException>(() => excess);
    }

    private Task<IPAddress[]> Ask(string host)
    {
        _asked.Add(new TaskCompletionSource<IPAddress[]>());
        return _asked[^1].Task;
    }

    private Task<IPAddress[]> ResolveAsync(string host = "a") => _names.ResolveAsync(host, CancellationToken.None).Soon();

    private Task<IPAddress[]> AnswerAsync(IPAddress[] answer)
    {
        var resolving = ResolveAsync();
        _asked[^1].SetResult(answer);
        return resolving;
    }

    private Task<IPAddress[]> FailAsync(string host = "a", SocketError error = SocketError.TryAgain)
    {
        var resolving = ResolveAsync(host);
        _asked[^1].SetException(new SocketException((int)error));
        return resolving;
    }
}
