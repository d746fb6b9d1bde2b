using System.Collections.Immutable;
using HotStuff.Signer;
using HotStuff.StateMachine;

namespace HotStuff.Simulation;

/// <summary>Runs a replica against a simulated network, disk and clock.</summary>
internal sealed partial class SimulatedReplica
{
    /// <summary>The rate of an accurate <see cref="Clock"/>.</summary>
    public const int RightClock = 1000;

    /// <summary>A clock's maximum lead over virtual time.</summary>
    internal static readonly TimeSpan MaxAhead = TimeSpan.FromSeconds(7);

    internal static readonly DateTimeOffset FirstDay = DateTimeOffset.UnixEpoch.AddDays(2);

    private readonly SimulatedCluster _cluster;
    private readonly Dictionary<Refusal, int> _refusals = [];
    private readonly long[] _timers = new long[Enum.GetValues<TimerKind>().Length];
    private readonly List<BatchResults> _replies = [];
    private readonly Queue<ConsensusMessage> _echoes = [];
    private Succession _succession;
    private ReplicaDriver? _driver;
    private ByzantineContext _context = null!;
    private long _timer;
    private int? _effectsToCrash;
    private bool _crashesUnflushed;
    private GroupCommit _group = new();
    private bool _isWriteDurable;

    internal SimulatedReplica(SimulatedCluster cluster, ReplicaId id, int node)
    {
        _cluster = cluster;
        Id = id;
        Node = node;
        Disk = new SimulatedDisk(cluster.Keys.Committee.Chain);
        Epoch = cluster.Epochs.At(Consensus.Epoch.Genesis);
        _succession = new Succession(id);
        Sync = new SimulatedSync(cluster, this);
    }

    /// <summary>The replica's id.</summary>
    public ReplicaId Id { get; }

    /// <summary>Its index in <see cref="SimulatedCluster.Replicas"/>, which distinguishes twins.</summary>
    public int Node { get; }

    /// <summary>Its latest epoch.</summary>
    public SimulatedEpoch Epoch { get; private set; }

    /// <summary>Whether it belongs to its epoch's committee.</summary>
    public bool IsValidator => Epoch.Committee.Contains(Id);

    /// <summary>Its Byzantine behaviour; null if honest.</summary>
    public IBehaviour? Behaviour { get; set; }

    /// <summary>Clock rate in milliseconds per second, at least 1. Faster clocks shorten timers.</summary>
    public int Clock { get; set; } = RightClock;

    /// <summary>Draws the durations of fsyncs and mailbox waits; null while both take no time.</summary>
    internal (Func<TimeSpan> Flush, Func<TimeSpan> Mailbox)? Stall { get; set; }

    /// <summary>Converts a local duration to virtual time.</summary>
    internal TimeSpan Lasting(TimeSpan duration) => new(duration.Ticks * RightClock / Clock);

    /// <summary>
    /// Its wall clock, which leads by up to <see cref="MaxAhead"/> and jumps forward or back every twenty seconds. Skew beyond
    /// <see cref="ReplicaOptions.ClockTolerance"/> counts as faulty.
    /// </summary>
    public DateTimeOffset TimeOfDay
    {
        get
        {
            var settings = (int)_cluster.Now.TotalSeconds / 20;
            var ahead = ((3 * Node) + (5 * settings)) % (MaxAhead.TotalSeconds + 1);
            return FirstDay + _cluster.Now + TimeSpan.FromSeconds(ahead) + ClockSet;
        }
    }

    /// <summary>Its settings, applied at its next start. By default, dissemination and adaptive timeouts are off.</summary>
    internal DriverSettings Settings { get; set; }

    private ClockReading Now => new(new TimeSpan(_cluster.Now.Ticks * Clock / RightClock), TimeOfDay);

    /// <summary>The injected clock offset.</summary>
    internal TimeSpan ClockSet { get; set; }

    /// <summary>Its persistent state.</summary>
    public SimulatedDisk Disk { get; private set; }

    internal SimulatedSync Sync { get; }

    /// <summary>Its signer process, if any. Byzantine behaviours bypass it.</summary>
    internal RecordedSigner? Signer { get; private set; }

    /// <summary>Whether the replica is running.</summary>
    public bool IsUp => _driver is not null;

    /// <summary>The protocol status; only while it runs.</summary>
    public ProtocolStatus Status => Replica.Status;

