using HotStuff.Consensus;

namespace HotStuff.Simulation;

/// <summary>
/// Checks liveness after GST with at most f faulty replicas. Honest replicas must synchronize views (ViewSync), execute all commands
/// (EventualCommit) and reach equal states (SameState).
/// </summary>
public sealed class Liveness
{
    /// <summary>Deadline for view synchronization after GST.</summary>
    public static readonly TimeSpan SyncWithin = TimeSpan.FromSeconds(1);

    // Far below the gap between two salvages, which number their views by microseconds.
    private const int MostViews = 1000;

    private readonly SimulatedCluster _cluster;
    private readonly Dictionary<ClientId, (long UpTo, long Since)> _given = [];
    private readonly List<ClientId> _clients = [];
    private readonly List<long> _viewsBefore = [0];
    private (View First, long Before)? _salvaged;
    private bool _hasNoticedCuts;
    private TimeSpan? _gst;

    /// <summary>Watches <paramref name="cluster"/> from now on.</summary>
    public Liveness(SimulatedCluster cluster)
    {
        _cluster = cluster;
        cluster.Doing += Watch;
        cluster.Executed += (_, _, _) => HasChanged = true;
    }

    /// <summary>The highest honest view, accumulated over epochs.</summary>
    public long HighestView { get; private set; }

    /// <summary>Whether all running honest replicas came within one view after GST.</summary>
    public bool IsSynchronized { get; private set; }

    /// <summary>Set on execution or view synchronization; the caller resets it.</summary>
    public bool HasChanged { get; set; }

    /// <summary>Time from GST to view synchronization.</summary>
    public TimeSpan SynchronizedAfter { get; private set; }

    /// <summary>Most views needed to execute a command everywhere.</summary>
    public long MostViewsToExecute { get; private set; }

    /// <summary>Execution deadline in views after GST or submission: several leader rotations.</summary>
    public static long ExecuteWithin(int replicas) => 40 + (10L * replicas);

    /// <summary>Records a submission.</summary>
    public void Given(ClientId client, long sequence)
    {
        if (!_given.ContainsKey(client))
            _clients.Add(client);
        _given[client] = (sequence, HighestView);
    }

    /// <summary>Marks GST.</summary>
    public void BecomesSynchronous()
    {
        _gst = _cluster.Now;
        foreach (var client in _clients)
            _given[client] = _given[client] with { Since = HighestView };
        _cluster.Schedule(SyncWithin, RequireSynchronized);
        CheckSynchronized();
    }

    /// <summary>Whether all running honest replicas have executed all submitted commands.</summary>
    public bool HaveExecutedAll()
    {
        foreach (var client in _clients)
        {
            if (!HaveExecuted(client, _given[client].UpTo))
                return false;
        }

        return true;
    }

    /// <summary>Checks that an idle cluster's views and states agree.</summary>
    /// <exception cref="InvariantBrokenException">They differ.</exception>
    public void RequireRest()
    {
        // Each recent Byzantine leader may have omitted a replica, which catches up with the next command.
        if (ViewsApart() is not { } apart || apart > 1 + _cluster.Replicas.Count(replica => replica.Behaviour is not null))
            throw new InvariantBrokenException("ViewSync", $"at rest replicas are in {Views()}");
        // A Byzantine leader may keep proposing its own commands, so heights may differ.
        var states = Honest().Select(replica => (replica.Id, replica.State.Height, Digest: replica.State.Digest())).ToList();
        var isDisturbed = _cluster.Replicas.Any(replica => replica.Behaviour is not null);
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
        _clients.Where(client => !HaveExecuted(client, _given[client].UpTo)).Select(client =>
            $"client {client.Value} has given {_given[client].UpTo} commands, executed are up to "
            + string.Join(' ', Honest().Select(replica => $"{replica.Id}:{replica.State.HighestExecuted(client)}"))));

    private bool HaveExecuted(ClientId client, long upTo)
    {
        foreach (var replica in _cluster.Replicas)
        {
            if (IsHonest(replica) && replica.State.HighestExecuted(client) < upTo)
                return false;
        }

        return true;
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
        foreach (var client in _clients)
        {
            var (upTo, since) = _given[client];
            if (HaveExecuted(client, upTo))
                continue;
            MostViewsToExecute = Math.Max(MostViewsToExecute, HighestView - since);
            if (HighestView > since + ExecuteWithin(_cluster.Replicas.Count))
                throw new InvariantBrokenException("EventualCommit", $"{HighestView - since} views after GST or later {Unexecuted()}");
        }
    }

    /// <summary>Counts views across epochs, ignoring the numbers that a salvage skips.</summary>
    private long CountOf(View view, int epoch)
    {
        if (view < Salvage.FirstView)
            return _viewsBefore[epoch] + view.Number;
        if (_salvaged is not { } salvaged || view.Number - salvaged.First.Number > MostViews)
            _salvaged = salvaged = (view, HighestView + 1);
        return salvaged.Before + view.Number - salvaged.First.Number;
    }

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
                late.Advance(new ReplicaEvent.PeerProven(peer.Id));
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
}
