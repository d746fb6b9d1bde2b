using Akka.Event;

namespace HotStuff.Cluster;

/// <summary>
/// Logs changes of readiness, which <c>/readyz</c> shows only on request. Its polling also drives <see cref="CommitWatch"/>.
/// </summary>
internal sealed class ReadinessLog(NodeObserver observer, ILoggingAdapter log, TimeProvider time)
{
    /// <summary>The polling interval. Shorter problems, such as a peer's restart, are not logged.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private string? _seen;
    private string? _logged;

    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(Interval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(cancellation))
                Note((await observer.LookAsync().WaitAsync(cancellation)).Readiness);
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
    }

    /// <summary>Logs a change once two consecutive polls show it.</summary>
    public void Note(Readiness readiness)
    {
        var kind = readiness.Kind;
        if (kind == _seen && kind != _logged)
        {
            _logged = kind;
            if (kind is null)
                log.Info("ready again");
            else
                log.Warning("not ready: {0}", readiness.Reason);
        }

        _seen = kind;
    }
}
