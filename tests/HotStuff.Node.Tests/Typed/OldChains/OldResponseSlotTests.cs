using static HotStuff.Typed.Tests.ResponseSlotTests;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OldResponseSlotTests
{
    private readonly IStateMachine _office = new Office();

    [Fact]
    public void Format_2_has_no_slots_and_its_responses_survive_the_move()
    {
        _office.Run(Use(0), format: 2);
        _office.Run(Use(1), format: 2);

        Assert.Equal("\01"u8, Run(Use(0)));
    }

    private byte[] Run(byte[] command, int session = 1) => _office.Run(command, session: session);
}
