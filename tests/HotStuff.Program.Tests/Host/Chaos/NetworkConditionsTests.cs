namespace HotStuff.Host.Tests.Chaos;

public sealed class NetworkConditionsTests
{
    [Fact]
    public void A_cut_separates_two_sides_in_both_directions_and_spares_other_nodes()
    {
        // 4 is on neither side.
        var cut = NetworkConditions.Cut([new(0), new(2)], ports: 4);

        Assert.All(Pairs(5), pair => Assert.Equal(
            pair.From == 4 || pair.To == 4 || pair.From % 2 == pair.To % 2, cut.Reaches(pair.From, pair.To)));
    }

    private static IEnumerable<(int From, int To)> Pairs(int ports) =>
        Enumerable.Range(0, ports).SelectMany(from => Enumerable.Range(0, ports).Select(to => (from, to)));
}
