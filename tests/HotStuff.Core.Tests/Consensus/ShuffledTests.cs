using CsCheck;

namespace HotStuff.Consensus.Tests;

[Trait("Run", "long")]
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
            Assert.Empty(block.Exclusions);
        }

        Assert.All(inputs.Committee.Validators, replica => Assert.InRange(regulars.Count(leader => leader == replica), Rounds * 3 / 4, Rounds * 5 / 4));
        Assert.Equal(inputs.Committee.Validators, deputies.Skip(size - 1).Take(size).Order());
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

        Assert.Equal(regular, Assert.Single(block.Exclusions).Replica);
        Assert.Empty(Extend(Leaders, parent, 2, regular).Exclusions);
    }

    [Fact]
    public void A_leader_whose_view_was_certified_in_part_only_is_excluded_and_nobody_else()
    {
        var parent = Extend(Leaders, _inputs.Genesis, 1, Leaders.LeaderAfter(_inputs.Genesis));

        var exclusions = Leaders.ExclusionsAfter(parent, new View(2), Leaders.LeaderAfterTimeout(new View(2)), parentFinished: false);

        Assert.Equal(parent.Proposer, Assert.Single(exclusions).Replica);
    }

    [Fact]
    public void An_excluded_replica_leads_no_regular_view_until_its_exclusion_is_over_and_each_further_one_is_longer()
    {
        var first = Extend(Leaders, _inputs.Genesis, 1, Leaders.LeaderAfter(_inputs.Genesis));
        var block = Extend(Leaders, first, 2, Leaders.LeaderAfterTimeout(new View(2)));
        var exclusion = Assert.Single(block.Exclusions);
        Assert.Equal(1, exclusion.Failures);
        Assert.InRange(exclusion.Until.Number, 2 + (128 * 7), 2 + (2 * 128 * 7));

        while (block.View < exclusion.Until)
        {
            var leader = Leaders.LeaderAfter(block);
            Assert.NotEqual(exclusion.Replica, leader);
            Assert.NotEqual(Leaders.LeaderAfterTimeout(block.View.Next), leader);
            block = Extend(Leaders, block, block.View.Number + 1, leader);
        }

        while (Leaders.LeaderAfter(block) != exclusion.Replica)
            block = Extend(Leaders, block, block.View.Number + 1, Leaders.LeaderAfter(block));
        var again = Extend(Leaders, block, block.View.Number + 1, Leaders.LeaderAfterTimeout(block.View.Next));
        Assert.Equal(2, Assert.Single(again.Exclusions).Failures);
        Assert.InRange(again.Exclusions[0].Until.Number - again.View.Number, 4 * 128 * 7, 2 * 4 * 128 * 7);

        var own = Extend(Leaders, block, block.View.Number + 1, exclusion.Replica);
        Assert.Single(own.Exclusions);
        Assert.Empty(Extend(Leaders, own, own.View.Number + 1, Leaders.LeaderAfter(own)).Exclusions);
    }

    [Fact]
    public void A_block_that_an_excluded_replica_proposes_as_deputy_does_not_end_its_exclusion()
    {
        var first = Extend(Leaders, _inputs.Genesis, 1, Leaders.LeaderAfter(_inputs.Genesis));
        var block = Extend(Leaders, first, 2, Leaders.LeaderAfterTimeout(new View(2)));
        var excluded = Assert.Single(block.Exclusions).Replica;
        while (Leaders.LeaderAfterTimeout(block.View.Next) != excluded)
            block = Extend(Leaders, block, block.View.Number + 1, Leaders.LeaderAfter(block));

        var own = Extend(Leaders, block, block.View.Number + 1, excluded);

        Assert.Contains(excluded, Extend(Leaders, own, own.View.Number + 1, Leaders.LeaderAfter(own)).Exclusions.Select(exclusion => exclusion.Replica));
    }

    [Fact]
    public void Exclusions_that_start_in_one_round_expire_at_different_times()
    {
        var block = _inputs.Genesis;
        while (block.Exclusions.Length < 2)
            block = Extend(Leaders, block, block.View.Number + 1, Leaders.LeaderAfterTimeout(block.View.Next));

        Assert.InRange(Math.Abs(block.Exclusions[0].Until.Number - block.Exclusions[1].Until.Number), 100, long.MaxValue);
    }

    [Fact]
    public void Never_more_than_f_are_excluded_and_the_last_leader_that_failed_is_among_them()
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

                Assert.True(block.Exclusions.Length <= inputs.Committee.MaxFaulty);
                Assert.Equal(block.Exclusions, block.Exclusions.OrderBy(exclusion => exclusion.Replica));
                Assert.Equal(block.Exclusions.Length, block.Exclusions.Select(exclusion => exclusion.Replica).Distinct().Count());
                if (takesOver && step == 1)
                    Assert.Contains(failed, block.Exclusions.Select(exclusion => exclusion.Replica));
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
            leaders.ExclusionsAfter(parent, new View(view), proposer, finished));
    }
}
