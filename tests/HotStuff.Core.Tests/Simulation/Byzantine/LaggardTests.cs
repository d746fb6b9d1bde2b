using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

/// <summary>One replica has missed the last commit, while the others are idle and the leader is silent.</summary>
public class LaggardTests
{
    private static readonly ReplicaId Laggard = new(3);

    private readonly SimulatedCluster _cluster = new(4, DefaultOptions, protocol: "basic");

    private ChainId Chain => _cluster.Keys.Committee.Chain;

    [Fact]
    public void A_complaint_with_a_certificate_of_an_earlier_phase_is_answered_with_the_later_certificate()
    {
        // The laggard left view 1 with a timeout certificate, and knows that its block is pre-committed; replica 0 knows that it is committed.
        var block = DefaultBlock(Chain, Epoch.Genesis, new View(1), new Height(1), new ReplicaId(1), Block.GenesisCertificate(Chain), []);
        var committed = Certificate(new VoteStatement(Epoch.Genesis, new View(1), block.Id, Phase.Commit));
        var preCommitted = Certificate(new VoteStatement(Epoch.Genesis, new View(1), block.Id, Phase.PreCommit));
        var gaveUp = new ComplaintStatement(Epoch.Genesis, new View(1));
        var entry = new TimeoutCertificate(gaveUp, Combined(SignedBytes.Complaint(Chain, gaveUp)));
        _cluster.Replicas[0].Start();
        Send(new NextView(Laggard, committed, null));
        var answers = new List<object>();
        _cluster.Watch = envelope => answers.Add(envelope.Message);

        var statement = new ComplaintStatement(Epoch.Genesis, new View(2));
        var share = new SignatureShare(Laggard, _cluster.Keys.Signers[3].SignShare(SignedBytes.Complaint(Chain, statement)));
        Send(new Complaint(statement, share, preCommitted, entry, null));

        Assert.Contains(answers, answer => answer is NextView next && next.HighQc == committed);
    }

    /// <summary>
    /// A certificate on an abandoned block can cause a commit that no replica's highest certificate shows. In these runs a leader that
    /// proposes to only some replicas leaves one behind, which stays behind unless the others, who know of the commit, run their timers.
    /// </summary>
    [Fact]
    [Trait("Run", "long")]
    public void A_complaint_wakes_idle_replicas_that_know_a_hidden_commit()
    {
        for (var (seed, woken) = (1, 0); woken < 3; seed++)
        {
            Assert.True(seed <= 300, $"complaints have woken only {woken} replicas");
            var run = new ByzantineRun("selective", "chained", 4, seed);
            var before = new Dictionary<ReplicaId, ProtocolStatus>();
            run.Cluster.Observe += (replica, happened, effects) =>
            {
                // The complaint has brought no command, view or certificate that would start the timer anyway.
                if (replica.Behaviour is null && happened is ReplicaEvent.ComplaintReceived
                    && before.GetValueOrDefault(replica.Id) == replica.Status with { IsIdle = true }
                    && effects.Any(effect => effect is Effect.StartTimer { Timer.Kind: TimerKind.View }))
                {
                    woken++;
                }

                before[replica.Id] = replica.Status;
            };
            run.Run();
        }
    }

    private QuorumCertificate Certificate(VoteStatement statement) => new(statement, Combined(SignedBytes.Vote(Chain, statement)));

    private Signature Combined(byte[] statement) =>
        new((byte[])[.. _cluster.Keys.Signers.Take(3).SelectMany((signer, i) => (byte[])[(byte)i, .. signer.SignShare(statement).Bytes.Span])]);

    private void Send(ConsensusMessage message)
    {
        _cluster.Send(Laggard, new ReplicaId(0), message);
        _cluster.Run(TimeSpan.FromMilliseconds(5));
    }
}
