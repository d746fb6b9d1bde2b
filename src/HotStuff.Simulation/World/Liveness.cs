namespace HotStuff.Simulation;

/// <summary>
/// Checks liveness after GST with at most f faulty replicas. Honest replicas must synchronize views (ViewSync), execute all commands
/// (EventualCommit) and reach equal states (SameState).
/// </summary>
internal sealed class Liveness
{
    /// <summary>Deadline for view synchronization after GST.</summary>
    public static readonly TimeSpan SyncWithin = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxBacklog = TimeSpan.FromSeconds(20);

    private readonly SimulatedCluster _cluster;
    private readonly List<Submission> _submissions = [];
    private readonly Dictionary<ClientId, (long View, TimeSpan Time)> _lastCommit = [];
    private readonly HashSet<ClientId> _sessions = [];
    private readonly List<long> _viewsBefore = [0];
    private bool _hasNoticedCuts;
    private TimeSpan? _gst;

    /// <summary>Watches <paramref name="cluster"/> from now on.</summary>
    public Liveness(SimulatedCluster cluster)
    {
        _cluster = cluster;
        cluster.Doing += Watch;
        cluster.Executed += (_, block, _) => NoteExecuted(block);
    }

    /// <summary>The highest honest view, accumulated over epochs.</summary>
    public long HighestView { get; private set; }

    /// <summary>Whether all running honest replicas came within one view after GST.</summary>
    public bool IsSynchronized { get; private set; }

    /// <summary>Set on execution or view synchronization; the caller resets it.</summary>
    public bool HasChanged { get; set; }

    /// <summary>Time from GST to view synchronization.</summary>
    public TimeSpan SynchronizedAfter { get; private set; }

    /// <summary>The maximum number of views needed to execute a command everywhere.</summary>
    public long MostViewsToExecute { get; private set; }

    /// <summary>Execution deadline in views after GST or submission: several leader rotations.</summary>
    public static long ExecuteWithin(int replicas) => 40 + (10L * replicas);

    /// <summary>A command is overdue only when both this time and the views of <see cref="ExecuteWithin"/> have passed.</summary>
    internal TimeSpan Grace { get; init; }

    /// <summary>Whether a flooding client takes a share of the blocks, and may leave a backlog of its commands.</summary>
    internal bool HasFloodingClient { get; init; }

    /// <summary>Records the submission of a command. Each has its own deadline.</summary>
    public void Given(ClientId client, long sequence) =>
        _submissions.Add(new Submission(client, sequence) { SinceView = HighestView, Since = _cluster.Now });

    /// <summary>Marks GST.</summary>
    public void BecomesSynchronous()
    {
        _gst = _cluster.Now;
        foreach (var submission in _submissions)
        {
            submission.SinceView = HighestView;
            submission.Since = _cluster.Now;
        }

        _cluster.Schedule(SyncWithin, RequireSynchronized);
        CheckSynchronized();
    }

    /// <summary>Whether all running honest replicas have executed all submitted commands.</summary>
    public bool HaveExecutedAll() => !NotExecuted().Any();

    /// <summary>Checks that an idle cluster's views and states agree.</summary>
    /// <exception cref="InvariantBrokenException">They differ.</exception>
    public void RequireRest()
    {
        // A Byzantine leader may keep proposing its own commands, so heights may differ.
        var isDisturbed = _cluster.Replicas.Any(replica => replica.Behaviour is not null);
        // A flood's backlog may still be committing.
        if (HasFloodingClient && !isDisturbed)
            _cluster.RunUntil(() => !Honest().DistinctBy(replica => replica.State.Height).Skip(1).Any(), MaxBacklog);
        // Each recent Byzantine leader may have left out a replica, which catches up with the next command.
        if (ViewsApart() is not { } apart || apart > 1 + _cluster.Replicas.Count(replica => replica.Behaviour is not null))
            throw new InvariantBrokenException("ViewSync", $"the idle replicas are in {Views()}");
        var states = Honest().Select(replica => (replica.Id, replica.State.Height, Digest: replica.State.Digest())).ToList();
        var together = states.GroupBy(state => isDisturbed ? state.Height : Height.Genesis);
        if (together.Any(group => group.DistinctBy(state => state.Digest).Skip(1).Any()))
        {
            throw new InvariantBrokenException(
                "SameState", $"replicas that executed the same commands differ: {string.Join(", ", states)}");
        }
    }

    /// <summary>Describes each replica's execution backlog.</summary>
    public string Unexecuted() => string.Join(
        "; ",
        NotExecuted().Take(3).Select(submission => $"command {submission.Sequence} of client {submission.Client.Value} is "
            + $"{(submission.Height is { } height ? $"at {height}" : "in no committed block")}, executed are up to "
            + string.Join(' ', Honest().Select(replica => $"{replica.Id}:{replica.State.Height}"))));

    private IEnumerable<Submission> NotExecuted()
    {
        var executed = Honest().Min(replica => (long?)replica.State.Height.Number) ?? long.MaxValue;
        return _submissions.Where(submission => !(submission.Height?.Number <= executed));
    }

