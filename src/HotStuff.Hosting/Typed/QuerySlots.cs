using System.Net;

namespace HotStuff.Hosting;

/// <summary>
/// Limits the queries in flight, so that a crowd of subscribers cannot delay the host's commands. Each address has a share, so that it
/// cannot delay other subscribers either. Thread-safe.
/// </summary>
#pragma warning disable CA1001 // The semaphores have no wait handles, so they hold no resources.
internal sealed class QuerySlots
{
    private const int MaxQueries = 16;
    private const int MaxPerAddress = 4;

    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _all = new(MaxQueries);
    private readonly Dictionary<IPAddress, Share> _shares = [];

    public async Task<T> RunAsync<T>(IPAddress address, Func<Task<T>> query, CancellationToken cancellation)
    {
        Share? share;
        lock (_lock)
        {
            if (!_shares.TryGetValue(address, out share))
                _shares.Add(address, share = new Share());
            share.Queries++;
        }

        try
        {
            return await InSlotAsync(share.Slots, () => InSlotAsync(_all, query, cancellation), cancellation);
        }
        finally
        {
            lock (_lock)
            {
                if (--share.Queries == 0)
                    _shares.Remove(address);
            }
        }
    }

    private static async Task<T> InSlotAsync<T>(SemaphoreSlim slots, Func<Task<T>> query, CancellationToken cancellation)
    {
        await slots.WaitAsync(cancellation);
        try
        {
            return await query();
        }
        finally
        {
            slots.Release();
        }
    }

    private sealed class Share
    {
        public SemaphoreSlim Slots { get; } = new(MaxPerAddress);

        /// <summary>The queries that run or wait.</summary>
        public int Queries { get; set; }
    }
}
#pragma warning restore CA1001
