using HotStuff.Consensus;
using static HotStuff.Consensus.Tests.Scenario;

namespace HotStuff.Simulation.Tests;

/// <summary>
/// An honest replica loses the last records of its disk, the only honest one that holds its lost votes responds late, and a Byzantine
/// replica tells both halves of the cluster different things.
/// </summary>
public sealed class LateAnswerTests
{
    private const int Forgetful = 0;

    public static TheoryData<string, double> Cases
    {
        get
        {
            var cases = new TheoryData<string, double>();
            foreach (var protocol in ProtocolRules.Names)
            {
                foreach (var late in (double[])[0, 0.05, 0.5, 1, 2.5])
                    cases.Add(protocol, late);
            }

            return cases;
        }
    }

    [VariantTheory]
    [MemberData(nameof(Cases))]
    public void No_two_chains_commit_when_the_answer_comes_within_the_recovery_timeout(string protocol, double late)
    {
        var roles = Roles.Of(protocol);
        var cluster = new SimulatedCluster(4, DefaultOptions, protocol: protocol, twins: [new ReplicaId(roles.Byzantine)]) { Inquires = true };
        var invariants = new Invariants(cluster);
        var (forgetful, witness) = (cluster.Replicas[Forgetful], cluster.Replicas[roles.Witness]);
        var twin = cluster.Replicas[4];
        cluster.Start();
        cluster.Run(Second);

        // A block commits at the witness by votes of the replica that later loses its records and the first twin.
        cluster.Deliver = envelope => envelope.FromNode != twin.Node && envelope.ToNode != twin.Node && envelope.ToNode != roles.Deaf;
        SimulatedDisk? copy = null;
        cluster.Arrived = (envelope, _) =>
        {
            if (envelope.ToNode == Forgetful && envelope.Message is Proposal { Block.View: var view } && view == roles.LostSince)
                copy ??= forgetful.Disk.Copy();
        };
        cluster.Submit(new ReplicaId(roles.Gateway), SignedCommands(client: 1, first: 1));
        Assert.True(cluster.RunUntil(() => witness.Committed.Count > 0, Second));
        forgetful.Crash();
        cluster.Deliver = _ => false;
        cluster.Run(Second / 20);

        // The second twin talks to the two replicas that know of no commit. The witness's messages arrive only later.
        forgetful.Replace(copy!);
        invariants.Forgets(forgetful);
        var heard = cluster.Now + (late * Second);
        cluster.Deliver = envelope =>
            envelope.FromNode != roles.Byzantine && envelope.ToNode != roles.Byzantine
            && (cluster.Now >= heard || (envelope.FromNode != witness.Node && envelope.ToNode != witness.Node));
        if (roles.Byzantine == roles.Gateway)
            twin.Crash();
        if (!twin.IsUp)
            twin.Start();
        forgetful.Start();
        foreach (var gateway in new[] { Forgetful, roles.Deaf })
            cluster.Submit(new ReplicaId(gateway), SignedCommands(client: 2, first: 1));
        cluster.Run(20 * Second);

        Assert.True(forgetful.Replica.Record.Floor > View.Genesis);
        cluster.AssertSafe();
    }

    /// <summary>The replicas' roles, which differ by variant because the variants collect votes at different replicas.</summary>
    /// <param name="Byzantine">The Byzantine replica, which runs as two instances.</param>
    /// <param name="Witness">The honest replica that holds the lost votes.</param>
    /// <param name="Deaf">The honest replica that receives nothing about the first block.</param>
    /// <param name="Gateway">The replica that receives the first command.</param>
    /// <param name="LostSince">The view whose proposal the replica forgets.</param>
    private sealed record Roles(int Byzantine, int Witness, int Deaf, int Gateway, View LostSince)
    {
        public static Roles Of(string protocol) => protocol is "basic" or "fast"
            ? new Roles(Byzantine: 1, Witness: 2, Deaf: 3, Gateway: 1, new View(1))
            : new Roles(Byzantine: 2, Witness: 3, Deaf: 1, Gateway: 1, new View(2));
    }
}
