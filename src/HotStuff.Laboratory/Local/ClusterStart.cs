using System.Diagnostics;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>Waits for replicas to serve clients and connect to each other.</summary>
internal static class ClusterStart
{
    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The startup timeout. A replica that exits is reported immediately, so this only catches one that hangs. It allows for emulated CPUs,
    /// on which each replica needs most of a minute.
    /// </summary>
    public static TimeSpan BoundFor(int replicas) => TimeSpan.FromSeconds(300 + (5 * replicas));

    /// <summary>Waits until each member is ready, has left the chain, or has failed, as reported by <paramref name="problem"/>.</summary>
    /// <returns>The latest epoch.</returns>
    /// <exception cref="ProblemException">More than <paramref name="mayMiss"/> failed, or the wait timed out.</exception>
    public static async Task<EpochConfiguration> WaitAsync(
        Genesis genesis,
        IReadOnlyList<ReplicaId> members,
        Func<ReplicaId, string?> problem,
        TimeSpan bound,
        CancellationToken cancellationToken,
        int mayMiss = 0)
    {
        var polling = new Polling(bound, cancellationToken) { Replicas = members.Count };
        // Each round connects again, so a timeout that busy replicas cannot meet would only add to their work.
        var timeouts = Backoff.ForPeers(members.Count - 1, AnswerBound);
        for (var timeout = timeouts.First; ; timeout = timeouts.After(timeout))
        {
            var (epoch, answers) = await HotStuffClient.AskStatusAsync(
                new ClientOptions { Genesis = genesis }, includeDigest: false, timeout, cancellation: cancellationToken);
            // Replicas that joined later are started by hand, so only the remaining original ones can be expected.
            var left = genesis.Committee.Validators.Count(id => !epoch.Committee.Contains(id));
            var awaitsPeers = genesis.Committee.Size - left >= epoch.Committee.Quorum + mayMiss;
            if (answers.Count(answer => answer?.Has(ReplicaCondition.Blank) == true) > epoch.Committee.Size - epoch.Committee.OneHonest)
            {
                throw new ProblemException(
                    "the replicas have run before, but their data is missing or an old copy: put the latest data directories back, "
                    + "restore the chain (docs/operate/restore.md), or delete the cluster's folder to begin a new chain");
            }

            var unready = epoch.Committee.Validators.Where((id, i) => members.Contains(id) && !IsUp(answers[i], awaitsPeers)).ToArray();
            var hopeless = unready.Select(problem).OfType<string>().ToList();
            if (hopeless.Count > mayMiss)
                throw new ProblemException(hopeless[0]);
            // Keep waiting if a replica reports a later epoch than the client knows, which can happen on a busy machine.
            if (hopeless.Count == unready.Length && !answers.Any(answer => answer?.Epoch > epoch.Epoch))
                return epoch;
            await polling.PauseAsync("not ready", $": {string.Join(", ", unready)}");
        }
    }

    /// <summary>Waits for the operator port, if enabled. It opens shortly after the client port.</summary>
    public static async Task WaitForCommandsAsync(
        CommandSettings settings, ReplicaPorts ports, TimeSpan bound, CancellationToken cancellationToken)
    {
        var port = settings.Port == 0 ? ports.Command : settings.Port;
        var polling = new Polling(bound, cancellationToken);
        while (settings.Enabled && !PortProbe.HasListener(port))
            await polling.PauseAsync($"no operator commands on port {port}");
    }

    /// <summary>Whether a replica has joined its peers. Other findings may need an operator, so a start does not wait for them.</summary>
    public static bool IsUp(NodeStatus? status, bool awaitsPeers = true) =>
        status is not null && !status.Has(ReplicaCondition.Stopping) && !(awaitsPeers && status.Has(ReplicaCondition.TooFewPeers));
}

/// <summary>Polls other processes until a condition holds or a timeout expires.</summary>
internal sealed class Polling(TimeSpan bound, CancellationToken cancellationToken)
{
    private readonly long _start = Stopwatch.GetTimestamp();
    private TimeSpan _pause;

    public TimeSpan Interval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>How many replicas each attempt asks. With many, the attempts back off.</summary>
    public int Replicas { get; init; } = 1;

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_start);

    /// <summary>Pauses before the next attempt.</summary>
    /// <exception cref="ProblemException">The timeout has expired. The message names the failure, the timeout and the detail.</exception>
    public Task PauseAsync(string failure, string detail = "") => Elapsed > bound
        ? throw new ProblemException($"{failure} after {bound.TotalSeconds:0} s{detail}")
        : Task.Delay(_pause = Backoff.ForPeers(Replicas - 1, Interval).After(_pause), cancellationToken);
}
