using System.Diagnostics.CodeAnalysis;
using System.Threading.RateLimiting;

namespace HotStuff.PrivateValues;

/// <summary>Lets some callers in at a time, in the order of their arrival. A semaphore's waits would leave the node simulator.</summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "It has no handles.")]
internal sealed class Turns(int atOnce = 1)
{
    private readonly ConcurrencyLimiter _limiter = new(new() { PermitLimit = atOnce, QueueLimit = int.MaxValue });

    /// <summary>Disposing the result ends the turn.</summary>
    public ValueTask<RateLimitLease> TakeAsync(CancellationToken cancellation = default) => _limiter.AcquireAsync(1, cancellation);
}