    /// <summary>The protocol's state machine; only while it runs.</summary>
    public Replica Replica => _driver?.Replica ?? throw new InvalidOperationException($"{Id} is down");

    /// <summary>The last view entered.</summary>
    public View View { get; private set; }

    /// <summary>The replicated state.</summary>
    public ReplicatedState State { get; private set; } = null!;

    /// <summary>Committed blocks on disk, oldest first.</summary>
    public IReadOnlyList<Block> Committed => Disk.Committed;

    /// <summary>Command results since the last start.</summary>
    public IReadOnlyList<BatchResults> Replies => _replies;

    /// <summary>Counts of rejected inputs by reason, across restarts.</summary>
    public IReadOnlyDictionary<Refusal, int> Refusals => _refusals;

    /// <summary>Starts the replica from its disk.</summary>
    public void Start()
    {
        Epoch = _cluster.Epochs.At(Disk.Record?.Epoch ?? Consensus.Epoch.Genesis);
        _succession = new Succession(Id);
        foreach (var end in Disk.Ends)
            _succession.Note(end);
        _driver = new ReplicaDriver(Recover(stoppedCleanly: false), Settings, Now) { Intercept = Intercept };
        _replies.Clear();
        Execute(Disk.Committed);
        Advance(new ReplicaEvent.Started());
        _cluster.UpdateLinks();
        foreach (var peer in _cluster.Replicas)
        {
            if (peer.Id == Id || !peer.IsUp || !_cluster.Connects(Node, peer.Node))
                continue;
            Advance(new ReplicaEvent.PeerAuthenticated(peer.Id));
            peer.Advance(new ReplicaEvent.PeerAuthenticated(Id));
        }
    }

    private void Execute(IEnumerable<Block> blocks)
    {
        State = new ReplicatedState(new KeyValueStore(), _cluster.Options.Limits) { LimitsIn = epoch => _cluster.Epochs.At(epoch).Limits };
        foreach (var block in blocks)
            State.Execute(block);
    }

    /// <summary>Stops the replica immediately, keeping its disk.</summary>
    public void Crash()
    {
        if (_driver is null)
            return;
        DropQueues();
        Sync.Crash();
        _driver = null;
        _effectsToCrash = null;
        Array.Clear(_timers);
        _cluster.UpdateLinks();
        _cluster.Crashed(this);
    }

    /// <summary>
    /// Crashes after <paramref name="effects"/> more effects; immediately for 0. With <paramref name="whenUnflushed"/>, effects count only
    /// while writes are not yet fsynced.
    /// </summary>
    public void CrashAfter(int effects, bool whenUnflushed = false)
    {
        if (effects == 0)
            Crash();
        else if (IsUp)
            (_effectsToCrash, _crashesUnflushed) = (effects, whenUnflushed);
    }

    /// <summary>Replaces a stopped replica's disk, like restoring a backup.</summary>
    public void Replace(SimulatedDisk disk)
    {
        if (IsUp)
            throw new InvalidOperationException($"{Id} is running, so its disk cannot be replaced");
        Disk = disk;
    }

    /// <summary>Cancels <see cref="CrashAfter"/>.</summary>
    public void StayUp() => _effectsToCrash = null;

    /// <summary>Handles an event and performs its effects.</summary>
    public void Advance(ReplicaEvent happened)
    {
        if (_driver is null)
            return;
        foreach (var effect in _driver.Handle(happened, Now))
        {
            if (!WaitsForDisk(effect) && !Do(effect))
                return;
        }

        Continue();
    }

    private ImmutableArray<Effect> Intercept(ReplicaEvent happened, ImmutableArray<Effect> effects)
    {
        _cluster.Observe(this, happened, effects);
        return Behaviour is null ? effects : [.. Behaviour.Instead(_context, happened, effects)];
    }

    private void Continue()
    {
        if (_echoes.TryDequeue(out var own))
            Advance(new ReplicaEvent.Echoed(own));
        else
            StartWrite();
    }

    private void Begin(Effect.BeginEpoch begin)
    {
        var before = Epoch.Committee;
        var opening = Block.Opening(before.Chain, begin.Closing);
        Epoch = _cluster.Epochs.After(begin.Certificate, begin.Closing);
        Disk.Begin(opening, begin.Handover);
        State.Execute(opening);
        _cluster.Executed(this, opening, []);
        _succession.Note(begin.Handover);
        Array.Clear(_timers);
        var firstInputs = _driver!.BeginEpoch(Recover(stoppedCleanly: begin.KnowsItsPast), begin, Now);
        // Send the handover to the validators that have just joined, since they may not learn of the epoch otherwise.
        foreach (var joined in Epoch.Committee.Validators.Where(validator => validator != Id && !before.Contains(validator)))
            _cluster.Send(Node, joined, new Posted(new EpochEnd(Id, begin.Handover)));
        foreach (var input in firstInputs)
            Advance(input);
    }

