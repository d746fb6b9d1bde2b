using CsCheck;

namespace HotStuff.Consensus.Tests;

public class PacemakerTests
{
    private static readonly TimeSpan Base = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Cap = TimeSpan.FromMilliseconds(450);

    [Fact]
    public void A_timeout_grows_by_half_up_to_the_cap_and_falls_back_step_by_step()
    {
        var timeout = new ViewTimeout(Base, Cap);
        var durations = new List<double>();
        for (var i = 0; i < 7; i++)
        {
            durations.Add(timeout.Duration.TotalMilliseconds);
            timeout = timeout.AfterTimeout();
        }

        for (var i = 0; i < 5; i++)
        {
            durations.Add(timeout.Duration.TotalMilliseconds);
            timeout = timeout.AfterCommit(1);
        }

        Assert.Equal([100, 150, 225, 337.5, 450, 450, 450, 450, 337.5, 225, 150, 100], durations);
    }

    [Fact]
    public void A_failed_leader_gets_an_eighth_of_the_timeout_except_in_rounds_that_all_replicas_agree_on()
    {
        var (leaders, dead) = (new FailedLeaders(), new ReplicaId(2));
        leaders.Add(dead);
        Assert.Equal([0, 8, 16, 64, 72], WholeTurns(0, 8, 16, 63, 64, 65, 72));
        Assert.Equal(Base, leaders.TimeoutOf(new ReplicaId(1), 1, Base));

        // Other replicas started counting failures at different times, but must still grant the full timeout in the same rounds.
        for (var failures = 1; failures < 100; failures++)
            leaders.Add(dead);
        Assert.Equal([0, 64], WholeTurns(0, 8, 16, 63, 64, 65, 72));

        leaders.Remove(dead);
        Assert.Equal(Base, leaders.TimeoutOf(dead, 1, Base));

        long[] WholeTurns(params long[] rounds) => [.. rounds.Where(round => leaders.TimeoutOf(dead, round, Base) == Base)];
    }

    [Fact]
    public void While_more_leaders_have_failed_than_can_be_faulty_all_have_the_whole_timeout()
    {
        var (leaders, dead, slow) = (new FailedLeaders { MostFaulty = 1 }, new ReplicaId(2), new ReplicaId(3));
        leaders.Add(dead);
        leaders.Add(slow);
        Assert.Equal((Base, Base), (leaders.TimeoutOf(dead, 1, Base), leaders.TimeoutOf(slow, 1, Base)));

        leaders.Remove(slow);
        Assert.Equal(Base / 8, leaders.TimeoutOf(dead, 1, Base));
    }

    [Fact]
    public void A_commit_of_several_blocks_shortens_the_timeout_by_several_steps()
    {
        var timeout = new ViewTimeout(Base, Cap, Steps: 3);

        Assert.Equal(Base * 1.5, timeout.AfterCommit(2).Duration);
        Assert.Equal(Base, timeout.AfterCommit(1_000).Duration);
    }

    [Fact]
    public void Whatever_happens_a_timeout_stays_between_base_and_cap() =>
        Gen.Int[-1, 5].List[0, 100].Sample(history =>
        {
            var timeout = new ViewTimeout(Base, Cap);
            foreach (var blocks in history)
                timeout = blocks < 0 ? timeout.AfterTimeout() : timeout.AfterCommit(blocks);

            Assert.InRange(timeout.Duration, Base, Cap);
        });

    [Fact]
    public void A_cap_below_the_base_or_very_far_away_does_no_harm()
    {
        Assert.Equal(Cap, new ViewTimeout(Base * 10, Cap).Duration);
        var timeout = new ViewTimeout(Base, TimeSpan.FromDays(1_000_000));
        for (var i = 0; i < 200; i++)
            timeout = timeout.AfterTimeout();
        Assert.Equal(TimeSpan.FromDays(1_000_000), timeout.Duration);
    }

    [Fact]
    public void After_a_start_views_last_longer_until_a_hundred_blocks_are_committed_but_not_those_of_lost_leaders()
    {
        var committee = new Inputs(4).Committee;
        var settings = new PacemakerSettings { BaseTimeout = Base, MaxTimeout = Cap, StartTimeout = 3 * Base };
        var pacemaker = new Pacemaker(committee, new RoundRobin(committee), settings);

        Assert.Equal((3 * Base, Base / 8), (pacemaker.Timeout, pacemaker.TimeoutOfLost));
        pacemaker.Committed(99);
        Assert.Equal(3 * Base, pacemaker.Timeout);
        pacemaker.Committed(1);
        Assert.Equal((Base, Base / 8), (pacemaker.Timeout, pacemaker.TimeoutOfLost));
    }

    [Theory]
    [InlineData(1_000, 450)]
    [InlineData(50, 100)]
    public void A_view_after_a_start_lasts_no_longer_than_the_cap_and_no_shorter_than_the_base(int start, int expected)
    {
        var committee = new Inputs(4).Committee;
        var settings = new PacemakerSettings { BaseTimeout = Base, MaxTimeout = Cap, StartTimeout = TimeSpan.FromMilliseconds(start) };

        Assert.Equal(expected, new Pacemaker(committee, new RoundRobin(committee), settings).Timeout.TotalMilliseconds);
    }

