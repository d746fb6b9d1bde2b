using System.Net;
using HotStuff.Cluster.Gateway;

namespace HotStuff.Cluster.Tests;

/// <summary>The credit of queries that wait for a later block.</summary>
public sealed class WaitingQueriesTests
{
    private const int QueryBytes = 10;
    private const int MaxHeldBytes = 100;
    private const int PerConnection = WaitingQueries.MaxBytes / WaitingQueries.Overhead;

    private readonly SharedCredit _shared = new(WaitingQueries.MaxBytesInAll);
    private long _unread;
    private int _resumed;

    [Fact]
    public void Waiting_queries_are_bounded_by_their_size_and_leave_the_reading_credit_to_commands()
    {
        var (reading, waiting) = Connect();
        Assert.Equal(PerConnection, Fill(reading, waiting));
        Assert.True(reading.MayRead);
        Assert.True(waiting.IsUsed);

        (reading, waiting) = Connect();
        Assert.Equal(2, Fill(reading, waiting, WaitingQueries.MaxBytes / 2));
    }

    [Fact]
    public void An_address_that_fills_the_waiting_credit_leaves_a_share_to_another_and_one_query_to_its_own_connections()
    {
        int[] expected = [PerConnection, PerConnection, PerConnection, PerConnection, 1];
        Assert.Equal(expected, expected.Select(_ => Connect()).Select(one => Fill(one.Reading, one.Waiting)).ToArray());

        var (reading, waiting) = Connect("10.0.0.2");
        Assert.Equal(PerConnection, Fill(reading, waiting));
    }

    [Fact]
    public void Queries_that_wake_together_take_half_of_the_reading_credit_and_pause_for_unread_responses()
    {
        const int Half = MaxHeldBytes / QueryBytes / 2;
        var (reading, waiting) = Connect();
        Wake(waiting, Fill(reading, waiting));
        Assert.Equal(Half, _resumed);
        Assert.True(reading.MayRead);

        _unread = MaxHeldBytes;
        for (var i = 0; i < Half; i++)
            reading.ReleaseQuery();
        Assert.Equal(Half, _resumed);

        _unread = 0;
        reading.Update();
        for (var answered = Half; answered < PerConnection; answered++)
        {
            Assert.InRange(_resumed - answered, 1, Half);
            reading.ReleaseQuery();
        }

        Assert.False(waiting.IsUsed || reading.IsUsed);
    }

    [Fact]
    public void A_steady_load_of_commands_does_not_starve_a_woken_query()
    {
        var (reading, waiting) = Connect();
        var count = Fill(reading, waiting);
        reading.Take(commands: 2, bytes: MaxHeldBytes);
        Wake(waiting, count);
        Assert.Equal(0, _resumed);

        reading.Release(commands: 1, bytes: QueryBytes);

        Assert.Equal(1, _resumed);
    }

    [Fact]
    public void The_queries_of_a_closed_connection_are_dropped_and_count_until_then()
    {
        var (reading, waiting) = Connect();
        var count = Fill(reading, waiting);
        _unread = MaxHeldBytes;
        Wake(waiting, count - 1);

        reading.End();
        Assert.True(waiting.IsUsed);
        Wake(waiting, 1);

        Assert.False(waiting.IsUsed);
        Assert.Equal(0, _resumed);
    }

    /// <summary>Returns how many queries may wait.</summary>
    private static int Fill(ReadingCredit reading, WaitingQueries waiting, int bytes = 0)
    {
        var count = 0;
        for (reading.TakeQuery(); waiting.TryBegin(bytes); reading.TakeQuery())
            count++;
        reading.ReleaseQuery();
        return count;
    }

    private void Wake(WaitingQueries waiting, int count)
    {
        for (var i = 0; i < count; i++)
            waiting.End(0, () => _resumed++);
    }

    private (ReadingCredit Reading, WaitingQueries Waiting) Connect(string from = "10.0.0.1")
    {
        var address = IPAddress.Parse(from);
        var reading = new ReadingCredit(() => 1000, () => QueryBytes, MaxHeldBytes, () => _unread, new SharedCredit(int.MaxValue), address);
        return (reading, new WaitingQueries(reading, _shared, address));
    }
}
