using HotStuff.Consensus;
using static HotStuff.Simulation.Tests.DefaultCluster;

namespace HotStuff.Simulation.Tests;

/// <summary>Replica r3 leads as it should, but abuses its lane.</summary>
[Trait("Run", "long")]
public class HostileLaneTests
{
    private static readonly ReplicaId Liar = new(3);

    private long _number = long.MaxValue / 4;

    public static TheoryData<string> Protocols => [.. ProtocolRules.Names];

    [Theory]
    [MemberData(nameof(Protocols))]
    public void A_replica_cannot_delay_a_batch_of_another_gateway_by_putting_it_into_its_own_lane(string protocol)
    {
        var run = new DefaultCluster(protocol, delayMs: 1);
        var usual = run.WorstHonestLatency();

        // The liar learns of each batch at once, and tells two replicas. Without the liar's watermarks, these are not a quorum.
        run.Cluster.Deliver = sent => sent is not { FromNode: 3, Message: LaneWatermarks or Effect.Forward };
        run.Submitted = batch =>
        {
            _number++;
            foreach (var replica in run.Cluster.Replicas.Take(2))
                replica.Receive(new Posted(new LaneBatch(_number, batch)), Liar);
        };

        Assert.InRange(run.WorstHonestLatency(), TimeSpan.Zero, 2 * usual);
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public void A_lane_number_that_no_proposal_can_refer_to_delays_no_command(string protocol)
    {
        var run = new DefaultCluster(protocol, delayMs: 1);
        var usual = run.WorstHonestLatency();

        SendInLane(run, new LaneBatch(long.MaxValue - 1, run.Batch(run.NewClient(), 1, bytes: 1_000)), to: [0, 1, 2]);

        Assert.InRange(run.WorstHonestLatency(), TimeSpan.Zero, 2 * usual);
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_lane_that_leaves_out_a_needed_voter_cannot_slow_every_view(string protocol)
    {
        var run = new DefaultCluster(protocol, delayMs: 1);
        var usual = run.WorstHonestLatency();

        // The liar completes the quorum of watermarks, but not that of votes.
        run.Cluster.Deliver = sent => sent is not { FromNode: 3, Message: Vote };
        run.Every(Ms(5), () =>
        {
            SendInLane(run, new LaneBatch(++_number, run.Batch(run.NewClient(), 1, bytes: 1_000)), to: [0, 1]);
            SendInLane(run, new LaneWatermarks([0, 0, 0, _number]), to: [0, 1]);
        });
        run.Cluster.Run(Ms(3_000));

        Assert.InRange(run.WorstHonestLatency(), TimeSpan.Zero, 3 * usual);
    }

    [Fact]
    public void A_proposal_that_can_never_be_completed_does_not_delay_catching_up()
    {
        var run = new DefaultCluster(DefaultProtocol, delayMs: 1);
        var victim = run.Cluster.Replicas[2];
        run.Cluster.Deliver = sent => sent.ToNode != 2;
        run.WorstHonestLatency();
        run.Cluster.Deliver = _ => true;
        var header = run.Cluster.Replicas[0].Committed[0].Head;
        var fake = new CompactProposal(header, [new LaneUse(Liar.Index, _number, Tag: 0)], [new BatchPlace(0, 0)], []);
        run.Every(Ms(250), () => SendInLane(run, fake, to: [2]));
        run.Every(Ms(2), () => run.Cluster.Submit(new ReplicaId(0), run.Batch(run.NewClient(), 1)));
        run.Cluster.Run(Ms(1_000));

        run.Cluster.Deliver = sent => sent.ToNode != 2 || sent.Message is CompactProposal;
        run.Cluster.Run(Ms(20));
        run.Cluster.Deliver = _ => true;
        run.Cluster.Run(Ms(150));

        Assert.InRange(run.Cluster.Replicas[0].Committed.Count - victim.Committed.Count, -3, 3);
    }

    [Fact]
    public void Batches_that_keep_leaders_waiting_do_not_stretch_timeouts()
    {
        var run = new DefaultCluster(DefaultProtocol, delayMs: 10);
        var longest = TimeSpan.Zero;
        run.Cluster.Doing += (_, effect) =>
        {
            if (effect is Effect.StartTimer { Timer.Kind: TimerKind.View } timer && timer.After > longest)
                longest = timer.After;
        };

        // Each replica always has a batch of its own to wait for, which expires before the wait ends.
        run.Every(Ms(100), () =>
        {
            foreach (var replica in run.Cluster.Replicas)
            {
                var batch = run.Batch(run.NewClient(), 1, validUntil: replica.Committed.Count + 7);
                var from = new ReplicaId((replica.Node + 1) % 4);
                replica.Receive(new Posted(new LaneBatch(++_number, batch)), from);
            }
        });
        run.Cluster.Run(Ms(20_000));

        Assert.Equal(run.Cluster.Options.Pacemaker.BaseTimeout, longest);
    }

    private static void SendInLane(DefaultCluster run, DisseminationMessage message, int[] to)
    {
        foreach (var replica in to)
            run.Cluster.Send(Liar, new ReplicaId(replica), message);
    }
}
