using System.Diagnostics;
using System.Globalization;
using HotStuff.Client;
using HotStuff.Consensus;

namespace HotStuff.Benchmarks;

/// <summary>Injects rounds of faults into a running cluster, with periodic consistency checks.</summary>
/// <remarks>The load must not have started.</remarks>
internal sealed class ChaosRun(ChaosCluster cluster, ChaosLoad load, ChaosSchedule schedule, CancellationToken cancellationToken)
{
    private static readonly TimeSpan ProgressBound = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan SettleBound = TimeSpan.FromSeconds(60);

    private readonly ClusterObserver _observer = new(cluster.Genesis, cluster.ByzantineReplica, () => cluster.EpochFile);
    private readonly SortedDictionary<string, int> _actions = new(StringComparer.Ordinal);

    // Milliseconds from each completed round's start to the first response to a command sent in that round.
    private readonly List<double> _progress = [];
    private readonly long _start = Stopwatch.GetTimestamp();
    private int _checks;
    private (long Changes, int Restarts) _followed;

    // Number of times that a replica refused to start because of a damaged disk.
    private int _refusals;

    // Commands checked for linearizability.
    private long _judged;

    private double Seconds => Math.Round(Stopwatch.GetElapsedTime(_start).TotalSeconds, 1);

    public string Summary => string.Create(
        CultureInfo.InvariantCulture,
        $"{_progress.Count} rounds of seed {schedule.Seed} in {Seconds:0} s "
        + $"({string.Join(", ", _actions.Select(action => $"{action.Value} {action.Key}"))}; {_refusals} damaged disks refused): "
        + $"{load.Answered:N0} commands answered, {load.Unanswered} not; {_judged:N0} verified in {_checks} "
        + $"{(_checks == 1 ? "check" : "checks")}; "
        + $"a subscriber saw {_followed.Changes:N0} changes and restarted {_followed.Restarts} times; "
        + $"answers came after {_progress.DefaultIfEmpty().Average():0} ms on average, {_progress.DefaultIfEmpty().Max():0} ms at most");

    /// <summary>Checks every <paramref name="checkEvery"/> rounds and after the last. Both counts must be positive.</summary>
    /// <exception cref="ProblemException">A round or check failed; the message names the round.</exception>
    public async Task RunAsync(int rounds, int checkEvery)
    {
        await using var follower = new ChaosSubscriber(load.FirstClient);
        for (var round = 1; round <= rounds; round++)
        {
            if ((round - 1) % checkEvery == 0)
                load.Begin();
            var action = schedule.Round(round);
            try
            {
                await RoundAsync(round, action);
                await follower.CatchUpAsync(mayLack: action is BlackoutAction or PowerLossAction, SettleBound, cancellationToken);
                _followed = (follower.Changes, follower.Restarts);
                if (round % checkEvery == 0 || round == rounds)
                    await CheckAsync();
            }
            catch (Exception problem) when (problem is ProblemException or HotStuffClientException)
            {
                throw new ProblemException($"round {round} ({action}): {problem.Message}", problem);
            }
        }
    }

    /// <summary>The output of <c>chaos --json</c>. Keys are the property names in snake case.</summary>
    public object Report(ClusterSpec spec, string? failure) => new
    {
        spec.Protocol,
        spec.Signatures,
        spec.Replicas,
        spec.Durability,
        schedule.Seed,
        Rounds = _progress.Count,
        Actions = _actions,
        Refusals = _refusals,
        Committed = load.Answered,
        load.Unanswered,
        Checks = _checks,
        Judged = _judged,
        Followed = _followed.Changes,
        ProgressMeanMs = Math.Round(_progress.DefaultIfEmpty().Average(), 1),
        ProgressMaxMs = Math.Round(_progress.DefaultIfEmpty().Max(), 1),
        Seconds,
        Failure = failure,
    };

    private async Task RoundAsync(int round, ChaosAction action)
    {
        var start = Stopwatch.GetTimestamp();
        cluster.RequireRunning(cluster.Genesis.Committee.Validators);
        var first = load.AnsweredAfterAsync(start);
        var outcome = await new Saboteur(cluster, _observer, cancellationToken).DoAsync(action);
        var whole = Stopwatch.GetTimestamp();
        await ProgressAsync(load.AnsweredAfterAsync(whole));

        // If the cluster stayed available, the first response came during the fault.
        var progress = Stopwatch.GetElapsedTime(start, await first).TotalMilliseconds;
        _progress.Add(progress);
        _actions[action.Kind] = _actions.GetValueOrDefault(action.Kind) + 1;
        _refusals += outcome.Refused ? 1 : 0;
        Terminal.Line(string.Create(
            CultureInfo.InvariantCulture,
            $"round {round,4}  {action,-48} answers after {progress,7:N0} ms, "
            + $"recovered after {Stopwatch.GetElapsedTime(start, whole).TotalMilliseconds,7:N0} ms"
            + $"{(outcome.Words is null ? "" : $"  ({outcome.Words})")}"));
    }

    private async Task ProgressAsync(Task answered)
    {
        var bound = Task.Delay(ProgressBound, cancellationToken);
        var ended = await Task.WhenAny(answered, load.WhenBroken, bound);
        cancellationToken.ThrowIfCancellationRequested();
        if (ended == bound)
            throw new ProblemException($"clients had no answer for {ProgressBound.TotalSeconds:0} s after all replicas were back");
        await ended;
    }

    /// <summary>Drains the load, then checks states, counters and linearizability.</summary>
    private async Task CheckAsync()
    {
        var start = Stopwatch.GetTimestamp();
        var counters = await load.EndAsync(cancellationToken);
        cluster.RequireRunning(cluster.Genesis.Committee.Validators);
        var answers = await _observer.SettleAsync(SettleBound, cancellationToken);
        var verdict = LinearizabilityVerdict.Of(load.History);
        foreach (var line in verdict.Lines())
            Terminal.Line(line);
        _checks++;
        _judged += verdict.Operations;
        if (answers.Index().FirstOrDefault(answer => answer.Item is null, (-1, null)) is { Index: >= 0 } silent)
            throw new ProblemException($"check: {new ReplicaId(silent.Index)} does not answer");
        if (!_observer.IsConsistent(answers))
            throw new ProblemException($"check: the replicas' states differ: {string.Join(", ", answers.Select(Describe))}");
        if (counters is not null)
            throw new ProblemException($"check: {counters}");
        if (!verdict.IsLinearizable)
            throw new ProblemException("check: the history is not linearizable");
        Terminal.Line(string.Create(
            CultureInfo.InvariantCulture,
            $"check       one state {answers[0]!.StateDigest!.Value.ToString()[..8]} "
            + $"at height {answers.Max(answer => answer!.Executed.Number)}, nothing lost, nothing twice, "
            + $"linearizable: {verdict.Summary}; {Stopwatch.GetElapsedTime(start).TotalSeconds:0.0} s"));
    }

    private static string Describe(NodeStatus? status) =>
        $"{status!.Replica} {status.StateDigest?.ToString()[..8]} at {status.Executed.Number}";
}
