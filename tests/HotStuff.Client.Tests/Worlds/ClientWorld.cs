using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Simulation;
using HotStuff.StateMachine;

namespace HotStuff.Client.Tests.Worlds;

/// <summary>
/// Real clients and four simulated replicas in one thread, for minutes of virtual time. Faults alternate with healthy periods. The seed
/// decides everything but keys and nonces, on which no order depends.
/// </summary>
internal sealed partial class ClientWorld
{
    private readonly SimulatedCluster _cluster;
    private readonly List<string> _log = [];
    private Exception? _failure;
    private bool _awaitsSalvage;

    private ClientWorld(int seed)
    {
        Dice = new Dice((ulong)seed);
        var protocol = Dice.Pick<string>([.. ProtocolRules.Names]);
        (Genesis, var keys) = KeyGenerator.Generate("world", 4, limits: new ProtocolLimits { MaxSessions = 16 }, protocol: protocol);
        var model = SimulatedKeys.Model(4, signedCommands: true);
        _cluster = new SimulatedCluster(
            4,
            new ReplicaOptions { Limits = Genesis.Limits },
            model with { Committee = Genesis.Committee, CreateVerifier = () => model.Verifiers!(Genesis.Committee, null!) },
            protocol: protocol);
        (Time, Verifier, Epochs) = (new VirtualTime(_cluster), new MessageVerifier(Genesis), new SignedEpochs(Genesis, keys, Dice));
        Gateways = [.. Replicas.Select(replica => new SimulatedGateway(this, replica))];
        _cluster.Crashed += replica => Gateways[replica.Node].Break();
        _cluster.Executed += (replica, block, _) => Epochs.Executed(replica, block);
        _cluster.Executed += (replica, _, results) => Gateways[replica.Node].Executed(results);
        _cluster.Start();
        Note(protocol);
    }

    public Dice Dice { get; }

    public Genesis Genesis { get; }

    public VirtualTime Time { get; }

    public MessageVerifier Verifier { get; }

    public SignedEpochs Epochs { get; }

    public IReadOnlyList<SimulatedGateway> Gateways { get; }

    private IReadOnlyList<SimulatedReplica> Replicas => _cluster.Replicas;

    /// <summary>Runs and checks a simulation, outside the test's synchronization context, and returns its log.</summary>
    public static Task<List<string>> RunAsync(int seed) => Task.Run(() =>
    {
        var world = new ClientWorld(seed);
        if (Record.Exception(world.Run) is { } failure)
            Assert.Fail($"seed {seed}: {failure}\n{string.Join('\n', world._log.TakeLast(40))}");
        return world._log;
    });

    /// <summary>Starts an async method. Its failure ends the run.</summary>
    public Task Start(Func<Task> work) => Time.Start(async () => _failure = await Record.ExceptionAsync(work) ?? _failure);

    public void Submit(SimulatedReplica gateway, CommandSegment segment)
    {
        if (!_awaitsSalvage)
            _cluster.Submit(gateway.Id, segment);
    }

    private void Run()
    {
        StartClients();
        Pass(1, 10);
        for (var faults = 0; faults < 3; faults++)
        {
            var fault = Dice.Pick<Action>([BreakConnections, CutOff, Crash, ChangeEpoch, LoseBlocks]);
            _healthy = null;
            Note(fault.Method.Name);
            fault();
            foreach (var replica in Replicas.Where(replica => !replica.IsUp))
                replica.Start();
            // Clients reconnect within 2 s.
            Pass(3, 5);
            RequireAnswers();
        }

        // Time for more than a hundred sessions on one connection.
        _isNight = Dice.Chance(200);
        Pass(_isNight ? 1400 : 0, _isNight ? 1500 : 30);
        RequireExactlyOnce();
    }

    private void BreakConnections()
    {
        // The results of a block are in flight at that moment.
        Action<SimulatedReplica, Block, IReadOnlyList<SegmentResults>> breaking = (replica, _, results) =>
        {
            if (results.Count > 0 && Dice.Chance(600))
                Gateways[replica.Node].Break();
        };
        _cluster.Executed += breaking;
        Pass(5, 15);
        _cluster.Executed = (_cluster.Executed - breaking)!;
    }

    private void CutOff()
    {
        var gateways = Gateways.Where(_ => Dice.Chance(700)).ToList();
        gateways.ForEach(gateway => gateway.IsCutOff = true);
        gateways.ForEach(gateway => gateway.Break());
        Pass(1, 50);
        gateways.ForEach(gateway => gateway.IsCutOff = false);
    }

    private void Crash()
    {
        foreach (var node in Dice.Some(Dice.Between(1, 4), 4))
            Replicas[node].CrashAfter(Dice.Below(50));
        Pass(5, 40);
        foreach (var replica in Replicas)
            replica.StayUp();
    }

    private void ChangeEpoch()
    {
        if (Dice.Chance(500))
            Dice.Pick(Replicas).Crash();
        Decide(salvage: null);
    }

    /// <summary>The power fails, all disks lose their last seconds, and operators salvage the chain.</summary>
    private void LoseBlocks()
    {
        var (disks, kept) = (Replicas.Select(replica => replica.Disk.Copy()).ToList(), _acknowledged.Count);
        Pass(1, 60);
        foreach (var replica in Replicas)
            replica.Crash();
        Pass(1, 3);
        _acknowledged.RemoveRange(kept, _acknowledged.Count - kept);
        _awaitsSalvage = true;
        foreach (var replica in Replicas)
        {
            replica.Replace(disks[replica.Node]);
            replica.Start();
        }

        Pass(0, 5);
        var highest = Replicas.Select(replica => replica.Replica.HighestCertified).MaxBy(certificate => certificate?.Step)!;
        Decide(new Salvage(Salvage.FirstView.Plus((long)_cluster.Now.TotalMicroseconds), highest));
        _awaitsSalvage = false;
    }

    private void Decide(Salvage? salvage)
    {
        var ending = _cluster.Latest;
        Epochs.Approve(id => Replicas[id.Index].IsUp, salvage);
        var change = ModelEpochs.Create(ending.Committee, [.. ending.Committee.Members], ending.Rules.Name, salvage);
        for (var attempt = 0; _cluster.Latest == ending; attempt++)
        {
            Assert.True(attempt < 60, "the epoch does not end");
            _cluster.Submit(Dice.Pick(Replicas).Id, change);
            Pass(1, 1);
        }
    }

    private void Pass(int least, int most) => RunUntil(() => false, Seconds(least, most));

    private bool RunUntil(Func<bool> isDone, TimeSpan limit)
    {
        _cluster.RunUntil(() => _failure is not null || isDone(), limit);
        Assert.True(Time.Stray is null, $"a client left the thread of its world: {Time.Stray}");
        Assert.True(_failure is null, _failure?.ToString());
        return isDone();
    }

    private TimeSpan Seconds(int least, int most) => TimeSpan.FromMilliseconds(Dice.Between(1000 * least, 1000 * most));

    private void Note(string text) => _log.Add($"{_cluster.Now} at height {Replicas.Max(replica => replica.State.Height.Number)}: {text}");
}
