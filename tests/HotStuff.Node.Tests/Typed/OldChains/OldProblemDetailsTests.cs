using static HotStuff.Typed.Tests.ProblemDetailsTests;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OldProblemDetailsTests
{
    [Theory]
    [InlineData(null, "503 TooLate False")]
    [InlineData("order-17", "503 TooLate True")]
    public async Task In_format_1_a_late_retry_does_not_decide_the_outcome_of_an_attempt_with_a_later_deadline(string? key, string expected)
    {
        var clock = new TestClock();
        // A TypedClient uses the system clock for any client but an InMemoryClient.
        var chain = new ClientTests.Unreliable(new InMemoryClient(new Old.Shop(), clock: clock) { TypedFormat = 1 });
        var (patient, hasty) = (new TypedClient(chain) { Patience = TimeSpan.FromHours(1) }, new TypedClient(chain));
        clock.Advance(TimeProvider.System.GetUtcNow() + TimeSpan.FromSeconds(80) - clock.GetUtcNow());

        var problem = await ProblemOfAsync(() => hasty.SendAsync(new Old.Stock("tea", 1), key));
        var delayed = await patient.SendAsync(new Old.Stock("tea", 1), key);

        Assert.Equal(1, delayed.Count);
        Assert.Equal(expected, problem);
    }
}
