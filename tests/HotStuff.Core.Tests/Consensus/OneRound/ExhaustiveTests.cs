using Xunit.Abstractions;

namespace HotStuff.Consensus.Tests.OneRound;

/// <summary>
/// The one-round protocol with four replicas, one of them Byzantine, in three views. The rule that selects a parent after a timeout is the
/// product's own. proofs/Fast.dfy proves the protocol for any number of replicas and views, but with a model of the rule.
/// </summary>
public class ExhaustiveTests(ITestOutputHelper output)
{
    private const int Views = 3;

    [Fact]
    [Trait("Run", "long")]
    public void No_order_of_messages_loses_a_committed_block()
    {
        var searches = Search.All(Views, Reading.Exact).ToList();

        output.WriteLine($"{searches.Sum(search => search.States)} states");
        Assert.All(searches, search => Assert.Null(search.Counterexample));
        Assert.Contains(searches, search => search.CommitsSelected);
    }

    [Theory]
    [InlineData(Reading.EquivocatorCounts)]
    [InlineData(Reading.OneStatusFewer)]
    [InlineData(Reading.AnyBlockOfHighestView)]
    [InlineData(Reading.AnyView)]
    [InlineData(Reading.VoteAfterStatus)]
    [InlineData(Reading.InvalidParent)]
    [InlineData(Reading.TwoVotesInView)]
    public void Without_one_of_the_conditions_a_committed_block_can_be_lost(Reading reading)
    {
        // The counterexample with the fewest views is the easiest to read.
        var counterexample = Enumerable.Range(1, Views)
            .SelectMany(views => Search.All(views, reading))
            .Select(search => search.Counterexample)
            .FirstOrDefault(found => found is not null);

        Assert.NotNull(counterexample);
        output.WriteLine(counterexample);
    }

    [Fact]
    [Trait("Run", "long")]
    public void The_copy_of_the_rule_selects_the_same_blocks_as_the_product()
    {
        var any = Proposals.Below(Views + 1);
        foreach (var byzantine in Proposals.Leaders(Views))
        {
            var selection = new Selection(byzantine, Reading.Exact);
            foreach (var statuses in new Named(any, any, any, any).Choices())
                Assert.Equal(selection.AllowedByProduct(Views + 1, statuses), selection.AllowedByCopy(statuses));
        }
    }
}
