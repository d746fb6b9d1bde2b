using System.Net;
using System.Net.Sockets;

namespace HotStuff;

/// <summary>Looks up host names, and uses a name's last answer while the name server is slow or unavailable. Thread-safe.</summary>
/// <remarks>
/// Every call starts a lookup or joins the one in flight, so a host that has moved is found. A lookup outlives its callers, because it may
/// take longer than any of them waits: glibc asks its second name server only after 5 s.
/// </remarks>
internal sealed class NameLookups(Func<string, Task<IPAddress[]>> lookUp, TimeProvider time)
{
    /// <summary>Bounds answers and lookups in flight, since other members choose the names.</summary>
    public const int MaxNames = 1024;

    /// <summary>How long a lookup may run before its callers take the last answer.</summary>
    public static readonly TimeSpan MaxWaitIfKnown = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Lookup> _latest = new(StringComparer.OrdinalIgnoreCase);

    /// <exception cref="SocketException">The name does not exist, or its first lookup failed.</exception>
    /// <exception cref="LookupPendingException">The caller canceled its wait for the name's first answer.</exception>
    public async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation)
    {
        var lookup = StartOrJoin(host);
        var left = TimeSpan.FromTicks(Math.Max(0, (MaxWaitIfKnown - time.GetElapsedTime(lookup.Began)).Ticks));
        Task waiting = lookup.Answer.WaitAsync(lookup.Known is null ? Timeout.InfiniteTimeSpan : left, time, cancellation);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return lookup.Known
            ?? (lookup.Answer.IsCompleted ? await lookup.Answer.ConfigureAwait(false) : throw new LookupPendingException(cancellation));
    }

    private Lookup StartOrJoin(string host)
    {
        lock (_lock)
        {
            var last = _latest.GetValueOrDefault(host);
            if (last is { Answer.IsCompleted: false })
                return last;
            if (last is null && _latest.Count >= MaxNames)
                EvictOne();
            var answer = lookUp(host);
            // A failure that comes after all callers have left must not count as unobserved.
            _ = answer.ContinueWith(static ended => ended.Exception, TaskScheduler.Default);
            return _latest[host] = new Lookup(answer, time.GetTimestamp(), last?.Known);
        }
    }

    /// <summary>Names without an answer go first, then the one that was looked up longest ago.</summary>
    private void EvictOne() => _latest.Remove(
        _latest.Where(name => name.Value.Answer.IsCompleted)
            .OrderBy(name => (name.Value.Known is not null, name.Value.Began))
            .FirstOrDefault().Key
        ?? throw new SocketException((int)SocketError.TryAgain, $"too many name lookups are in flight (limit {MaxNames})"));

    private sealed record Lookup(Task<IPAddress[]> Answer, long Began, IPAddress[]? Earlier)
    {
        public IPAddress[]? Known => Answer.IsCompletedSuccessfully ? Answer.Result : IsDeleted ? null : Earlier;

        private bool IsDeleted =>
            Answer.Exception?.InnerException is SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData };
    }
}

/// <summary>A connection attempt was canceled before its host had an address.</summary>
internal sealed class LookupPendingException(CancellationToken cancellation)
    : OperationCanceledException("the name server has not answered yet", cancellation);
