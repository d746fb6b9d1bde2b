namespace HotStuff.Cluster.Tests;

public sealed class PlainTextTests
{
    [Theory]
    [InlineData("plain, even ünlike ASCII", "plain, even ünlike ASCII")]
    [InlineData("one\r\n2026-01-01 ERR two", "one  2026-01-01 ERR two")]
    [InlineData("\u001b[2J\u0000\u0085\u2028x", " [2J   x")]
    public void Untrusted_text_becomes_one_line_without_terminal_controls(string text, string shown) =>
        Assert.Equal(shown, PlainText.Of(text));
}
