using HotStuff.Consensus;
using static HotStuff.Consensus.Tests.Scenario;

namespace HotStuff.Simulation.Tests;

/// <summary>A change that gets no quorum is dropped, and one that is only unlucky is not.</summary>
[Trait("Run", "long")]
public sealed class FailingChangeTests
{
    private readonly List<(int Replica, TimeSpan Pause)> _drops = [];
    private SimulatedCluster _cluster = null!;
    private int _upgraded = int.MaxValue;
    private int _sequence;

    public static TheoryData<string> Protocols => [.. ProtocolRules.Names];

    [Theory]
    [MemberData(nameof(Protocols))]
    public void Commands_continue_before_and_after_a_change_without_a_quorum_is_dropped(string protocol)
    {
        Start(protocol);
        _upgraded = 2;
        Submit(Change());

        Order(5 * Second);
        Assert.Empty(_drops);
        OrderFor(60 * Second);

        Assert.Equal([0, 1], _drops.Select(drop => drop.Replica).Order());
        Order(Second / 10);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void An_idle_chain_drops_the_change_too_and_takes_it_again_after_the_pause(int upgraded)
    {
        Start(DefaultProtocol);
        _upgraded = upgraded;
        Submit(Change());
        Assert.True(_cluster.RunUntil(() => _drops.Count == upgraded, 40 * Second));

        _upgraded = 4;
        _cluster.Run(_drops[0].Pause);
        Submit(Change());

        AssertBegins();
    }

    [Fact]
    public void Copies_with_other_approvals_are_rejected_for_longer_each_time_and_keep_no_other_draft_out()
    {
        Start(DefaultProtocol);
        _upgraded = 2;
        var (good, copies) = (Change(), new[] { Change("basic"), Change("hotstuff2") });
        foreach (var replica in _cluster.Replicas)
            replica.Replica.SummarizeDrafts(change => new((change == good ? good : copies[0]).BodyDigest, NeedsProgram: true));

        while (_cluster.Now < 220 * Second)
        {
            Submit(copies[_sequence % 2]);
            _cluster.Replicas[1].Advance(new ReplicaEvent.CommandsArrived([copies[_sequence % 2]], IsForwarded: true) { ForwardedBy = new(3) });
            Order(15 * Second);
            _cluster.Run(2 * Second);
        }

        Assert.Equal([1, 2], _drops.Where(drop => drop.Replica == 1).Select(drop => drop.Pause.TotalMinutes).Take(2));
        Assert.InRange(_drops.Count, 4, 6);
        Assert.True(_cluster.RunUntil(() => _cluster.Replicas.All(replica => replica.Status.UnfinishedChange is null), 50 * Second));
        _upgraded = 4;
        Submit(copies[0]);
        Submit(good);
        AssertBegins();
        Assert.Equal("chained", _cluster.Latest.Rules.Name);
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public void A_change_passes_on_a_network_that_is_much_slower_than_the_timeout(string protocol)
    {
        Start(protocol);
        _cluster.Latency = envelope => envelope.Message is Proposal ? 4 * Second : Second / 10;

        Submit(Change());

        Assert.True(_cluster.RunUntil(() => _cluster.Replicas[0].Status.Timeouts > 6, 60 * Second));
        AssertBegins();
    }

    [Fact]
    public void A_change_passes_after_f_silent_leaders_in_a_row()
    {
        Start("hotstuff2", size: 16);
        _cluster.Deliver = envelope => envelope.FromNode is 0 or > 5;

        Submit(Change());

        Assert.True(_cluster.RunUntil(() => _cluster.Replicas[0].Status.Timeouts > 4, 60 * Second));
        AssertBegins();
    }

    [Fact]
    public void A_change_waits_while_no_quorum_runs()
    {
        Start(DefaultProtocol);
        var down = _cluster.Replicas.Skip(2).ToList();
        foreach (var replica in down)
        {
            replica.Crash();
            _cluster.Replicas[0].Advance(new ReplicaEvent.PeerLost(replica.Id));
            _cluster.Replicas[1].Advance(new ReplicaEvent.PeerLost(replica.Id));
        }

        Submit(Change());
        _cluster.Run(60 * Second);
        down.ForEach(replica => replica.Start());

        AssertBegins();
    }

    private static bool HasChange(object message) => message switch
    {
        Proposal proposal => EpochChange.In(proposal.Block) is not null,
        ForwardedProposal forwarded => HasChange(forwarded.Proposal),
        Effect.Forward forwarded => forwarded.Batches.Any(EpochChange.IsChange),
        _ => false,
    };

    private void Start(string protocol, int size = 4)
    {
        _cluster = size == 4
            ? DefaultCluster(size, protocol, LeaderElections.DefaultOf(protocol))
            : new SimulatedCluster(size, DefaultOptions, protocol: protocol, leaders: committee => new RoundRobin(committee));
        // The verifier of an old program rejects every message that has the change.
        _cluster.Deliver = envelope => envelope.ToNode < _upgraded || !HasChange(envelope.Message);
        _cluster.Doing += (replica, effect) => _drops.AddRange(effect is Effect.ChangeDropped drop ? [(replica.Node, drop.Pause)] : []);
        _ = new Invariants(_cluster);
        _cluster.Start();
        foreach (var replica in _cluster.Replicas)
            replica.Replica.SummarizeDrafts(change => new(change.BodyDigest, NeedsProgram: true));
    }

    private CommandBatch Change(string protocol = "chained") =>
        ModelEpochs.Create(_cluster.Keys.Committee, [.. _cluster.Keys.Committee.Validators], protocol);

    private void Submit(CommandBatch change) => _cluster.Submit(new ReplicaId(0), change);

    private void AssertBegins() => Assert.True(_cluster.RunUntil(() => _cluster.Latest.Committee.Epoch > Epoch.Genesis, 300 * Second));

    private void Order(TimeSpan bound)
    {
        _cluster.Submit(new ReplicaId(2), SignedCommands(client: 1, first: ++_sequence));
        Assert.True(_cluster.RunUntil(() => _cluster.Replicas[2].HasExecuted(_sequence), bound), $"command {_sequence} at {_cluster.Now}");
    }

    private void OrderFor(TimeSpan time)
    {
        for (var end = _cluster.Now + time; _cluster.Now < end; _cluster.Run(Second / 2))
            Order(15 * Second);
    }
}
