namespace HotStuff.Repository.Tests;

public sealed class FreePortsTests
{
    [Fact]
    public void The_port_that_reserves_a_plan_cannot_be_taken_a_second_time() => Assert.False(FreePorts.IsFree(FreePorts.BasePort() + 9));
}
