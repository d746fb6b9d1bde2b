namespace HotStuff.Typed;

/// <summary>Limits a client's reads in flight to what the replicas run in a moment, so that no command waits long. Thread-safe.</summary>
/// <remarks>
/// The cost of reads shows only in their latency. So the window grows while that stays near the latency with the smallest window, and
/// many cheap reads are soon in flight. A client has windows for each type of query, because one type says nothing about another's cost.
/// </remarks>
internal sealed class ReadWindow(int minWindow, int maxWindow, TimeProvider time, HostRuntime runtime)
{
    /// <summary>Ordered reads that are sent together share a block, and the commands of all members wait until they have run.</summary>
    public const int MinOfOrderedReads = 2;

    /// <summary>A query's cost can depend on its arguments, so a window that cheap reads have grown may fill with slow ones.</summary>
    public const int MaxOfOrderedReads = 16;

    /// <summary>A replica stops reading a connection with a backlog of queries, so this client's commands would wait behind it.</summary>
    public const int MinOfQueries = 8;

    /// <summary>The host's own replica is no round trip away, so a larger window would only fill its queue.</summary>
    public const int OwnQueries = 16;

    // While the earlier reads are being answered, a read may wait for this many times its patience.
    private const int PatiencesInQueue = 4;

    private static readonly TimeSpan MinTolerance = TimeSpan.FromMilliseconds(50);

    // The reads after such a pause may have another cost.
    private static readonly TimeSpan MaxIdle = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly LinkedList<TaskCompletionSource> _waiting = [];
    private double _window = minWindow;
    private int _inFlight;
    private TimeSpan _baseline;
    private long _answeredAt;

    public int InFlight => Volatile.Read(ref _inFlight);

    /// <param name="read">Sends the read, and ends with its response or its own timeout.</param>
    /// <param name="patience">How long the read waits for its turn while no other read is answered.</param>
    /// <param name="cancellation">Ends the caller's wait. A read that was sent keeps its slot, because the replicas still run it.</param>
    /// <exception cref="HotStuffClientException">The read has waited too long for its turn.</exception>
    public async Task<T> RunAsync<T>(Func<Task<T>> read, TimeSpan patience, CancellationToken cancellation)
    {
        if (TryQueue() is { } place)
            await WaitAsync(place, patience, cancellation);
        var sent = SendAsync(read, cancellation);
        try
        {
            return await sent.WaitAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            _ = IgnoreFailureAsync(sent);
            throw;
        }
    }

    private static async Task IgnoreFailureAsync(Task abandoned) =>
        await abandoned.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    private async Task<T> SendAsync<T>(Func<Task<T>> read, CancellationToken cancellation)
    {
        var (start, isBaseline) = (time.GetTimestamp(), Volatile.Read(ref _window) <= minWindow);
        TimeSpan? latency = null;
        try
        {
            cancellation.ThrowIfCancellationRequested();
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
            if (_inFlight == 0 && time.GetElapsedTime(_answeredAt) > MaxIdle)
                _window = minWindow;
            if (_inFlight >= (int)_window)
                return _waiting.AddLast(new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            _inFlight++;
            return null;
        }
    }

    private async Task WaitAsync(LinkedListNode<TaskCompletionSource> place, TimeSpan patience, CancellationToken cancellation)
    {
        var turn = runtime.Relay(place.Value.Task);
        for (var waits = 0; waits < PatiencesInQueue; waits++)
        {
            var answeredAt = Volatile.Read(ref _answeredAt);
            await turn.WaitAsync(patience, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (turn.IsCompleted || cancellation.IsCancellationRequested || answeredAt == Volatile.Read(ref _answeredAt))
                break;
        }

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
                Volatile.Write(ref _answeredAt, time.GetTimestamp());
                _baseline = isBaseline || took < _baseline ? took : _baseline;
                if (took - _baseline > (_baseline / 2 > MinTolerance ? _baseline / 2 : MinTolerance))
                    _window = Math.Max(minWindow, _window - 0.5);
                else if (_waiting.Count > 0)
                    _window = Math.Min(maxWindow, _window + 1);
            }

            for (_inFlight--; _inFlight < (int)_window && _waiting.First is { } next; _inFlight++)
            {
                _waiting.RemoveFirst();
                next.Value.SetResult();
            }
        }
    }
}
