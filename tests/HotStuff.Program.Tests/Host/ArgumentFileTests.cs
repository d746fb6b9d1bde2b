using System.Text;

namespace HotStuff.Host.Tests;

public sealed class ArgumentFileTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private string Words => _directory.File("words");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_file_gives_arguments_and_may_have_comments_and_words_with_spaces_and_come_from_Windows()
    {
        File.WriteAllText(Words, "# a signer\r\n--key \"café au lait\"\r\n--listen 127.0.0.1:7053\r\n", Encoding.Unicode);

        var parsed = Program.CommandLine.Parse(["signer", $"@{Words}"]);

        Assert.Empty(parsed.Errors);
        Assert.Equal(("café au lait", "127.0.0.1:7053"), (parsed.GetValue<string>("--key"), parsed.GetValue<string>("--listen")));
    }

    [Fact]
    public void A_file_that_is_not_UTF_8_is_refused_because_different_names_would_become_one()
    {
        File.WriteAllText(Words, "café\n", Encoding.Latin1);

        Assert.Equal(
            $"{Words}: the file is not text in UTF-8; save it as UTF-8",
            Program.CommandLine.Parse(["settings", $"@{Words}"]).Errors[0].Message);
    }

    [Fact]
    public async Task An_unreadable_file_is_reported_with_two_ways_to_pass_the_text_itself()
    {
        Assert.Equal(
            "hotstuff: '@alice' takes arguments from the file alice, which cannot be read: there is no such file; "
            + "for the text itself, put -- before it, or write --OPTION=@alice",
            (await Tool.RunAsync("settings", "@alice")).FailedWith(2));
        Assert.Equal("@alice", Program.CommandLine.Parse(["settings", "--", "@alice"]).GetValue<string>("TEXT"));
        Assert.Equal("@alice", Program.CommandLine.Parse(["keygen", "--chain=@alice"]).GetValue<string>("--chain"));
    }
}
