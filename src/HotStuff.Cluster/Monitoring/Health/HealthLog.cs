using Akka.Event;
using HotStuff.Client;

namespace HotStuff.Cluster;

/// <summary>
/// Logs a node's findings, which other outputs show only on request. Its polling also drives <see cref="CommitWatch"/> and
/// <see cref="OwnClients"/>.
/// </summary>
internal sealed class HealthLog(NodeObserver observer, ILoggingAdapter log, TimeProvider time)
{
    /// <summary>The polling interval. Shorter problems, such as a peer's restart, are not logged.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly HashSet<ReplicaCondition> _logged = [];
    private IReadOnlyList<Finding> _seen = [];
    private bool _saidNotReady;

    public async Task RunAsync(CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                // After a freeze, a periodic timer would fire twice at once.
                await Task.Delay(Interval, time, cancellation);
                Note((await observer.CheckAsync().WaitAsync(cancellation)).Findings);
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
    }

    /// <summary>Logs a change once two consecutive polls show it.</summary>
    public void Note(IReadOnlyList<Finding> findings)
    {
        // The host of private values logs each of its problems itself.
        findings = [.. findings.Where(one => one.Code != ReplicaCondition.PrivateValuesDegraded)];
        foreach (var finding in findings.Where(one => _seen.Any(seen => seen.Code == one.Code) && _logged.Add(one.Code)))
        {
            log.Warning("{0}{1}", finding.FailsReadiness ? "not ready: " : "", finding);
            _saidNotReady |= finding.FailsReadiness;
        }

        var recent = findings.Concat(_seen).ToList();
        _logged.IntersectWith(recent.Select(one => one.Code));
        if (_saidNotReady && !recent.Exists(one => one.FailsReadiness))
        {
            _saidNotReady = false;
            log.Info("ready again");
        }

        _seen = findings;
    }
}
