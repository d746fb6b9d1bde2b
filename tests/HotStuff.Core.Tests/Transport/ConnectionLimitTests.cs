namespace HotStuff.Transport.Tests;

public sealed class ConnectionLimitTests
{
    private readonly List<string> _evicted = [];

    [Fact]
    public void At_the_limit_the_oldest_idle_connection_is_evicted_once()
    {
        var limit = Full("busy", "old", "new");

        Assert.True(limit.TryMakeRoom());
        Assert.True(limit.TryMakeRoom());
        Assert.Equal(["old"], _evicted);

        limit.Add("newest");
        Assert.True(limit.TryMakeRoom());
        Assert.Equal(["old", "new"], _evicted);
        Assert.Equal((4, 2), (limit.Count, limit.Open.Count()));
    }

    [Fact]
    public void Busy_connections_are_not_evicted()
    {
        Assert.False(Full("busy").TryMakeRoom());
        Assert.Empty(_evicted);
    }

    [Fact]
    public async Task A_served_connection_is_listed_until_it_ends()
    {
        var (limit, end) = (Full(), new TaskCompletionSource());
        limit.Serve("served", () => end.Task);
        var removed = limit.WhenRemoved();
        Assert.Equal((1, false), (limit.Count, removed.IsCompleted));

        end.SetResult();
        await removed;

        Assert.Equal(0, limit.Count);
    }

    private ConnectionLimit<string> Full(params string[] connections)
    {
        var limit = new ConnectionLimit<string>(connections.Length, connection => connection != "busy", _evicted.Add);
        Array.ForEach(connections, limit.Add);
        return limit;
    }
}
