namespace HotStuff.Cluster.Tests;

public sealed class PlainTextTests
{
    [Theory]
    [InlineData("plain, even ünlike ASCII", "plain, even ünlike ASCII")]
    [InlineData("one\r\n2026-01-01 ERR two", "one  2026-01-01 ERR two")]
    [InlineData("\u001b[2J\u0000\u0085\u2028x", " [2J   x")]
    public void A_text_of_others_is_one_line_that_does_nothing_to_a_terminal(string text, string shown) =>
        Assert.Equal(shown, PlainText.Of(text));
}
