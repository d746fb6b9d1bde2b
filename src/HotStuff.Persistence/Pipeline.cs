namespace HotStuff.Persistence;

/// <summary>Keeps several requests in flight, so that a long transfer does not take a round trip for each.</summary>
internal static class Pipeline
{
    /// <summary>After a failure it starts no more requests. It never completes before those that it has started.</summary>
    public static async Task RunAsync<T>(IEnumerable<T> items, int maxInFlight, Func<T, Task> request)
    {
        var inFlight = new Queue<Task>();
        try
        {
            foreach (var item in items)
            {
                inFlight.Enqueue(request(item));
                while (inFlight.TryPeek(out var oldest) && (oldest.IsCompleted || inFlight.Count == maxInFlight))
                    await inFlight.Dequeue();
            }

            while (inFlight.TryDequeue(out var oldest))
                await oldest;
        }
        finally
        {
            await Task.WhenAll(inFlight).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
