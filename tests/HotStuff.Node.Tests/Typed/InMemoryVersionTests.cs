namespace HotStuff.Typed.Tests;

public sealed class InMemoryVersionTests
{
    private readonly InMemoryClient _chain = new(new Versions());

    [Fact]
    public async Task A_chain_in_memory_runs_the_latest_version_of_the_rules() => Assert.Equal("3", await SendAsync());

    [Fact]
    public async Task An_earlier_version_can_be_chosen_only_before_the_first_command()
    {
        Assert.Throws<ArgumentOutOfRangeException>(() => _chain.Version = 0);
        _chain.Version = 2;
        Assert.Equal("2", await SendAsync());

        Assert.Throws<ArgumentOutOfRangeException>(() => _chain.Version = 1);
        _chain.Version = 3;
        Assert.Equal("3", await SendAsync());
    }

    private Task<string> SendAsync() => new TypedClient(_chain).SendAsync(new Do());

    private sealed class Versions : TypedStateMachine
    {
        public override int LatestVersion => 3;

        public string Apply(Do command) => $"{Version}";
    }
}
