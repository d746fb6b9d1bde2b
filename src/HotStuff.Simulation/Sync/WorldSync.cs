namespace HotStuff.Simulation;

/// <summary>
/// Draws the catch-up settings and lying servers of a simulation run, and checks the CatchUp invariant: after GST, an honest replica that
/// keeps requesting blocks soon reaches the height that honest replicas had at its first request.
/// </summary>
internal sealed class WorldSync
{
    // Each faulty peer may cost one timeout in each of a fetch's six stages: descent, ranges, survey, manifest, chunks, and the descent
    // after the snapshot (docs/internals/recovery-and-epochs.md, "Catching up").
    private const int TimeoutsPerFaulty = 6;

    // After four losses before GST, a request to an honest peer takes this number of timeouts to expire.
    private const int TimeoutsOfHealing = 16;

    // The round trips that a catch-up may take. A snapshot takes 14. The rest is for blocks, since a response may hold only one block.
    private const int RoundTrips = 64;

    private readonly SimulatedCluster _cluster;
    private readonly WorldPlan _plan;
    private readonly Wait?[] _waits;

    private WorldSync(SimulatedCluster cluster, WorldPlan plan)
    {
        _cluster = cluster;
        _plan = plan;
        _waits = new Wait?[cluster.Replicas.Count];
    }

    private TimeSpan Bound
    {
        get
        {
            var faulty = _cluster.Replicas.Count(replica => replica.Behaviour is not null);
            var timeouts = TimeoutsOfHealing + (TimeoutsPerFaulty * faulty);
            return (timeouts * SimulatedSync.TimeoutOf(_cluster)) + (RoundTrips * 4 * _plan.Delay);
        }
    }

    public static void Attach(SimulatedCluster cluster, WorldPlan plan)
    {
        var dice = new Dice(plan.Seed ^ 0x73796E63);
        // With small responses, even the short gaps of a simulation run need many requests, including range requests.
        var maxResponseBytes = dice.Pick([1024, 4096, 512 * 1024]);
        foreach (var replica in cluster.Replicas)
        {
            replica.Sync.MaxResponseBytes = maxResponseBytes;
            replica.Sync.Liar = new LyingServer(dice.Fork(), SimulatedSync.TimeoutOf(cluster));
        }

        if (!plan.IsBeyondBound)
            cluster.Doing += new WorldSync(cluster, plan).Watch;
    }

    private void Watch(SimulatedReplica replica, Effect effect)
    {
        var now = _cluster.Now;
        if (effect is not Effect.FetchBlocks fetch || now < _plan.Gst || !IsHonest(replica))
            return;

        // Start a new wait if the last one has reached its target, or if the requests have paused. While a block is missing, the protocol
        // repeats its request many times per timeout.
        var wait = _waits[replica.Node];
        if (wait is null || fetch.Above.Number >= wait.Target || now - wait.LastAsked > 4 * SimulatedSync.TimeoutOf(_cluster))
            wait = new Wait(now, _cluster.Replicas.Where(IsHonest).Max(honest => honest.Committed.Count), now);
        _waits[replica.Node] = wait with { LastAsked = now };
        if (now - wait.Since > Bound)
        {
            throw new InvariantBrokenException(
                "CatchUp",
                $"{replica.Id} is at height {fetch.Above.Number} after asking for {Fault.Ms(now - wait.Since)} ms; "
                + $"an honest replica was at {wait.Target} when it began");
        }
    }

    private bool IsHonest(SimulatedReplica replica) =>
        replica is { IsUp: true, Behaviour: null } && _cluster.Latest.Committee.Contains(replica.Id);

    private sealed record Wait(TimeSpan Since, long Target, TimeSpan LastAsked);
}
