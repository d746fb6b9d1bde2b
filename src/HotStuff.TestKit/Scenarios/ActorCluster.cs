using System.Globalization;
using System.Runtime.CompilerServices;
using Akka.Actor;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.NodeSimulation;

namespace HotStuff.TestKit;

/// <summary>
/// Real replicas with all their actors, on a simulated network and in virtual time, for scenarios with Akka's TestKit. Nothing happens
/// until the test advances the time, and then everything runs on the test's thread.
/// </summary>
/// <remarks>
/// Advancing throws a <see cref="TestKitException"/> if the state machine throws, or if honest replicas stop or disagree.
/// </remarks>
public sealed class ActorCluster : IDisposable
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxAdvance = TimeSpan.FromHours(1);
    private static readonly TimeSpan MaxFastForward = TimeSpan.FromDays(36_525);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private readonly ScriptedWorld _script;
    private readonly ScriptedReplica[] _replicas;
    private readonly SimulatedProcess _process;
    private readonly IReadOnlyList<string> _authorities;
    private readonly ScriptedClients _clients;
    private readonly ActorClusterClient _anonymous;
    private readonly Dictionary<(string Authority, GrantTerms Terms), ActorClusterClient> _callers = [];
    private readonly List<(Func<ProtocolEvent, bool> Wants, IActorRef Actor)> _subscribers = [];
    private readonly Queue<ProtocolEvent> _events = [];

    private ActorCluster(Func<IStateMachine> machine, bool isTyped, ActorClusterOptions options)
    {
        (_script, IsTyped, _authorities) = (new ScriptedWorld(machine, options), isTyped, options.Authorities);
        _replicas = [.. World.Nodes.Select(node => new ScriptedReplica(World, node, isTyped, _events.Enqueue))];
        _process = World.NewProcess("client");
        _clients = new ScriptedClients(World, _process);
        _anonymous = new ActorClusterClient(this, credentials: null);
        Links = new ScriptedLinks(_script);
        Replicas = [.. Enumerable.Range(0, options.Replicas)];
    }

    /// <summary>The zero-based indexes of all replicas, including killed ones.</summary>
    public IReadOnlyList<int> Replicas { get; }

    /// <summary>The virtual time, which all replicas' clocks show.</summary>
    public DateTimeOffset Now => _process.Time.GetUtcNow();

    /// <summary>The highest view of any running replica.</summary>
    public long View => Latest.View.Number;

    /// <summary>The leader of <see cref="View"/>.</summary>
    public int Leader => Latest.Leader.Index;

    internal bool IsTyped { get; }

    internal ScriptedLinks Links { get; }

    internal NodeWorld World => _script.World;

    private ProtocolStatus Latest => _replicas.Select(replica => replica.Status).MaxBy(status => status?.View.Number)
        ?? throw new InvalidOperationException("No replica is running. Call Restart first.");

    /// <summary>Starts the replicas, and returns when they are connected and run the state machine's latest version.</summary>
    /// <param name="machine">Creates a new state machine, plain or typed, for each start of a replica.</param>
    /// <param name="options">Null for four replicas on the default chain.</param>
    public static ActorCluster Start(Func<IStateMachine> machine, ActorClusterOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(machine);
        options ??= new ActorClusterOptions();
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Replicas, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Replicas, 64);
        ArgumentNullException.ThrowIfNull(options.Chain);
        // An invalid state machine throws here, and not inside a replica.
        if (machine() is not { } sample || ReferenceEquals(sample, machine()))
            throw new ArgumentException("Each replica needs its own state machine: return a new one from each call.", nameof(machine));
        SimulatedChain.Check(options.Chain, options.Replicas, options.Authorities, sample);

        var cluster = new ActorCluster(machine, sample is TypedStateMachine, options);
        cluster.Launch(sample.LatestVersion);
        return cluster;
    }

    /// <summary>Sends all later events of a type to an actor, such as <c>TestActor</c> or a probe.</summary>
    /// <param name="subscriber">Gets each event before the call that advances the time returns.</param>
    /// <param name="replica">The replica whose events are wanted; null for all.</param>
    public void Subscribe<TEvent>(IActorRef subscriber, int? replica = null)
        where TEvent : ProtocolEvent
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        if (replica is { } index)
            _ = Find(index, nameof(replica));
        _script.Enter(() => _subscribers.Add((one => one is TEvent && (replica is null || one.Replica == replica), subscriber)));
    }

    /// <summary>Returns a client with a grant. The cluster's own requests have none, so a chain with authorities denies them.</summary>
    /// <param name="authority">One of <see cref="ActorClusterOptions.Authorities"/>.</param>
    /// <param name="name">The client's name.</param>
    /// <param name="rights">The client's rights; by default read and write.</param>
    /// <param name="scope">The grant's scope.</param>
    /// <param name="expiry">The end of the grant, by <see cref="Now"/>; by default never.</param>
    /// <exception cref="ArgumentException">The options do not list the authority.</exception>
    public ActorClusterClient As(
        string authority,
        string name = "client",
        ClientRights rights = TestAuthorities.ReadAndWrite,
        string scope = "",
        DateTimeOffset? expiry = null)
    {
        var terms = new GrantTerms(name, rights, scope, expiry);
        var caller = (TestOwners.Known(authority, _authorities, nameof(ActorClusterOptions)), terms);
        if (!_callers.ContainsKey(caller))
            _script.Enter(() => _callers[caller] = new ActorClusterClient(this, World.Operator.Grant(_process, authority, terms)));
        return _callers[caller];
    }

    /// <summary>Sends a command through a real client, which retries for 30 virtual seconds.</summary>
    /// <param name="command">The command.</param>
    /// <param name="gateway">The replica to send it to. Once that replica has failed, the client uses another.</param>
    public ClusterRequest<CommandResult> Submit(ReadOnlyMemory<byte> command, int gateway = 0) => _anonymous.Submit(command, gateway);

    /// <inheritdoc cref="Submit"/>
    public ClusterRequest<TAnswer> Send<TAnswer>(ICommand<TAnswer> command, int gateway = 0) => _anonymous.Send(command, gateway: gateway);

    /// <summary>Sends a linearizable query to a typed state machine.</summary>
    public ClusterRequest<TAnswer> Read<TAnswer>(IQuery<TAnswer> query) => _anonymous.Read(query);

    /// <summary>Kills a replica's process. Its peers see their connections close.</summary>
    /// <param name="replica">The replica's index.</param>
    /// <param name="loseDisk">Whether it also loses all its data.</param>
    public void Kill(int replica, bool loseDisk = false) => Change($"r{replica} is killed", () =>
    {
        var killed = Find(replica);
        killed.Kill();
        if (loseDisk)
            killed.Node.Drive = new Drive(World.Genesis.ChainId);
    });

    /// <summary>Starts a replica from its disk, after killing it if it runs. It catches up when the time advances.</summary>
    public void Restart(int replica)
    {
        var restarted = Find(replica);
        _script.Enter(restarted.Restart);
        AdvanceUntil(() => restarted.Node.Node is not null && restarted.Status?.View.Number > 0, description: $"r{replica} to start");
    }

    /// <summary>Makes a replica misbehave from now on, also after restarts. Call it again to add another behaviour.</summary>
    /// <exception cref="InvalidOperationException">The cluster tolerates no further Byzantine replica.</exception>
    public void MarkByzantine(int replica, ByzantineBehaviour behaviour)
    {
        if (!Enum.IsDefined(behaviour))
            throw new ArgumentOutOfRangeException(nameof(behaviour), behaviour, "There is no such behaviour.");
        MarkByzantine(replica);
        Change($"r{replica} misbehaves: {behaviour}", () =>
        {
            Find(replica).Liar.Add(behaviour);
            // A forger must have seen the handshake of a connection.
            if (behaviour == ByzantineBehaviour.ForgeResults)
                _clients.Renew();
        });
    }

    /// <summary>Allows a replica to diverge, for a test that restarts it with a state machine that lies.</summary>
    /// <exception cref="InvalidOperationException">The cluster tolerates no further Byzantine replica.</exception>
    public void MarkByzantine(int replica) => Change($"r{replica} is Byzantine", () =>
    {
        var (node, tolerated) = (Find(replica).Node, World.Genesis.Committee.MaxFaulty);
        if (World.Nodes.Count(other => other.IsByzantine || other == node) > tolerated)
        {
            throw new InvalidOperationException(
                $"At most {tolerated} of {_replicas.Length} replicas may be Byzantine. Raise ActorClusterOptions.Replicas.");
        }

        node.IsByzantine = true;
    });

    /// <summary>Cuts these replicas off from the others until <see cref="Heal"/>. Clients still reach all replicas.</summary>
    public void Partition(params int[] replicas)
    {
        ArgumentNullException.ThrowIfNull(replicas);
        var side = replicas.Select(replica => Find(replica, nameof(replicas)).Index).ToHashSet();
        if (side.Count == 0 || side.Count == _replicas.Length)
            throw new ArgumentException("Name the replicas on one side of the partition: at least one, and not all.", nameof(replicas));
        Change($"cut off: r{string.Join(", r", side)}", () => Links.Partition(side));
    }

    /// <summary>Drops the messages between replicas that match, until <see cref="Heal"/>.</summary>
    public void Drop(Func<ReplicaMessage, bool> filter)
    {
        ArgumentNullException.ThrowIfNull(filter);
        Change("some messages are dropped", () => Links.Filter(filter, holds: false));
    }

    /// <summary>Delays the messages between replicas that match, until <see cref="Heal"/>.</summary>
    public void Hold(Func<ReplicaMessage, bool> filter)
    {
        ArgumentNullException.ThrowIfNull(filter);
        Change("some messages are held", () => Links.Filter(filter, holds: true));
    }

    /// <summary>Ends all partitions and filters, and sends the held messages. Killed replicas stay down.</summary>
    public void Heal() => Change("the network is healed", Links.Heal);

    /// <summary>Runs the cluster for a virtual duration of at most one hour.</summary>
    public void Advance(TimeSpan duration) => Run(duration, () => false);

    /// <summary>
    /// Lets days or years pass at little cost. It waits for the requests in flight. Then all clocks jump from one timer of the rules to the
    /// next, so that each runs at its time. After 1,000 jumps, or without a quorum, the clocks jump to the end, as after an outage.
    /// </summary>
    /// <param name="duration">At most 100 years. <see cref="Now"/> moves a little further, while the last timers run.</param>
    public void FastForward(TimeSpan duration)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(duration, MaxFastForward);
        AdvanceUntil(() => _clients.InFlight == 0, description: "the requests in flight");
        new ClockJumps(this).RunUntil(Now + duration);
    }

    /// <summary>Runs the cluster up to the first moment at which a condition holds.</summary>
    /// <param name="condition">Is checked after each step of any replica.</param>
    /// <param name="timeout">The longest virtual time to wait; one minute by default.</param>
    /// <param name="description">Names the condition in the exception; by default its source text.</param>
    /// <exception cref="TestKitException">The timeout has passed. The message has each replica's view and height.</exception>
    public void AdvanceUntil(
        Func<bool> condition, TimeSpan? timeout = null, [CallerArgumentExpression(nameof(condition))] string? description = null)
    {
        ArgumentNullException.ThrowIfNull(condition);
        if (!Run(timeout ?? DefaultTimeout, condition, nameof(timeout)))
            throw TimedOut(timeout ?? DefaultTimeout, description);
    }

    /// <summary>Runs the cluster until all running honest replicas have executed all commits and have the same state.</summary>
    /// <exception cref="TestKitException">That has not happened within a virtual minute.</exception>
    public void AdvanceUntilSameState() => PollUntil("all running replicas to have the same state", statuses =>
        statuses.Length > 0 && statuses.All(one => one is { StateDigest: { } digest }
            && one.Executed >= World.Chain.LastCommands && digest == statuses[0]?.StateDigest));

    /// <summary>Ends the scenario. The cluster has no threads, ports or files to release.</summary>
    public void Dispose() => _script.IsDisposed = true;

    internal ScriptedReplica Find(int replica, string parameter = "replica") => _replicas.ElementAtOrDefault(replica)
        ?? throw new ArgumentOutOfRangeException(parameter, replica, $"The replicas are 0 to {_replicas.Length - 1}.");

    /// <summary>Asks these replicas for their status, including the digest of the state.</summary>
    internal NodeStatus?[] AskStatus(IEnumerable<int> replicas) =>
        Begin(() => Task.WhenAll(replicas.Select(replica => Find(replica).Node.StatusAsync(_process)))).WaitForResponse();

    internal ClusterRequest<T> Request<T>(ClientCredentials? caller, int gateway, Func<IHotStuffClient, Task<T>> send) =>
        Begin(() => _clients.SendAsync(caller, Find(gateway, nameof(gateway)).Index, send));

    internal void Change(string what, Action change) => _script.Enter(() =>
    {
        change();
        World.Note(what);
    });

    private ClusterRequest<T> Begin<T>(Func<Task<T>> work) => new(this, _script.Begin(_process, work));

    private void Launch(int version)
    {
        _script.Enter(() =>
        {
            Array.ForEach(_replicas, replica => replica.Node.Start());
            if (version > World.Operator.Current.StateMachineVersion)
                World.Operator.Activate(version, activated: () => { });
        });
        PollUntil("the replicas to start", statuses =>
            !World.Operator.IsBusy && statuses.All(one => one?.PeersProven == _replicas.Length - 1)
            && _replicas.All(replica => replica.Status is { IsRemembering: false, IsIdle: true }));
    }

    private bool Run(TimeSpan duration, Func<bool> condition, string parameter = "duration")
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero, parameter);
        if (duration > MaxAdvance)
            throw new ArgumentOutOfRangeException(parameter, duration, $"The limit is one hour. Use {nameof(FastForward)} to pass more.");
        return _script.Run(duration, () =>
        {
            // Between two steps, because a probe processes a message on the sender's thread.
            while (_events.TryDequeue(out var next))
            {
                foreach (var actor in _subscribers.Where(one => one.Wants(next)).Select(one => one.Actor).Distinct())
                    actor.Tell(next, ActorRefs.NoSender);
            }

            return condition();
        });
    }

    private void PollUntil(string description, Func<NodeStatus?[], bool> condition)
    {
        for (var end = Now + DefaultTimeout; Now < end; Advance(Poll))
        {
            if (condition(AskStatus(Replicas.Where(replica => _replicas[replica] is { IsKilled: false, Node.IsByzantine: false }))))
                return;
        }

        throw TimedOut(DefaultTimeout, description);
    }

    private TestKitException TimedOut(TimeSpan timeout, string? description) => _script.Failure(string.Create(
        CultureInfo.InvariantCulture,
        $"Still waiting for {description} after {timeout.TotalSeconds} s: {string.Join(", ", _replicas.AsEnumerable())}."));
}
