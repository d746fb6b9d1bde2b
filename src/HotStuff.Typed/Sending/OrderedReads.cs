namespace HotStuff.Typed;

/// <summary>Limits a client's ordered reads in flight to what the replicas run in a moment. Thread-safe.</summary>
/// <remarks>
/// Reads that are sent together share a block, and every later command waits until all of them have run. Their cost shows only in their
/// latency. So the window grows while that stays near the latency with the smallest window, and cheap reads soon fill whole batches.
/// </remarks>
internal sealed class OrderedReads(TimeProvider time, HostRuntime runtime)
{
    public const int MinWindow = 2;

    // A read may wait for this many times its patience, like a query behind others.
    private const int PatiencesInQueue = 3;

    private static readonly TimeSpan MinTolerance = TimeSpan.FromMilliseconds(50);

    // The reads after such a pause may be of another kind.
    private static readonly TimeSpan MaxIdle = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly LinkedList<TaskCompletionSource> _waiting = [];
    private double _window = MinWindow;
    private int _inFlight;
    private TimeSpan _baseline;
    private long _leftAt;

    public int InFlight => Volatile.Read(ref _inFlight);

    /// <exception cref="HotStuffClientException">The read has waited too long for its turn.</exception>
    public async Task<T> RunAsync<T>(Func<Task<T>> read, TimeSpan patience, CancellationToken cancellation)
    {
        if (TryQueue() is { } place)
            await WaitAsync(place, PatiencesInQueue * patience, cancellation);
        var (start, isBaseline) = (time.GetTimestamp(), Volatile.Read(ref _window) <= MinWindow);
        TimeSpan? latency = null;
        try
        {
            var result = await read();
            latency = time.GetElapsedTime(start);
            return result;
        }
        finally
        {
            Leave(latency, isBaseline);
        }
    }

    /// <summary>Null if the read may run at once.</summary>
    private LinkedListNode<TaskCompletionSource>? TryQueue()
    {
        lock (_lock)
        {
            if (_inFlight == 0 && time.GetElapsedTime(_leftAt) > MaxIdle)
                _window = MinWindow;
            if (_inFlight >= (int)_window)
                return _waiting.AddLast(new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            _inFlight++;
            return null;
        }
    }

    private async Task WaitAsync(LinkedListNode<TaskCompletionSource> place, TimeSpan timeout, CancellationToken cancellation)
    {
        await runtime.Relay(place.Value.Task).WaitAsync(timeout, time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        lock (_lock)
        {
            if (place.List is null)
                return;
            _waiting.Remove(place);
        }

        cancellation.ThrowIfCancellationRequested();
        throw new HotStuffClientException(ClientFailure.TimedOut, "the read timed out behind this client's earlier reads, and was not sent")
        {
            MayHaveRun = false,
        };
    }

    private void Leave(TimeSpan? latency, bool isBaseline)
    {
        lock (_lock)
        {
            if (latency is { } took)
            {
                _baseline = isBaseline || took < _baseline ? took : _baseline;
                if (took - _baseline > (_baseline / 2 > MinTolerance ? _baseline / 2 : MinTolerance))
                    _window = Math.Max(MinWindow, _window - 0.5);
                else if (_waiting.Count > 0)
                    _window++;
            }

            _leftAt = time.GetTimestamp();
            for (_inFlight--; _inFlight < (int)_window && _waiting.First is { } next; _inFlight++)
            {
                _waiting.RemoveFirst();
                next.Value.SetResult();
            }
        }
    }
}
