using System.Collections.Immutable;
using HotStuff.StateMachine;

namespace HotStuff.Simulation;

/// <summary>A message in the simulated network.</summary>
/// <param name="From">The sender.</param>
/// <param name="To">The receiver.</param>
/// <param name="Message">
/// A <see cref="ConsensusMessage"/>, <see cref="Effect.Forward"/> or <see cref="Effect.FetchBlocks"/> (request or response).
/// </param>
/// <param name="FromNode">The sender's index in <see cref="SimulatedCluster.Replicas"/>.</param>
/// <param name="ToNode">The receiver's index in <see cref="SimulatedCluster.Replicas"/>.</param>
internal readonly record struct Envelope(ReplicaId From, ReplicaId To, object Message, int FromNode, int ToNode)
{
    /// <summary>The actual request or response behind an <see cref="Effect.FetchBlocks"/>.</summary>
    internal Sync.SyncMessage? Sync { get; init; }
}

/// <summary>
/// A deterministic, single-threaded cluster in virtual time. Replicas, verifiers and state machines are real; network, timers and disks are
/// simulated.
/// </summary>
internal sealed class SimulatedCluster
{
    // A limit on the messages in flight, far above the load of any healthy cluster.
    private const int MaxInFlight = 100_000;

    private readonly PriorityQueue<Action, Moment> _agenda = new();
    private readonly List<SimulatedReplica> _replicas;
    private long _order;
    private long _inquiries;

    /// <summary>Creates a cluster without starting it.</summary>
    /// <param name="size">At least 1.</param>
    /// <param name="options">Null for defaults.</param>
    /// <param name="keys">Null for simulated signatures.</param>
    /// <param name="latency">Null for 1 ms.</param>
    /// <param name="protocol">One of <see cref="ProtocolRules.Names"/>.</param>
    /// <param name="leaders">Null for round-robin.</param>
    /// <param name="twins">Replicas that run twice with the same keys.</param>
    /// <param name="rules">Overrides <paramref name="protocol"/>.</param>
    public SimulatedCluster(
        int size,
        ReplicaOptions? options = null,
        SimulatedKeys? keys = null,
        TimeSpan? latency = null,
        string protocol = "chained",
        Func<Committee, ILeaderElection>? leaders = null,
        IReadOnlyList<ReplicaId>? twins = null,
        IProtocolRules? rules = null)
    {
        Rules = rules ?? ProtocolRules.Create(protocol) ?? throw new ArgumentException($"no such protocol: {protocol}", nameof(protocol));
        Options = options ?? new ReplicaOptions();
        Keys = keys
            ?? SimulatedKeys.Model(
                size, Options.Limits.SignedCommands, Rules.CommitsInOneRound ? Resilience.OneFifth : Resilience.OneThird);
        var fixedLatency = latency ?? TimeSpan.FromMilliseconds(1);
        Latency = _ => fixedLatency;
        leaders = OneOfEachView(leaders ?? (committee => new RoundRobin(committee)));
        var first = new SimulatedEpoch(Keys.Committee, Rules, leaders(Keys.Committee), Keys.CreateVerifier()) { Limits = Options.Limits };
        Epochs = new SimulatedEpochs(first, leaders, name => rules ?? ProtocolRules.Create(name) ?? Rules, Keys);
        Checkpoints = new SimulatedCheckpoints(this);
        Inquires = twins is not { Count: > 0 };
        _replicas = [.. Keys.Committee.Validators.Concat(twins ?? []).Select((id, node) => new SimulatedReplica(this, id, node))];
    }

    /// <summary>The first epoch's protocol variant.</summary>
    public IProtocolRules Rules { get; }

    /// <summary>The first epoch's leader election.</summary>
    public ILeaderElection Leaders => Epochs.At(Epoch.Genesis).Leaders;

    /// <summary>The latest epoch that any replica has begun.</summary>
    public SimulatedEpoch Latest => Epochs.Latest;

    /// <summary>
    /// Whether replicas send recovery requests before signing. Off with twins, which would discover each other's signatures.
    /// </summary>
    public bool Inquires { get; set; }

    /// <summary>Snapshot interval in blocks. Older blocks are pruned; null keeps all.</summary>
    internal int? KeptBlocks { get; init; }

    internal SimulatedCheckpoints Checkpoints { get; }

    /// <summary>Whether replicas use signer processes.</summary>
    internal bool HasSigners { get; init; }

    /// <summary>The replicas by index, followed by their twins.</summary>
    public IReadOnlyList<SimulatedReplica> Replicas => _replicas;

    /// <summary>The first epoch's keys.</summary>
    public SimulatedKeys Keys { get; }

    /// <summary>The replica options.</summary>
    public ReplicaOptions Options { get; }

    /// <summary>Virtual time since the start.</summary>
    public TimeSpan Now { get; private set; }

    /// <summary>Selects messages to deliver; by default all.</summary>
    public Func<Envelope, bool> Deliver { get; set; } = _ => true;

    /// <summary>Selects messages to deliver again, with their own latency; by default none.</summary>
    public Func<Envelope, bool> Duplicate { get; set; } = _ => false;

    /// <summary>Each message's non-negative delay. Differing delays reorder messages.</summary>
    public Func<Envelope, TimeSpan> Latency { get; set; }

    /// <summary>Whether two nodes complete a handshake when one starts; by default true.</summary>
    public Func<int, int, bool> Connects { get; set; } = (_, _) => true;

    /// <summary>Called for each sent message.</summary>
    public Action<Envelope> Watch { get; set; } = _ => { };

    /// <summary>Called for each delivered message, with its send time.</summary>
    public Action<Envelope, TimeSpan>? Arrived { get; set; }

