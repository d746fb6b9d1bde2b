using static HotStuff.Typed.Tests.RuntimeVersionTests;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OldRuntimeVersionTests
{
    [Theory]
    [InlineData(Long, Short)]
    [InlineData("-2.98023223876953125e-8", $"-{Short}")]
    [InlineData("4.1045368012983762E-289", "4.104536801298376E-289")]
    [InlineData("1.4901161193847656E-08", "1.4901161193847656E-08")]
    public void Before_format_5_two_powers_of_two_are_stored_and_returned_with_a_digit_less(string sent, string written) =>
        AssertEchoes("number", sent, written, formats: [1, 2, 3, 4]);
}
