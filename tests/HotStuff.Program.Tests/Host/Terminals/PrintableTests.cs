using System.Text;

namespace HotStuff.Host.Tests.Terminals;

public sealed class PrintableTests
{
    [Theory]
    [InlineData("plain, größer, 你好, 🚀", "plain, größer, 你好, 🚀")]
    [InlineData("\u001b[31mred\u0007", "\\x1b[31mred\\x07")]
    [InlineData("a\tb\r\nc", "a\\tb\\r\\nc")]
    [InlineData("\u009b31m \u202egpj.exe", "\\u009b31m \\u202egpj.exe")]
    public void Control_characters_are_escaped(string text, string shown) => Assert.Equal(shown, Printable.Of(text));

    [Fact]
    public void Different_non_text_bytes_are_printed_differently() =>
        Assert.Equal("k\\xff k\\xfe", $"{Printable.Of([(byte)'k', 0xFF])} {Printable.Of([(byte)'k', 0xFE])}");

    [Fact]
    public void Line_breaks_are_kept_on_request() =>
        Assert.Equal("one\n\ttwo\\x1b", Printable.Of(Encoding.UTF8.GetBytes("one\n\ttwo\u001b"), keepsLines: true));
}
