namespace HotStuff.Simulation;

/// <summary>What a Byzantine client does.</summary>
internal enum ClientTactic
{
    /// <summary>Repeatedly re-signs one pending batch.</summary>
    SignAgain,

    /// <summary>Signs different commands, with different expiries, under one sequence number.</summary>
    Conflict,

    /// <summary>Signs batches that expire about when they would be proposed.</summary>
    Expire,
    Flood,
}

/// <summary>
/// A Byzantine client. It picks its gateways and its rate at random, and keeps attacking until the honest clients are done.
/// </summary>
internal sealed class HostileClient
{
    private const long FirstSession = 0xBAD0_0000_0000;
    private const long FarAhead = 1_000_000;
    private const int MaxFloodCommands = 8;

    // Six batches of this size exceed a node's default dissemination threshold.
    private const int LargeBytes = 60_000;
    private const int LargeBatches = 6;

    private readonly World _world;
    private readonly Dice _dice;
    private readonly IReadOnlyList<ClientTactic> _tactics;
    private readonly TimeSpan _period;
    private readonly int _retryPerMille;
    private readonly List<(SimulatedReplica Gateway, Session Session)> _targets = [];
    private long _sessions;
    private long _signatures;

    public HostileClient(World world, Fault.HostileClient fault)
    {
        _world = world;
        _dice = new Dice(fault.Chance);
        _tactics = fault.Tactics;
        _period = world.Plan.Delay * _dice.Pick([0.25, 0.25, 1, 8]);
        _retryPerMille = _dice.Pick([0, 0, 0, 500, 1000]);
        _sessions = (long)(fault.Chance & 0xFFFF) << 16;
        var replicas = world.Cluster.Replicas;
        var shared = _dice.Chance(500) ? new Session() : null;
        foreach (var node in _dice.Some(_dice.Chance(700) ? replicas.Count : _dice.Between(1, replicas.Count), replicas.Count))
            _targets.Add((replicas[node], shared ?? new Session()));
        world.Cluster.Schedule(fault.From, Start);
    }

    public bool HasRetired { get; set; }

    private void Start()
    {
        foreach (var (gateway, session) in _dice.Chance(300) ? _targets : [])
        {
            for (var i = 0; i < LargeBatches; i++)
                Submit(gateway, Next(session, FarAhead, commands: 1, LargeBytes));
        }

        Act();
    }

    private void Act()
    {
        if (HasRetired)
            return;
        foreach (var (gateway, session) in _targets.Where(target => target.Gateway.IsUp))
            Submit(gateway, Make(_dice.Pick(_tactics), gateway, session));
        _world.Cluster.Schedule(_period, Act);
    }

    private CommandBatch Make(ClientTactic tactic, SimulatedReplica gateway, Session session)
    {
        var soon = gateway.Committed.Count + _dice.Below(6);
        if (tactic == ClientTactic.Expire)
            return Next(session, soon, commands: 1, padding: 0);
        if (tactic == ClientTactic.Flood)
            return Next(session, FarAhead, _dice.Between(1, MaxFloodCommands), padding: 0);
        if (session.Waiting is not { } waiting || waiting.Client != session.Signer!.Client
            || gateway.State.FindResults(waiting) is not null)
        {
            return session.Waiting = Next(session, FarAhead, commands: 1, padding: 0);
        }

        return tactic == ClientTactic.SignAgain
            ? Sign(session, waiting.FirstSequence, FarAhead + ++_signatures, commands: 1, padding: 0)
            : Sign(session, waiting.FirstSequence, _dice.Chance(500) ? FarAhead : soon, _dice.Pick([1, 1, 2]), _dice.Below(4));
    }

    /// <summary>
    /// Signs a session's next batch. The session is replaced before it exceeds the client window, so that its commands execute even if
    /// earlier ones have expired.
    /// </summary>
    private CommandBatch Next(Session session, long validUntil, int commands, int padding)
    {
        if (session.Signer is null || session.Given + (2 * MaxFloodCommands) > _world.Cluster.Options.Limits.ClientWindow)
        {
            session.Signer = new ModelClientSigner(_world.Cluster.Keys.Committee.Chain, FirstSession + ++_sessions);
            session.Given = 0;
        }

        session.Given += commands;
        return Sign(session, session.Given - commands + 1, validUntil, commands, padding);
    }

    private CommandBatch Sign(Session session, long first, long validUntil, int commands, int padding) => CommandBatch.Create(
        _world.Cluster.Keys.Committee.Chain, session.Signer!, first, new Height(validUntil),
        [.. Enumerable.Repeat(Flooder.MadeUp(padding), commands)]);

    /// <summary>
    /// Hands a batch directly to a gateway. The attacker controls the arrival time, so the simulated network neither delays nor loses its
    /// batches.
    /// </summary>
    private void Submit(SimulatedReplica gateway, CommandBatch batch)
    {
        _world.Counters.ByzantineActs++;
        _world.Submit(gateway, batch, isRetry: _dice.Chance(_retryPerMille));
    }

    private sealed class Session
    {
        public ModelClientSigner? Signer { get; set; }

        public long Given { get; set; }

        public CommandBatch? Waiting { get; set; }
    }
}
