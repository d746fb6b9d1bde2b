using System.Globalization;
using System.Text;
using HotStuff.Client;
using HotStuff.Consensus;

namespace HotStuff.Benchmarks;

/// <summary>
/// Subscribes to the change feed during the faults, and checks that it sees each value of each counter exactly once, in order.
/// </summary>
internal sealed class ChaosSubscriber : IAsyncDisposable
{
    private static readonly byte[] Prefix = [.. "chaos/"u8];

    private readonly CancellationTokenSource _end = new();
    private readonly Dictionary<string, long> _counters = new(StringComparer.Ordinal);
    private readonly HotStuffClient _client;
    private readonly Task _following;
    private long _height;
    private long _changes;
    private int _restarts;
    private int _excused;

    /// <summary>Must be created before the load starts.</summary>
    public ChaosSubscriber(HotStuffClient client)
    {
        _client = client;
        _following = FollowAsync();
    }

    public long Changes => Interlocked.Read(ref _changes);

    /// <summary>How often the replicas reported that they no longer had the requested changes.</summary>
    public int Restarts => Volatile.Read(ref _restarts);

    /// <summary>Waits until the subscriber has received all changes so far.</summary>
    /// <param name="mayLack">Whether all replicas have restarted since the last call. They keep changes in memory only.</param>
    /// <param name="bound">The timeout.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="ProblemException">The subscriber has missed a change, or does not catch up in time.</exception>
    public async Task CatchUpAsync(bool mayLack, TimeSpan bound, CancellationToken cancellation)
    {
        var (now, start) = (await KeyValueWatch.NowAsync(_client, Prefix, cancellation), TimeProvider.System.GetTimestamp());
        while (Interlocked.Read(ref _height) < now.Number)
        {
            if (TimeProvider.System.GetElapsedTime(start) > bound)
                throw new ProblemException($"a change feed subscriber is stuck at height {_height}, while the chain is at {now.Number}");
            await await Task.WhenAny(_following, Task.Delay(10, cancellation));
        }

        if (!mayLack && Restarts > _excused)
            throw new ProblemException("fewer than f+1 replicas had the changes that a subscriber needed, although at most f had failed");
        _excused = Restarts;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    private async Task FollowAsync()
    {
        var watch = new KeyValueWatch(_client, Prefix, Height.Genesis);
        while (true)
        {
            if (await watch.NextAsync(_end.Token) is not { } changes)
            {
                Interlocked.Increment(ref _restarts);
                _counters.Clear();
                watch = new KeyValueWatch(_client, Prefix, await KeyValueWatch.NowAsync(_client, Prefix, _end.Token));
                continue;
            }

            foreach (var change in changes)
                Check(Encoding.UTF8.GetString(change.Key), change.Value);
            Interlocked.Add(ref _changes, changes.Count);
            Interlocked.Exchange(ref _height, watch.Place.Height);
        }
    }

    private void Check(string key, byte[]? digits)
    {
        if (!key.Contains("/counter-", StringComparison.Ordinal))
            return;
        var value = long.Parse(digits, CultureInfo.InvariantCulture);
        if ((_counters.TryGetValue(key, out var before) || Restarts == 0) && value != before + 1)
            throw new ProblemException($"a change feed subscriber saw {key} go from {before} to {value}");
        _counters[key] = value;
    }
}