    private void Answer(ReplicaId to, ConsensusMessage? answer)
    {
        if (answer is not null)
            _cluster.Send(Node, to, new Posted(answer));
    }

    private Replica Recover(bool stoppedCleanly)
    {
        _echoes.Clear();
        var signer = Id.Index < _cluster.Keys.Signers.Count ? _cluster.Keys.Signers[Id.Index] : new ModelSigner(Id);
        if (_cluster.HasSigners)
            Signer ??= new RecordedSigner(signer, _cluster.Keys.Committee.Chain);
        var recovered = Disk.Recover() with { Inquiry = _cluster.NextInquiry(), StoppedCleanly = stoppedCleanly };
        var options = _cluster.Options with { Limits = Epoch.Limits };
        var replica = new Replica(Epoch.Committee, Epoch.Rules, Epoch.Leaders, Signer ?? signer, options, recovered);
        _context = new ByzantineContext(Epoch.Committee, Epoch.Rules, Epoch.Leaders, signer, replica, options);
        return replica;
    }

    internal void Receive(Posted posted, ReplicaId sender)
    {
        if (_driver is null)
            return;
        if (posted.Message is DisseminationMessage dissemination)
        {
            if (dissemination is not LaneBatch batch
                || Epoch.Verifier.Verify(new Unverified<CommandBatch>(batch.Batch)).Value is not null)
                Advance(new ReplicaEvent.DisseminationReceived(sender, dissemination));
            return;
        }

        if (posted.Message is ConsensusMessage message && message.Epoch != Epoch.Committee.Epoch)
        {
            Count(Refusal.WrongEpoch);
            Answer(sender, _succession.AnswerTo(Epoch.Committee, sender, message, _cluster.Now));
            return;
        }

        if (posted.Message is Effect.Forward isForwarded)
            Answer(sender, _succession.AnswerTo(isForwarded.Batches));

        if (posted.Open(Epoch.Verifier, out var refusal) is { } happened)
            Enqueue(happened);
        else
            Count(refusal);
    }

    /// <summary>Returns false if the replica crashes first.</summary>
    private bool Do(Effect effect)
    {
        if (_effectsToCrash is { } left && (!_crashesUnflushed || Disk.Unflushed > 0))
        {
            if (left == 0)
            {
                Crash();
                return false;
            }

            _effectsToCrash = left - 1;
        }

        Perform(effect);
        return true;
    }

    private void Perform(Effect effect)
    {
        _cluster.Doing(this, effect);
        Interpret(effect);
    }

    private void Soon(ReplicaEvent happened) => Schedule(TimeSpan.Zero, () => Advance(happened));

    /// <summary>A crash or epoch change cancels the action.</summary>
    private void Schedule(TimeSpan after, Action action)
    {
        var life = _driver?.Replica;
        _cluster.Schedule(after, () =>
        {
            if (life == _driver?.Replica)
                action();
        });
    }

    internal void Count(Refusal reason) => _refusals[reason] = _refusals.GetValueOrDefault(reason) + 1;
}

/// <summary>A simulated signer process. Its signing record survives replica crashes.</summary>
internal sealed class RecordedSigner(IReplicaSigner signer, ChainId chain) : IReplicaSigner
{
    private SigningRecord _record = SigningRecord.Empty;

    public ReplicaId Replica => signer.Replica;

    public int Refusals { get; private set; }

    public Signature SignShare(ReadOnlySpan<byte> statement) => MaySign(statement) ? signer.SignShare(statement) : Signature.None;

    public Signature Sign(ReadOnlySpan<byte> statement) => MaySign(statement) ? signer.Sign(statement) : Signature.None;

    private bool MaySign(ReadOnlySpan<byte> bytes)
    {
        if (StatementKind.Of(bytes) is { } kind
            && (kind.Policy == SigningPolicy.Free
                || (RecordedStatement.TryRead(chain, kind, bytes) is { } statement && _record.Add(statement, out _record) is null)))
        {
            return true;
        }

        Refusals++;
        return false;
    }
}
