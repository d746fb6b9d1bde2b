using System.IO.Pipes;
using System.Text;

namespace HotStuff.Host.Tests;

public sealed class ArgumentFileTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_file_gives_arguments()
    {
        File.WriteAllText(_directory.File("words"), "greeting\nhello\n");

        var parsed = Program.CommandLine.Parse(["kv", "put", $"@{_directory.File("words")}"]);

        Assert.Empty(parsed.Errors);
        Assert.Equal(("greeting", "hello"), (parsed.GetValue<string>("KEY"), parsed.GetValue<string>("VALUE")));
    }

    [Fact]
    public void A_file_may_have_comments_and_words_with_spaces_and_come_from_Windows()
    {
        File.WriteAllText(_directory.File("words"), "# a greeting\r\n\"café au lait\"  1\r\n", Encoding.Unicode);

        var parsed = Program.CommandLine.Parse(["kv", "put", $"@{_directory.File("words")}"]);

        Assert.Equal(("café au lait", "1"), (parsed.GetValue<string>("KEY"), parsed.GetValue<string>("VALUE")));
    }

    [Fact]
    public void A_file_that_is_not_UTF_8_is_refused_because_different_keys_would_become_one()
    {
        var file = _directory.File("words");
        File.WriteAllText(file, "café\n1\n", Encoding.Latin1);

        Assert.Equal(
            $"{file}: the file is not text in UTF-8 (byte 4); save it as UTF-8",
            Program.CommandLine.Parse(["kv", "put", $"@{file}"]).Errors[0].Message);
    }

    [Theory]
    [InlineData("@@alice", "@alice")]
    [InlineData("@@@alice", "@@alice")]
    [InlineData("@", "@")]
    [InlineData("a@b", "a@b")]
    public void A_doubled_at_sign_makes_an_argument_literal(string word, string value)
    {
        var parsed = Program.CommandLine.Parse(["kv", "put", word, word, "--dir", word]);

        Assert.Empty(parsed.Errors);
        Assert.All((string[])["KEY", "VALUE", "--dir"], name => Assert.Equal(value, parsed.GetValue<string>(name)));
    }

    [Fact]
    public async Task An_unreadable_argument_file_is_reported_with_how_to_escape_the_at_sign() => Assert.Equal(
        "hotstuff: '@alice' takes arguments from the file alice, which cannot be read: there is no such file; for the text itself write '@@alice'",
        (await Tool.RunAsync("kv", "put", "@alice", "owner")).FailedWith(2));

    [Theory]
    [InlineData("put k @value", "\"a\" b\n")]
    [InlineData("put @options k @value", "\"a\" b\n")]
    [InlineData("put k @options @value", "\"a\" b\n")]
    [InlineData("put k @value @options", "\"a\" b\n")]
    [InlineData("put - @value", "\"a\" b\n")]
    [InlineData("cas k @value @value", "\"a\" b\n")]
    [InlineData("cas k @value", "b")]
    [InlineData("put k @options v", "v")]
    [InlineData("put @nested", "\"a\" b\n")]
    [InlineData("cas k @value @options @value", "\"a\" b\n")]
    [InlineData("put - -- -", "-")]
    public void Only_a_file_that_stands_for_a_value_is_not_split(string line, string expected)
    {
        File.WriteAllText(_directory.File("value"), "\"a\" b\n");
        File.WriteAllText(_directory.File("options"), "--dir local\n");
        File.WriteAllText(_directory.File("nested"), $"k \"@{_directory.File("value")}\"\n");

        var parsed = Program.CommandLine.Parse(["kv", .. line.Split(' ').Select(word => word[0] == '@' ? $"@{_directory.File(word[1..])}" : word)]);

        Assert.Empty(parsed.Errors);
        var value = (ValueArgument)parsed.CommandResult.Command.Arguments[^1];
        Assert.Equal(expected, value.ReadFile(parsed, 100) is { } file ? Encoding.UTF8.GetString(file) : parsed.GetValue(value));
    }

    [Fact]
    public void A_dash_in_a_file_of_arguments_stands_for_standard_input()
    {
        File.WriteAllText(_directory.File("words"), "k -");

        Assert.Equal(
            Program.CommandLine.Parse(["kv", "put", "k", "-"]).GetValue<string>("VALUE"),
            Program.CommandLine.Parse(["kv", "put", $"@{_directory.File("words")}"]).GetValue<string>("VALUE"));
    }

    [PlatformFact(Needs.Linux)]
    public void An_empty_pipe_is_no_value_under_any_name()
    {
        using var writer = new AnonymousPipeServerStream(PipeDirection.Out, HandleInheritability.Inheritable);
        using var reader = writer.ClientSafePipeHandle;
        var parsed = Program.CommandLine.Parse(["kv", "put", "k", $"@/dev/fd/{writer.GetClientHandleAsString()}"]);
        var value = (ValueArgument)parsed.CommandResult.Command.Arguments[^1];
        writer.SafePipeHandle.Close();

        Assert.Contains("is empty", Assert.Throws<ProblemException>(() => value.ReadFile(parsed, 100)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_file_for_a_value_is_reported_with_how_to_escape_the_at_sign() => Assert.Equal(
        "hotstuff: VALUE comes from alice, which cannot be read: there is no such file; for the text itself write '@@alice'",
        (await Tool.RunAsync("kv", "put", "owner", "@alice")).FailedWith(2));

    [Fact]
    public async Task An_option_after_a_double_dash_is_reported_as_a_surplus_value() => Assert.Equal(
        "hotstuff: '--dir' is one argument too many for 'put': everything after -- is an argument, so put options before it",
        (await Tool.RunAsync("kv", "put", "owner", "--", "--alice", "--dir", "local")).FailedWith(2));
}
