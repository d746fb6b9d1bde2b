using HotStuff.StateMachine;

namespace HotStuff.Simulation;

/// <summary>An honest client. It retries at other gateways and accepts f+1 matching replies.</summary>
internal sealed class WorldClient
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(30);

    private readonly World _world;
    private readonly ClientPlan _plan;
    private readonly Dice _dice;
    private readonly ModelClientSigner _signer;
    private readonly Fault.Pipelining? _pipelining;
    private readonly Dictionary<long, Request> _inFlight = [];
    private readonly int _rounds;
    private int _round;
    private long _sequence;

    public WorldClient(World world, ClientPlan plan, Dice dice)
    {
        _world = world;
        _plan = plan;
        _dice = dice;
        _rounds = plan.Commands.Length + 1 + world.Plan.Faults.Sum(RoundsAfterGst);
        _pipelining = world.Plan.Faults.OfType<Fault.Pipelining>().FirstOrDefault();
        _signer = new ModelClientSigner(world.Cluster.Keys.Committee.Chain, plan.Client);
    }

    public ClientId Id => _signer.Client;

    /// <summary>Whether all commands have a response, including those that the client sends after GST.</summary>
    public bool IsDone => _inFlight.Count == 0 && _round == _rounds;

    public void Start() => ThinkThenSubmit();

    /// <summary>Counts a replica's reply. A result is accepted when f+1 validators of one epoch have sent it.</summary>
    public void Hear(SimulatedReplica replica, SimulatedEpoch epoch, long sequence, ReadOnlyMemory<byte> result)
    {
        if (!_inFlight.TryGetValue(sequence, out var request) || !epoch.Committee.Contains(replica.Id))
            return;
        request.Replies[replica.Node] = (epoch.Committee.Epoch, result);
        if (request.Replies.Values.Count(other => other.Epoch == epoch.Committee.Epoch && other.Result.Span.SequenceEqual(result.Span))
            < epoch.Committee.OneHonest)
        {
            return;
        }

        _inFlight.Remove(sequence);
        _world.Tracer?.Client(_plan.Client, $"has its answer to {sequence}");
        _world.ClientRecord.Answered(Id, sequence, result, request.HighestAtSubmission);
        _world.Liveness.HasChanged = true;
        if (_inFlight.Count == 0 && !IsDone)
            ThinkThenSubmit();
    }

    /// <summary>
    /// The additional rounds of commands that the client sends after GST because of a fault. An attack takes some views to build up, and
    /// honest commands must still be arriving then.
    /// </summary>
    private static int RoundsAfterGst(Fault fault) => fault switch
    {
        Fault.Load load => load.Commands,
        Fault.HostileClient or Fault.Byzantine { Behaviour: Improviser.Name } => 3,
        _ => 0,
    };

    private void ThinkThenSubmit()
    {
        var after = _round < _plan.Commands.Length ? _plan.Commands[_round]
            : _world.Plan.Gst > _world.Cluster.Now ? _world.Plan.Gst - _world.Cluster.Now
            : TimeSpan.Zero;
        _world.Cluster.Schedule(after, SubmitRound);
    }

    private void SubmitRound()
    {
        _round++;
        var batches = _pipelining is null ? 1 : _dice.Between(1, _pipelining.Batches);
        // Large batches are sent only once, after GST, to keep the run short. They all go to one gateway, so that it uses its lane.
        var padding = _round == _plan.Commands.Length + 1 ? _pipelining?.Padding ?? 0 : 0;
        var gateway = _dice.Below(_world.Cluster.Replicas.Count);
        for (var i = 0; i < batches; i++)
            Submit(padding, padding > 0 ? gateway : gateway + i);
    }

    /// <summary>Submits the next batch. It ends with an increment, whose result <see cref="ClientRecord"/> checks.</summary>
    private void Submit(int padding, int gateway)
    {
        ReadOnlyMemory<byte> increment = KeyValueCommand.Increment("count"u8, 1);
        var batch = CommandBatch.Create(
            _world.Cluster.Keys.Committee.Chain, _signer, _sequence + 1, new Height(long.MaxValue),
            padding > 0 ? [new byte[padding], increment] : [increment]);
        _sequence += batch.Count;
        _inFlight.Add(batch.FirstSequence, new Request(_world.ClientRecord.Given()));
        _world.Invariants.Gives(batch);
        _world.Liveness.Given(Id, _sequence);
        _world.Tracer?.Client(_plan.Client, $"gives {MessageLabels.Of(batch)}");
        Send(batch, gateway, isRetry: false);
    }

    private void Send(CommandBatch batch, int gateway, bool isRetry)
    {
        var replica = _world.Cluster.Replicas[gateway % _world.Cluster.Replicas.Count];
        if (!_world.Network.Loses())
            _world.Cluster.Schedule(_world.Network.Latency(), () => _world.Submit(replica, batch, isRetry));
        _world.Cluster.Schedule(RetryAfter, () =>
        {
            if (!_inFlight.ContainsKey(batch.FirstSequence))
                return;
            _world.Counters.Resends++;
            Send(batch, gateway + 1, isRetry: true);
        });
    }

    private sealed record Request(long HighestAtSubmission)
    {
        public Dictionary<int, (Epoch Epoch, ReadOnlyMemory<byte> Result)> Replies { get; } = [];
    }
}
