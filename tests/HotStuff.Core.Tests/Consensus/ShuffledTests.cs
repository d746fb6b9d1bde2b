using CsCheck;

namespace HotStuff.Consensus.Tests;

public class ShuffledTests
{
    private readonly Inputs _inputs = new(7);

    private Shuffled Leaders => new(_inputs.Committee);

    [Fact]
    public void The_order_of_each_round_is_fixed_permanently_because_chains_depend_on_it()
    {
        var leaders = Leaders;

        Assert.Equal("0 4 6 3 1 2 5 1 3 6 0 5 2 4 0 6 3 4 2 5 1", string.Join(' ', Enumerable.Range(0, 21).Select(view => leaders.LeaderAfterTimeout(new View(view)).Index)));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(7)]
    [InlineData(31)]
    public void All_lead_equally_often_but_nobody_twice_in_a_row_nor_as_its_own_deputy(int size)
    {
        const int Rounds = 40;
        var inputs = new Inputs(size);
        var leaders = new Shuffled(inputs.Committee);
        var block = inputs.Genesis;
        var (regulars, deputies) = (new List<ReplicaId>(), new List<ReplicaId>());
        for (var view = 1; view <= Rounds * size; view++)
        {
            regulars.Add(leaders.LeaderAfter(block));
            deputies.Add(leaders.LeaderAfterTimeout(new View(view)));
            Assert.NotEqual(regulars[^1], deputies[^1]);
            Assert.True(view == 1 || regulars[^1] != regulars[^2]);
            block = Extend(leaders, block, view, regulars[^1], inputs);
            Assert.Empty(block.Suspensions);
        }

        Assert.All(inputs.Committee.Members, replica => Assert.InRange(regulars.Count(leader => leader == replica), Rounds * 3 / 4, Rounds * 5 / 4));
        Assert.Equal(inputs.Committee.Members, deputies.Skip(size - 1).Take(size).Order());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Committees_without_a_replica_to_spare_have_leaders_too(int size)
    {
        var inputs = new Inputs(size);
        var leaders = new Shuffled(inputs.Committee);
        var block = inputs.Genesis;
        for (var view = 1; view <= 30; view++)
        {
            var leader = leaders.LeaderAfter(block);
            Assert.True(size == 1 || leader != leaders.LeaderAfterTimeout(new View(view)));
            block = Extend(leaders, block, view, leader, inputs);
        }
    }

    [Fact]
    public void A_deputy_that_builds_on_the_view_before_shows_that_the_regular_leader_withheld_its_certificate()
    {
        var parent = Extend(Leaders, _inputs.Genesis, 1, Leaders.LeaderAfter(_inputs.Genesis));
        var regular = Leaders.LeaderAfter(parent);

        var block = Extend(Leaders, parent, 2, Leaders.LeaderAfterTimeout(new View(2)));

        Assert.Equal(regular, Assert.Single(block.Suspensions).Replica);
        Assert.Empty(Extend(Leaders, parent, 2, regular).Suspensions);
    }

    [Fact]
    public void A_leader_whose_view_was_certified_in_part_only_is_suspended_and_nobody_else()
    {
        var parent = Extend(Leaders, _inputs.Genesis, 1, Leaders.LeaderAfter(_inputs.Genesis));

        var suspensions = Leaders.SuspensionsAfter(parent, new View(2), Leaders.LeaderAfterTimeout(new View(2)), parentFinished: false);

        Assert.Equal(parent.Proposer, Assert.Single(suspensions).Replica);
    }

    [Fact]
    public void A_suspended_replica_leads_no_regular_view_until_its_suspension_is_over_and_each_further_one_is_longer()
    {
        var first = Extend(Leaders, _inputs.Genesis, 1, Leaders.LeaderAfter(_inputs.Genesis));
        var block = Extend(Leaders, first, 2, Leaders.LeaderAfterTimeout(new View(2)));
        var suspension = Assert.Single(block.Suspensions);
        Assert.Equal(1, suspension.Failures);
        Assert.InRange(suspension.Until.Number, 2 + (128 * 7), 2 + (2 * 128 * 7));

        while (block.View < suspension.Until)
        {
            var leader = Leaders.LeaderAfter(block);
            Assert.NotEqual(suspension.Replica, leader);
            Assert.NotEqual(Leaders.LeaderAfterTimeout(block.View.Next), leader);
            block = Extend(Leaders, block, block.View.Number + 1, leader);
        }

        while (Leaders.LeaderAfter(block) != suspension.Replica)
            block = Extend(Leaders, block, block.View.Number + 1, Leaders.LeaderAfter(block));
        var again = Extend(Leaders, block, block.View.Number + 1, Leaders.LeaderAfterTimeout(block.View.Next));
        Assert.Equal(2, Assert.Single(again.Suspensions).Failures);
        Assert.InRange(again.Suspensions[0].Until.Number - again.View.Number, 4 * 128 * 7, 2 * 4 * 128 * 7);

        var own = Extend(Leaders, block, block.View.Number + 1, suspension.Replica);
        Assert.Single(own.Suspensions);
        Assert.Empty(Extend(Leaders, own, own.View.Number + 1, Leaders.LeaderAfter(own)).Suspensions);
    }

    [Fact]
    public void A_block_that_a_suspended_replica_proposes_as_deputy_does_not_end_its_suspension()
    {
        var first = Extend(Leaders, _inputs.Genesis, 1, Leaders.LeaderAfter(_inputs.Genesis));
        var block = Extend(Leaders, first, 2, Leaders.LeaderAfterTimeout(new View(2)));
        var suspended = Assert.Single(block.Suspensions).Replica;
        while (Leaders.LeaderAfterTimeout(block.View.Next) != suspended)
            block = Extend(Leaders, block, block.View.Number + 1, Leaders.LeaderAfter(block));

        var own = Extend(Leaders, block, block.View.Number + 1, suspended);

        Assert.Contains(suspended, Extend(Leaders, own, own.View.Number + 1, Leaders.LeaderAfter(own)).Suspensions.Select(suspension => suspension.Replica));
    }

    [Fact]
    public void Suspensions_that_start_in_one_round_expire_at_different_times()
    {
        var block = _inputs.Genesis;
        while (block.Suspensions.Length < 2)
            block = Extend(Leaders, block, block.View.Number + 1, Leaders.LeaderAfterTimeout(block.View.Next));

        Assert.InRange(Math.Abs(block.Suspensions[0].Until.Number - block.Suspensions[1].Until.Number), 100, long.MaxValue);
    }

    [Fact]
    public void Never_more_than_f_are_suspended_and_the_last_leader_that_failed_is_among_them()
    {
        Gen.Select(Gen.Int[4, 10], Gen.Select(Gen.Int[1, 4], Gen.Bool, Gen.Bool).Array[1, 100]).Sample((size, steps) =>
        {
            var inputs = new Inputs(size);
            var leaders = new Shuffled(inputs.Committee);
            var block = inputs.Genesis;
            foreach (var (step, deputy, finished) in steps)
            {
                var view = block.View.Plus(step);
                var takesOver = deputy || step > 1 || !finished;
                var failed = finished ? leaders.LeaderAfter(block) : block.Proposer;
                block = Extend(leaders, block, view.Number, takesOver ? leaders.LeaderAfterTimeout(view) : leaders.LeaderAfter(block), inputs, finished);

                Assert.True(block.Suspensions.Length <= inputs.Committee.MaxFaulty);
                Assert.Equal(block.Suspensions, block.Suspensions.OrderBy(suspension => suspension.Replica));
                Assert.Equal(block.Suspensions.Length, block.Suspensions.Select(suspension => suspension.Replica).Distinct().Count());
                if (takesOver && step == 1)
                    Assert.Contains(failed, block.Suspensions.Select(suspension => suspension.Replica));
                Assert.True(inputs.Committee.Contains(leaders.LeaderAfter(block)));
            }
        });
    }

    private Block Extend(Shuffled leaders, Block parent, long view, ReplicaId proposer, Inputs? inputs = null, bool finished = true)
    {
        inputs ??= _inputs;
        return Formats.Default.CreateBlock(
            inputs.Committee.Chain,
            Epoch.Genesis,
            new View(view),
            parent.Height.Next,
            proposer,
            inputs.Certify(parent),
            [],
            leaders.SuspensionsAfter(parent, new View(view), proposer, finished));
    }
}
