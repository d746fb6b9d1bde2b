using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Simulation.Tests;

/// <summary>In the one-round protocol, one replica's local counters or claims must not stall the others.</summary>
[Trait("Run", "long")]
public sealed class OneRoundTroubleTests
{
    [Fact]
    [Trait("Run", "long")]
    public void With_one_of_four_dead_replicas_that_started_at_different_times_wait_together()
    {
        var pacemaker = new PacemakerSettings { BaseTimeout = Ms(250), MaxTimeout = Ms(400), StartTimeout = Ms(400) };
        var cluster = new SimulatedCluster(4, DefaultOptions with { Pacemaker = pacemaker }, latency: Ms(50), protocol: "fast");
        var live = cluster.Replicas.Skip(1).ToList();
        live.ForEach(replica => replica.Start());
        for (var crash = 0; crash < 6; crash++)
        {
            cluster.Schedule(TimeSpan.FromSeconds(5 + (7 * crash)), live[crash % 3].Crash);
            cluster.Schedule(TimeSpan.FromSeconds(7.5 + (7 * crash)), live[crash % 3].Start);
        }

        var executed = 0L;
        while (cluster.Now < TimeSpan.FromMinutes(2))
        {
            var sent = executed + 1;
            var command = SignedCommands(client: 1, sent);
            live.ForEach(replica => cluster.Submit(replica.Id, command));
            bool IsExecuted() => live.Exists(replica => replica.IsUp && replica.State.CommandsExecuted >= sent);
            if (cluster.RunUntil(IsExecuted, TimeSpan.FromSeconds(2)))
                executed = sent;
        }

        Assert.InRange(executed, 100, long.MaxValue);
    }

    [Fact]
    public void A_time_that_only_some_replicas_accept_does_not_stop_the_chain()
    {
        var cluster = new SimulatedCluster(4, DefaultOptions, protocol: "fast");
        cluster.Replicas[3].Behaviour = new LateTime(cluster);
        cluster.Start();
        var chain = cluster.Keys.Committee.Chain;
        var client = new ModelClientSigner(chain, 42);
        var end = TimeSpan.FromSeconds(19);
        var executed = 0L;
        while (cluster.Now < end)
        {
            var command = KeyValueCommand.Increment("n"u8, 1);
            var batch = CommandBatch.Create(chain, client, executed + 1, new Height(long.MaxValue), [command]);
            cluster.Submit(new ReplicaId(0), batch);
            if (cluster.RunUntil(() => cluster.Replicas[0].State.CommandsExecuted > executed, end - cluster.Now))
                executed++;
        }

        Assert.InRange(executed, 100, long.MaxValue);
    }

    private static TimeSpan Ms(double milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    /// <summary>A leader that withholds its votes, and whose blocks have a timestamp that only the fastest other clock accepts.</summary>
    private sealed class LateTime(SimulatedCluster cluster) : IBehaviour
    {
        public long Acts { get; private set; }

        public IEnumerable<Effect> Instead(ByzantineContext me, ReplicaEvent happened, ImmutableArray<Effect> effects)
        {
            foreach (var effect in effects)
            {
                if (effect is Effect.Broadcast { Message: Proposal { Block: { Time: { } least } own } proposal })
                {
                    Acts++;
                    var latest = cluster.Replicas.Take(3).Max(replica => replica.TimeOfDay) + cluster.Options.ClockTolerance - Ms(20);
                    var block = DefaultBlock(
                        me.Committee.Chain, own.Epoch, own.View, own.Height, own.Proposer, own.Justify, own.Batches, own.Exclusions,
                        time: latest < least ? least : latest);
                    yield return new Effect.Broadcast(me.Propose(block, proposal.EntryCertificate));
                }
                else if (effect is not Effect.Send { Message: ViewStatus or ForwardedProposal or Vote })
                {
                    yield return effect;
                }
            }
        }
    }
}
