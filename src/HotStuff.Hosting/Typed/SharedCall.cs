namespace HotStuff.Hosting;

/// <summary>
/// Runs one call at a time. All callers that arrive while a call is in flight share the next one, so no caller gets a result that is older
/// than its request. Thread-safe.
/// </summary>
internal sealed class SharedCall<T>(Func<Task<T>> call)
{
    private readonly Lock _lock = new();
    private Task _latest = Task.CompletedTask;
    private Task<T>? _notStarted;

    public Task<T> RunAsync()
    {
        lock (_lock)
        {
            if (_notStarted is null)
                _latest = _notStarted = RunAfterAsync(_latest);
            return _notStarted;
        }
    }

    private async Task<T> RunAfterAsync(Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
            _notStarted = null;
        return await call();
    }
}
