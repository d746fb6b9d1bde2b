namespace HotStuff.PrivateValues;

/// <summary>
/// Runs an operation for single values. The calls that have to wait for their turn then run as one batch, which costs about as much as one
/// of them: the same commands, fsyncs and rewrites of packs. Thread-safe.
/// </summary>
internal sealed class Batcher<TResult>(HostRuntime runtime, Func<List<Guid>, Task<TResult>> run)
{
    // So a few callers do not wait for each other.
    public const int MaxInFlight = 4;

    private readonly LinkedList<(Guid Id, TaskCompletionSource<TResult> Result)> _waiting = [];
    private int _inFlight;

    /// <summary>Returns the result of the value's batch. A batch that has begun is not canceled, because others wait for it.</summary>
    public async Task<TResult> RunAsync(Guid id, CancellationToken cancellation)
    {
        var result = new TaskCompletionSource<TResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        LinkedListNode<(Guid, TaskCompletionSource<TResult>)> call;
        lock (_waiting)
        {
            call = _waiting.AddLast((id, result));
            if (_inFlight < MaxInFlight)
            {
                _inFlight++;
                _ = runtime.Run(RunBatchesAsync);
            }
        }

        try
        {
            return await runtime.Relay(result.Task).WaitAsync(cancellation);
        }
        finally
        {
            lock (_waiting)
                call.List?.Remove(call);
        }
    }

    private async Task RunBatchesAsync()
    {
        while (TakeBatch() is { } calls)
        {
            var batch = run([.. calls.Select(call => call.Id).Distinct()]);
            await batch.Ended();
            calls.ForEach(call => call.Result.SetFromTask(batch));
        }
    }

    private List<(Guid Id, TaskCompletionSource<TResult> Result)>? TakeBatch()
    {
        lock (_waiting)
        {
            var calls = _waiting.Take(ValueRules.MaxIds).ToList();
            calls.ForEach(_ => _waiting.RemoveFirst());
            if (calls.Count > 0)
                return calls;
            _inFlight--;
            return null;
        }
    }
}
