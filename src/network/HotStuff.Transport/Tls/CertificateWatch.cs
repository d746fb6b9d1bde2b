using System.Collections.Concurrent;

namespace HotStuff.Transport;

/// <summary>
/// Logs certificate problems at startup, when they arise, and then daily. Uses a timer, because days may pass without a connection.
/// </summary>
internal sealed class CertificateWatch : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Repetition = TimeSpan.FromDays(1);

    private readonly IReadOnlyList<Func<string?>> _certificates;
    private readonly Action<string> _log;
    private readonly TimeProvider _time;
    private readonly ConcurrentDictionary<string, long> _logged = new(StringComparer.Ordinal);
    private readonly ITimer _timer;

    /// <summary>Starts polling. Each function returns a one-line problem, or null.</summary>
    public CertificateWatch(IEnumerable<Func<string?>> certificates, Action<string> log, TimeProvider time)
    {
        (_certificates, _log, _time) = ([.. certificates], log, time);
        Poll();
        _timer = time.CreateTimer(_ => Poll(), null, Interval, Interval);
    }

    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    private void Poll()
    {
        foreach (var line in _certificates.Select(problem => problem()).OfType<string>())
        {
            if (_logged.TryGetValue(line, out var at) && _time.GetElapsedTime(at) < Repetition)
                continue;
            _logged[line] = _time.GetTimestamp();
            _log(line);
        }
    }
}