    /// <summary>Called for each event, before its effects run.</summary>
    public Action<SimulatedReplica, ReplicaEvent, ImmutableArray<Effect>> Observe { get; set; } = (_, _, _) => { };

    /// <summary>Called before each effect, including Byzantine ones.</summary>
    public Action<SimulatedReplica, Effect> Doing { get; set; } = (_, _) => { };

    /// <summary>Called after each block executes.</summary>
    public Action<SimulatedReplica, Block, IReadOnlyList<BatchResults>> Executed { get; set; } = (_, _, _) => { };

    /// <summary>Called after a crash, before any writes are lost.</summary>
    public Action<SimulatedReplica> Crashed { get; set; } = _ => { };

    internal SimulatedEpochs Epochs { get; }

    /// <summary>Adds replicas that belong to no committee yet, before the cluster starts.</summary>
    public void AddReplicas(int count)
    {
        for (; count > 0; count--)
            _replicas.Add(new SimulatedReplica(this, new ReplicaId(_replicas.Count), _replicas.Count));
    }

    /// <summary>Starts all replicas.</summary>
    public void Start()
    {
        foreach (var replica in Replicas)
            replica.Start();
    }

    /// <summary>Submits a batch as a gateway would, dropping it if verification fails.</summary>
    public void Submit(ReplicaId gateway, CommandBatch batch)
    {
        var replica = Replicas[gateway.Index];
        if (replica.Epoch.Verifier.Verify(new Unverified<CommandBatch>(batch)).Value is { } verified)
            replica.Advance(new ReplicaEvent.CommandsArrived([verified.Value], IsForwarded: false));
    }

    /// <summary>Advances virtual time.</summary>
    public void Run(TimeSpan duration) => RunUntil(() => false, duration);

    /// <summary>Runs until <paramref name="done"/> holds; false if <paramref name="limit"/> expires first.</summary>
    public bool RunUntil(Func<bool> done, TimeSpan limit)
    {
        var end = Now + limit;
        while (!done())
        {
            if (!_agenda.TryPeek(out _, out var next) || next.At > end.Ticks)
            {
                Now = end;
                return done();
            }

            var action = _agenda.Dequeue();
            Now = new TimeSpan(next.At);
            action();
        }

        return true;
    }

    /// <summary>
    /// Sends a <see cref="ConsensusMessage"/> or <see cref="Effect.Forward"/> in any replica's name, subject to <see cref="Deliver"/>.
    /// </summary>
    public void Send(ReplicaId from, ReplicaId to, object message) => Send(from.Index, to, new Posted(message, from));

    /// <summary>Schedules an action after a non-negative delay.</summary>
    public void Schedule(TimeSpan after, Action action) => _agenda.Enqueue(action, new Moment(Now.Ticks + after.Ticks, _order++));

    /// <summary>
    /// The nonce for the recovery requests of a replica's start; null if recovery is off. Nonces rise by two, because a recovery that
    /// restarts uses the next number.
    /// </summary>
    internal UInt128? NextInquiry() => Inquires ? (UInt128)(_inquiries += 2) : null;

    /// <summary>Tells the replicas which of their peers are running, after one has started or crashed.</summary>
    internal void UpdateLinks()
    {
        var running = _replicas.Where(replica => replica.IsUp).DistinctBy(replica => replica.Id).ToList();
        foreach (var replica in running)
        {
            replica.Advance(new ReplicaEvent.LinksChanged(running.Where(peer => peer != replica)
                .ToDictionary(peer => peer.Id, peer => peer.Settings.SpreadAbove > 0 ? PeerLanes.Reads : PeerLanes.Whole)));
        }
    }

    internal void Send(int from, ReplicaId to, Posted posted)
    {
        for (var node = 0; node < Replicas.Count; node++)
        {
            var receiver = Replicas[node];
            if (receiver.Id != to || node == from)
                continue;
            var envelope = new Envelope(Replicas[from].Id, to, posted.Message, from, node) { Sync = posted.Sync?.Message };
            Watch(envelope);
            if (!Deliver(envelope))
                continue;
            Put(envelope, receiver, posted);
            if (Duplicate(envelope))
                Put(envelope, receiver, posted);
        }
    }

    private void Put(Envelope envelope, SimulatedReplica receiver, Posted posted)
    {
        if (_agenda.Count > MaxInFlight)
            throw new InvariantBrokenException(
                "BoundedState",
                $"{MaxInFlight} messages are in flight: replicas keep responding to each other, most recently with {envelope.Message}");
        var sent = Now;
        Schedule(Latency(envelope), () =>
        {
            if (!receiver.IsUp)
                return;
            Arrived?.Invoke(envelope, sent);
            if (posted.Sync is { } packet)
                receiver.Sync.Receive(packet, envelope.From);
            else
                receiver.Receive(posted, envelope.From);
        });
    }

    /// <summary>
    /// Replaces an election that excludes leaders by round robin in the one-round protocol, which needs a fixed leader per view
    /// (<see cref="LeaderElections.DefaultOf"/>).
    /// </summary>
    private static Func<Committee, ILeaderElection> OneOfEachView(Func<Committee, ILeaderElection> leaders) => committee =>
    {
        var wanted = leaders(committee);
        return committee.Resilience == Resilience.OneFifth && wanted is Shuffled or Reputation ? new RoundRobin(committee) : wanted;
    };

    /// <summary>A virtual time; scheduling order breaks ties.</summary>
    private readonly record struct Moment(long At, long Order) : IComparable<Moment>
    {
        public int CompareTo(Moment other) => At != other.At ? At.CompareTo(other.At) : Order.CompareTo(other.Order);
    }
}
