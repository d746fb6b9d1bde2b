using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace HotStuff.Network.Tests;

/// <summary>Connecting to, and listening on, a host with several addresses.</summary>
public sealed class SeveralAddressesTests
{
    private static readonly IPAddress Second = IPAddress.Parse("127.0.0.2");
    private static readonly IPAddress Foreign = IPAddress.Parse("192.0.2.1");

    private readonly ManualTime _time = new();
    private readonly Channel<Attempt> _attempts = Channel.CreateUnbounded<Attempt>();

    [PlatformTheory(Needs.Linux)]
    [InlineData("127.0.0.2")]
    [InlineData("2001:db8::7")]
    [InlineData("fe80::7%1")]
    public void The_system_resolver_returns_addresses_of_both_families(string host) =>
        Assert.Equal([IPAddress.Parse(host)], LinuxResolver.AddressesOf(host).Distinct());

    [Fact]
    public async Task After_a_silent_address_the_other_family_is_tried()
    {
        var race = RaceAsync([IPAddress.Loopback, Second, IPAddress.IPv6Loopback]);
        var silent = await NextAsync();
        Assert.False(_attempts.Reader.TryPeek(out _));

        _time.Advance(TcpDialer.AttemptDelay);
        var second = await NextAsync();
        second.Result.SetResult(Stream.Null);

        Assert.Same(Stream.Null, await race.Soon());
        Assert.Equal(IPAddress.IPv6Loopback, second.Address);
        Assert.True(silent.Result.Task.IsCanceled);
    }

    [Fact]
    public async Task A_slow_address_can_still_win_and_a_later_connection_is_closed()
    {
        var race = RaceAsync([IPAddress.Loopback, Second], obeysCancellation: false);
        var slow = await NextAsync();
        _time.Advance(TcpDialer.AttemptDelay);
        var (other, late) = (await NextAsync(), new MemoryStream());

        slow.Result.SetResult(Stream.Null);
        await Eventually.Holds(() => other.Lost.IsCancellationRequested);
        other.Result.SetResult(late);

        Assert.Same(Stream.Null, await race.Soon());
        Assert.False(late.CanRead);
    }

    [Fact]
    public async Task A_failure_starts_the_next_attempt_at_once_and_a_refusal_is_reported()
    {
        var race = RaceAsync([IPAddress.Loopback, IPAddress.IPv6Loopback]);

        (await NextAsync()).Result.SetException(new SocketException((int)SocketError.ConnectionRefused));
        (await NextAsync()).Result.SetException(new SocketException((int)SocketError.NetworkUnreachable));

        Assert.Equal(SocketError.ConnectionRefused, (await Assert.ThrowsAsync<SocketException>(() => race.Soon())).SocketErrorCode);
    }

    [PlatformTheory(Needs.IPv6)]
    [InlineData("::1 127.0.0.1")]
    [InlineData("192.0.2.1 127.0.0.1 ::1 127.0.0.1")]
    public async Task A_port_accepts_both_families_on_the_addresses_that_this_machine_has(string addresses)
    {
        using var stop = new CancellationTokenSource();
        using var port = TcpPort.Listen(HostAddresses.Local([.. addresses.Split(' ').Select(IPAddress.Parse)]), port: 0);
        var callers = Channel.CreateUnbounded<IPAddress>();
        var accepting = port.AcceptAsync(
            (stream, remote) =>
            {
                stream.Dispose();
                callers.Writer.TryWrite(remote.Address);
            },
            stop.Token);

        foreach (var host in (string[])["127.0.0.1", "::1"])
        {
            using var socket = await TcpDialer.ConnectAsync(host, port.LocalEndPoints[0].Port, stop.Token);
            Assert.Equal(IPAddress.Parse(host), await callers.Reader.ReadAsync().AsTask().Soon());
        }

        await stop.CancelAsync();
        await accepting.Soon();
    }

    [PlatformFact(Needs.IPv6)]
    public void The_IPv6_wildcard_includes_IPv4()
    {
        using var socket = TcpPort.Bind(IPAddress.IPv6Any, port: 0);

        Assert.True(socket.DualMode);
    }

    [PlatformFact(Needs.SecondLoopback)]
    public void A_port_that_is_in_use_on_one_address_is_not_opened()
    {
        using var taken = TcpPort.Listen([Second], port: 0);

        Assert.Throws<SocketException>(() => TcpPort.Listen([IPAddress.Loopback, Second], taken.LocalEndPoints[0].Port));
    }

    private Task<Attempt> NextAsync() => _attempts.Reader.ReadAsync().AsTask().Soon();

    private Task<Stream> RaceAsync(IPAddress[] addresses, bool obeysCancellation = true) => TcpDialer.RaceAsync(
        addresses,
        (address, lost) =>
        {
            var attempt = new Attempt(address, new(TaskCreationOptions.RunContinuationsAsynchronously), lost);
            if (obeysCancellation)
                _ = lost.Register(() => attempt.Result.TrySetCanceled(lost));
            _attempts.Writer.TryWrite(attempt);
            return attempt.Result.Task;
        },
        _time,
        CancellationToken.None);

    private sealed record Attempt(IPAddress Address, TaskCompletionSource<Stream> Result, CancellationToken Lost);
}