    private void NoteExecuted(Block block)
    {
        HasChanged = true;
        if (HasFloodingClient)
            _sessions.UnionWith(block.Batches.Select(batch => batch.Client));
        foreach (var submission in block.IsEmpty ? [] : _submissions.Where(submission => submission.Height is null))
        {
            if (!block.Batches.Any(submission.IsIn))
                continue;
            submission.Height = block.Height;
            submission.Committed = _lastCommit[submission.Client] = (HighestView, _cluster.Now);
        }
    }

    private void Watch(SimulatedReplica replica, Effect effect)
    {
        if (effect is not Effect.EnteredView entered || replica.Behaviour is not null)
            return;
        var epoch = (int)replica.Epoch.Committee.Epoch.Number;
        if (epoch == _viewsBefore.Count)
            _viewsBefore.Add(HighestView);
        HighestView = Math.Max(HighestView, CountOf(entered.View, epoch));
        if (_gst is null)
            return;
        if (!IsSynchronized)
            _cluster.Schedule(TimeSpan.Zero, CheckSynchronized);
        foreach (var submission in NotExecuted())
        {
            var views = HighestView - submission.SinceView;
            MostViewsToExecute = Math.Max(MostViewsToExecute, views);
            if (IsOverdue(submission.SinceView, submission.Since) && !IsWaitingForItsShare(submission))
                throw new InvariantBrokenException("EventualCommit", $"{views} views after GST or later {Unexecuted()}");
        }
    }

    // Sessions take turns in a mempool, so each session of a flood may go first, in a queue that gets 1/n of the blocks.
    private bool IsOverdue(long sinceView, TimeSpan since) =>
        HighestView - sinceView > ExecuteWithin(_cluster.Replicas.Count) + (_sessions.Count * _cluster.Replicas.Count)
        && _cluster.Now - since >= Grace;

    /// <summary>
    /// Whether a command is late only because a flood leaves its client a small share of the blocks. The client's commands then wait for
    /// each other, so the deadline counts from the client's last commit. The client has a limited number in flight, so a command that
    /// starves still misses its deadline. Once a command is committed, only that commit extends its deadline.
    /// </summary>
    private bool IsWaitingForItsShare(Submission submission) =>
        HasFloodingClient
        && _lastCommit.TryGetValue(submission.Client, out var last)
        && (submission.Committed ?? last) is var (view, time)
        && !IsOverdue(view, time);

    /// <summary>Counts views across epochs.</summary>
    private long CountOf(View view, int epoch) => _viewsBefore[epoch] + view.Number;

    private void CheckSynchronized()
    {
        if (IsSynchronized || ViewsApart() is null or > 1 || _gst is not { } gst)
            return;
        IsSynchronized = true;
        HasChanged = true;
        SynchronizedAfter = _cluster.Now - gst;
    }

    private void RequireSynchronized()
    {
        if (!IsSynchronized && !_hasNoticedCuts && ViewsApart() is null)
        {
            NoticeCuts();
            _cluster.Schedule(SyncWithin, RequireSynchronized);
            return;
        }

        if (!IsSynchronized)
            throw new InvariantBrokenException("ViewSync", $"{SyncWithin.TotalSeconds} s after GST replicas are in {Views()}");
    }

    /// <summary>
    /// Reconnects replicas that missed an epoch change in a silent partition. An idle cluster would never inform them, but real connections
    /// break when they lose messages.
    /// </summary>
    private void NoticeCuts()
    {
        _hasNoticedCuts = true;
        foreach (var late in Honest().Where(replica => replica.Epoch != _cluster.Latest).ToList())
        {
            foreach (var peer in Honest().Where(peer => peer != late).ToList())
                late.Advance(new ReplicaEvent.PeerAuthenticated(peer.Id));
        }
    }

    /// <summary>The spread of honest views; null if epochs differ.</summary>
    private long? ViewsApart()
    {
        var (low, high) = (long.MaxValue, 0L);
        foreach (var replica in _cluster.Replicas)
        {
            if (!IsHonest(replica))
                continue;
            if (replica.Epoch != _cluster.Latest)
                return null;
            low = Math.Min(low, replica.View.Number);
            high = Math.Max(high, replica.View.Number);
        }

        return high - low;
    }

    private string Views() => string.Join(' ', Honest().Select(replica => $"{replica.Id}:{replica.Epoch.Committee.Epoch}{replica.View}"));

    /// <summary>Only the latest epoch's validators are needed for progress.</summary>
    private bool IsHonest(SimulatedReplica replica) =>
        replica is { IsUp: true, Behaviour: null } && _cluster.Latest.Committee.Contains(replica.Id);

    private IEnumerable<SimulatedReplica> Honest() => _cluster.Replicas.Where(IsHonest);

    private sealed record Submission(ClientId Client, long Sequence)
    {
        /// <summary>The view and time from which its deadline counts.</summary>
        public long SinceView { get; set; }

        public TimeSpan Since { get; set; }

        /// <summary>The first block that orders it; null while none is committed.</summary>
        public Height? Height { get; set; }

        /// <summary>When the first replica executed that block.</summary>
        public (long View, TimeSpan Time)? Committed { get; set; }

        public bool IsIn(CommandBatch batch) =>
            batch.Client == Client && Sequence >= batch.FirstSequence && Sequence < batch.FirstSequence + batch.Count;
    }
}
