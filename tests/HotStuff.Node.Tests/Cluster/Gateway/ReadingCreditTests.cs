using System.Net;
using HotStuff.Cluster.Gateway;

namespace HotStuff.Cluster.Tests;

/// <summary>Backpressure: how much is read from a connection before the client has received its responses.</summary>
public sealed class ReadingCreditTests
{
    private const int QueryBytes = 10;
    private const int MaxBytes = 100;

    private readonly SharedCredit _shared = new(2 * MaxBytes);

    [Fact]
    public void Unread_responses_use_credit_like_queries_do()
    {
        var unread = MaxBytes;
        var credit = Create(() => unread);
        var waiting = credit.WaitAsync(HostRuntime.Default, CancellationToken.None);
        Assert.False(credit.MayRead);
        Assert.False(waiting.IsCompleted);

        unread = MaxBytes - QueryBytes;
        credit.Update();
        Assert.True(credit.MayRead);
        Assert.True(waiting.IsCompletedSuccessfully);
        credit.TakeQuery();
        Assert.False(credit.MayRead);
    }

    [Fact]
    public void When_the_shared_credit_is_used_up_each_connection_has_one_frame_in_flight()
    {
        var (greedy, modest) = (Create(), Create());
        greedy.Take(commands: 1, bytes: 2 * MaxBytes);
        Assert.True(modest.MayRead);
        modest.TakeQuery();
        Assert.False(modest.MayRead);
        modest.ReleaseQuery();
        Assert.True(modest.MayRead);

        modest.TakeQuery();
        greedy.Release(commands: 1, bytes: 2 * MaxBytes);
        Assert.True(modest.MayRead);
        Create(() => 2 * MaxBytes).Update();
        Assert.False(modest.MayRead);
    }

    [Fact]
    public void A_closed_connection_releases_its_credit()
    {
        var (ended, other) = (Create(), Create());
        ended.Take(commands: 1, bytes: 2 * MaxBytes);
        ended.TakeQuery();
        other.TakeQuery();
        Assert.False(other.MayRead);

        ended.End();
        Assert.True(other.MayRead);
        ended.Release(commands: 1, bytes: 2 * MaxBytes);
        other.Take(commands: 1, bytes: MaxBytes - (2 * QueryBytes));
        Create(() => MaxBytes).Update();
        Assert.True(other.MayRead);
        Create(() => QueryBytes).Update();
        Assert.False(other.MayRead);
    }

    [Fact]
    public void An_address_that_fills_the_shared_credit_does_not_slow_down_another()
    {
        var (hostile, honest) = (Create(), Create(address: "10.0.0.2"));
        hostile.Take(commands: 1, bytes: MaxBytes / 2);
        Create(() => 2 * MaxBytes).Update();
        honest.Take(commands: 1, bytes: MaxBytes / 2);

        Assert.False(hostile.MayRead);
        Assert.True(honest.MayRead);
    }

    private ReadingCredit Create(Func<long>? unread = null, string address = "10.0.0.1") =>
        new(() => 1000, () => QueryBytes, MaxBytes, unread ?? (() => 0), _shared, IPAddress.Parse(address));
}