    [Fact]
    public void Views_only_rise()
    {
        var pacemaker = Create(4);

        Assert.True(pacemaker.Enter(new View(5), EntryReason.QuorumCertificate));
        Assert.False(pacemaker.Enter(new View(4), EntryReason.QuorumCertificate));
        Assert.False(pacemaker.Enter(new View(3), EntryReason.TimeoutCertificate));
        Assert.Equal(new View(5), pacemaker.View);
        Assert.Equal(0, pacemaker.Timeouts);
        Assert.Equal(Base, pacemaker.Timeout);
    }

    [Fact]
    public void A_complaint_goes_to_one_more_of_the_coming_leaders_with_each_retry_until_all_others_hear_it()
    {
        var pacemaker = Create(4);
        pacemaker.Enter(new View(5), EntryReason.QuorumCertificate);

        Assert.False(pacemaker.Complaining);
        Assert.Equal([2], CollectorsOf(1));
        Assert.True(pacemaker.Complaining);
        Assert.Equal([2, 3], CollectorsOf(1));
        Assert.Equal([2, 3, 0], CollectorsOf(1));
        Assert.Equal([2, 3, 0], CollectorsOf(1));

        pacemaker.Enter(new View(6), EntryReason.TimeoutCertificate);

        Assert.False(pacemaker.Complaining);
        Assert.Equal(1, pacemaker.Timeouts);
        // A replica that leads the next view itself complains to the leader after that.
        Assert.Equal([0], CollectorsOf(3));

        IEnumerable<int> CollectorsOf(int self) => pacemaker.NextCollectors(new ReplicaId(self)).Select(collector => collector.Index);
    }

    [Fact]
    public void Where_leaders_may_be_replaced_the_first_complaint_goes_to_two()
    {
        var committee = new Inputs(7).Committee;
        var pacemaker = new Pacemaker(committee, new Shuffled(committee), new PacemakerSettings());
        pacemaker.Enter(new View(1), EntryReason.QuorumCertificate);

        Assert.Equal(2, pacemaker.NextCollectors(new ReplicaId(3)).Count);
        Assert.Equal(3, pacemaker.NextCollectors(new ReplicaId(3)).Count);
    }

    [Theory]
    [InlineData("round-robin")]
    [InlineData("reputation")]
    [InlineData("shuffled")]
    public void In_the_end_all_others_hear_a_complaint_whatever_the_order_of_the_leaders(string leaders)
    {
        var committee = new Inputs(7).Committee;
        for (var view = 1; view <= 50; view++)
        {
            var pacemaker = new Pacemaker(committee, LeaderElections.Create(leaders, committee)!, new PacemakerSettings());
            pacemaker.Enter(new View(view), EntryReason.QuorumCertificate);
            IReadOnlyList<ReplicaId> collectors = [];
            for (var retry = 1; retry < committee.Size; retry++)
                collectors = pacemaker.NextCollectors(new ReplicaId(3));

            Assert.Equal([0, 1, 2, 4, 5, 6], collectors.Select(collector => collector.Index).Order());
        }
    }

    [Theory]
    [InlineData(4, 0, 2)]
    [InlineData(7, 0, 3)]
    [InlineData(16, 0, 3)]
    [InlineData(16, 1, 4)]
    [InlineData(16, 5, 6)]
    public void Views_lengthen_only_after_three_timeouts_plus_one_per_dead_replica_up_to_f_plus_1(
        int replicas, int dead, int tolerated)
    {
        var pacemaker = Create(replicas);
        pacemaker.TolerateLost(dead);

        for (var view = 1; view <= tolerated; view++)
        {
            pacemaker.Enter(new View(view), EntryReason.TimeoutCertificate);
            Assert.Equal(Base, pacemaker.Timeout);
        }

        pacemaker.Enter(new View(10), EntryReason.QuorumCertificate);
        pacemaker.Enter(new View(11), EntryReason.TimeoutCertificate);
        Assert.Equal(Base * 1.5, pacemaker.Timeout);
        pacemaker.Committed(1);
        Assert.Equal(Base, pacemaker.Timeout);
    }

    [Fact]
    public void Views_use_the_full_backoff_again_when_dead_replicas_return()
    {
        var pacemaker = Create(16);
        pacemaker.TolerateLost(1);
        for (var view = 1; view <= 4; view++)
            pacemaker.Enter(new View(view), EntryReason.TimeoutCertificate);
        Assert.Equal(Base, pacemaker.Timeout);

        pacemaker.TolerateLost(0);

        Assert.Equal(Base * 1.5, pacemaker.Timeout);
    }

    [Fact]
    public void A_view_that_a_quorum_gave_up_counts_once_as_a_timeout_also_when_it_was_certified_before()
    {
        var committee = new Inputs().Committee;
        var pacemaker = new Pacemaker(committee, new Shuffled(committee), new PacemakerSettings());
        pacemaker.Enter(new View(2), EntryReason.QuorumCertificate);

        Assert.False(pacemaker.Enter(new View(2), EntryReason.TimeoutCertificate));
        Assert.False(pacemaker.Enter(new View(2), EntryReason.TimeoutCertificate));

        Assert.Equal(1, pacemaker.Timeouts);
    }

    [Fact]
    public void A_single_replica_complains_without_sending_a_message()
    {
        var pacemaker = Create(1);
        pacemaker.Enter(new View(1), EntryReason.Start);

        Assert.Empty(pacemaker.NextCollectors(new ReplicaId(0)));
        Assert.True(pacemaker.Complaining);
    }

    private static Pacemaker Create(int size)
    {
        var committee = new Inputs(size).Committee;
        return new Pacemaker(committee, new RoundRobin(committee), new PacemakerSettings { BaseTimeout = Base, MaxTimeout = Cap });
    }
}
