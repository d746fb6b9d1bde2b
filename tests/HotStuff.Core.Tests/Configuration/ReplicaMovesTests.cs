namespace HotStuff.Configuration.Tests;

public sealed class ReplicaMovesTests
{
    private static readonly EpochConfiguration Current = EpochConfiguration.Of(
        KeyGenerator.Create("test", 4, new() { IsOpen = true }, i => new ReplicaAddress($"h{i}", PortPlan.Default.Of(0))).Genesis);

    [Fact]
    public void The_review_shows_the_new_hosts_and_ports_of_replicas_and_observers()
    {
        var observers = new ValidatorChanges { Added = 1, AddsObservers = true, Hosts = "h4" }.Make(Current).Observers;
        var current = NextEpoch.DraftWithObservers(Current, observers).Configuration;

        var next = Moves("1=a.example:22000,4=2001:db8::4").ListIn(NextEpoch.Draft(current), current);

        var review = string.Join('\n', EpochReview.Changes(current.Terms, next.Configuration.Terms));
        Assert.All(
            ["h1 -> a.example", "6053 -> 22200", "h4 -> 2001:db8::4", "warning: the address of r1, r4 changes"],
            part => Assert.Contains(part, review, StringComparison.Ordinal));
    }

    [Fact]
    public void A_later_move_keeps_the_other_entries_and_the_ports() =>
        Assert.Equal(["0=a", "1=c:22000"], Moves("0=a,1=b:22000").Then(Moves("1=c")).Entries);

    [Theory]
    [InlineData("a.example", "has 'a.example'")]
    [InlineData("0=", "has '0='")]
    [InlineData("-1=a", "has '-1=a'")]
    [InlineData("0=0.0.0.0", "has '0=0.0.0.0'")]
    [InlineData("0=a:65500", "has '0=a:65500'")]
    [InlineData("0=a,0=b", "names replica 0 twice")]
    [InlineData("7=a", "r7 cannot move")]
    [InlineData("0=h1", "h1:5053")]
    public void An_invalid_move_is_rejected(string moves, string problem) => Assert.Contains(
        problem,
        Assert.Throws<ConfigurationProblemException>(() => Moves(moves).ListIn(NextEpoch.Draft(Current), Current)).Message,
        StringComparison.Ordinal);

    private static ReplicaMoves Moves(string list) => ReplicaMoves.Parse("--move", list.Split(','));
}
