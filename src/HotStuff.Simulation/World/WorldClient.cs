using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Simulation;

/// <summary>A sequential client that retries at other gateways and accepts f+1 matching replies.</summary>
internal sealed class WorldClient
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(30);

    private readonly World _world;
    private readonly ClientPlan _plan;
    private readonly Dice _dice;
    private readonly ModelClientSigner _signer;
    private readonly (Epoch Epoch, ReadOnlyMemory<byte> Result)?[] _answers;
    private readonly int _commands;
    private CommandSegment? _waiting;
    private long _highestAtGiving;
    private int _gateway;
    private int _given;

    public WorldClient(World world, ClientPlan plan, Dice dice)
    {
        _world = world;
        _plan = plan;
        _dice = dice;
        _commands = plan.Commands.Length + 1 + world.Plan.Faults.OfType<Fault.Load>().Sum(load => load.Commands);
        _answers = new (Epoch, ReadOnlyMemory<byte>)?[world.Cluster.Replicas.Count];
        _signer = new ModelClientSigner(world.Cluster.Keys.Committee.Chain, plan.Client);
    }

    public ClientId Id => _signer.Client;

    /// <summary>Includes the extra command after GST.</summary>
    public bool IsDone => _waiting is null && _given == _commands;

    public void Start() => ThinkThenGive();

    private void ThinkThenGive()
    {
        var after = _given < _plan.Commands.Length ? _plan.Commands[_given]
            : _world.Plan.Gst > _world.Cluster.Now ? _world.Plan.Gst - _world.Cluster.Now
            : TimeSpan.Zero;
        _world.Cluster.Schedule(after, Give);
    }

    private void Give()
    {
        _given++;
        _waiting = CommandSegment.Create(
            _world.Cluster.Keys.Committee.Chain, _signer, _given, new Height(long.MaxValue), [KeyValueCommand.Increment("count"u8, 1)]);
        _world.Invariants.Gives(_waiting);
        _highestAtGiving = _world.History.Given();
        _gateway = _dice.Below(_answers.Length);
        _world.Liveness.Given(Id, _given);
        Array.Clear(_answers);
        _world.Tracer?.Client(_plan.Client, $"gives {MessageLabels.Of(_waiting)}");
        Ask(_waiting);
    }

    private void Ask(CommandSegment segment)
    {
        if (_waiting != segment)
            return;
        var gateway = _world.Cluster.Replicas[_gateway++ % _answers.Length];
        if (!_world.Network.Loses())
            _world.Cluster.Schedule(_world.Network.Latency(), () => Arrive(gateway, segment));
        _world.Cluster.Schedule(Patience, () =>
        {
            if (_waiting == segment)
                _world.Counters.Resends++;
            Ask(segment);
        });
    }

    private void Arrive(SimulatedReplica gateway, CommandSegment segment)
    {
        if (!gateway.IsUp)
            return;
        if (gateway.State.FindResults(segment) is { } known)
            _world.Answer(gateway, known);
        else
            gateway.Advance(new ReplicaEvent.CommandsArrived([segment], PassedOn: false));
    }

    /// <summary>The f+1 replies must come from validators of one epoch.</summary>
    public void Hear(SimulatedReplica replica, SimulatedEpoch epoch, long sequence, ReadOnlyMemory<byte> result)
    {
        if (_waiting is null || sequence != _waiting.FirstSequence || !epoch.Committee.Contains(replica.Id))
            return;
        _answers[replica.Node] = (epoch.Committee.Epoch, result);
        var alike = 0;
        foreach (var answer in _answers)
        {
            if (answer is { } other && other.Epoch == epoch.Committee.Epoch && other.Result.Span.SequenceEqual(result.Span))
                alike++;
        }

        if (alike < epoch.Committee.OneHonest)
            return;
        _waiting = null;
        _world.Tracer?.Client(_plan.Client, $"has its answer to {sequence}");
        _world.History.Answered(Id, sequence, result, _highestAtGiving);
        _world.Liveness.HasChanged = true;
        if (!IsDone)
            ThinkThenGive();
    }
}
