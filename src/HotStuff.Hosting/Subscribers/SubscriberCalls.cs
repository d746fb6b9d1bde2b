using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Hosting;

/// <summary>Makes the calls of one subscriber's workers, one at a time, and holds what they know of its copy. Thread-safe.</summary>
internal sealed class SubscriberCalls<T>(IServiceScopeFactory scopes) : IDisposable
    where T : class, ISubscriber
{
    private static readonly TimeSpan MaxCallTime = TimeSpan.FromMinutes(1);

    private readonly SemaphoreSlim _turn = new(1);
    private long _calledAt;

    /// <summary>Completes after the first call, which may create the database.</summary>
    public TaskCompletionSource Loaded { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The number of resets that the subscriber may have applied.</summary>
    public int Resets { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>As of the last update since the host's start.</summary>
    public bool IsConsistent { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public bool IsStuck => Volatile.Read(ref _calledAt) is not 0 and var at && TimeProvider.System.GetElapsedTime(at) > MaxCallTime;

    public async Task RunAsync(Func<T, Task> call, CancellationToken stopping)
    {
        await _turn.WaitAsync(stopping);
        try
        {
            Volatile.Write(ref _calledAt, TimeProvider.System.GetTimestamp());
            await using var scope = scopes.CreateAsyncScope();
            await call(scope.ServiceProvider.GetRequiredService<T>());
        }
        finally
        {
            Volatile.Write(ref _calledAt, 0);
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();
}
