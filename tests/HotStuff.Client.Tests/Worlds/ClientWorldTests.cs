namespace HotStuff.Client.Tests.Worlds;

/// <summary>The real client against simulated replicas.</summary>
public sealed class ClientWorldTests
{
    /// <summary>
    /// Seed 11 has a deep salvage and a night (a long idle period). The environment variable CLIENT_WORLDS=N runs seeds 1 to N instead.
    /// </summary>
    public static TheoryData<int> Seeds => int.TryParse(Environment.GetEnvironmentVariable("CLIENT_WORLDS"), null, out var last)
        ? [.. Enumerable.Range(1, last)]
        : [2, 3, 4, 5, 9, 11];

    [Fact]
    public async Task A_seed_replays_the_same_run() => Assert.Equal(await ClientWorld.RunAsync(1), await ClientWorld.RunAsync(1));

    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(Seeds))]
    public Task Commands_run_exactly_once_and_are_answered_after_each_fault(int seed) => ClientWorld.RunAsync(seed);
}
