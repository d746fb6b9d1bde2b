using System.IO.Pipes;

namespace HotStuff.Host.Tests;

public sealed class KvValueTests
{
    [Theory]
    [InlineData("-")]
    [InlineData("@alice")]
    [InlineData("@@alice")]
    [InlineData("@/etc/hostname")]
    public void Keys_and_values_are_literal(string word)
    {
        var parsed = Program.CommandLine.Parse(["kv", "cas", word, word, word]);

        Assert.Empty(parsed.Errors);
        Assert.All((string[])["KEY", "EXPECTED", "VALUE"], name => Assert.Equal(word, parsed.GetValue<string>(name)));
    }

    [Theory]
    [InlineData("put k", "put needs either VALUE or --value-file")]
    [InlineData("put k v --value-file f", "put needs either VALUE or --value-file")]
    [InlineData("cas k v", "cas needs either EXPECTED or --expected-file, and either VALUE or --value-file")]
    [InlineData("cas k e v --expected-file f", "cas needs either EXPECTED or --expected-file, and either VALUE or --value-file")]
    [InlineData("put k --value-file alice", "--value-file is 'alice', which cannot be read: there is no such file")]
    [InlineData(
        "put owner -- --alice --dir local",
        "'--dir' is one argument too many for 'put': everything after -- is an argument, so put options before it")]
    public async Task A_value_needs_exactly_one_source(string line, string problem) =>
        Assert.Equal($"hotstuff: {problem}", (await Tool.RunAsync(["kv", .. line.Split(' ')])).FailedWith(2));

    [PlatformFact(Needs.Linux)]
    public void An_empty_pipe_is_no_value_under_any_name()
    {
        using var writer = new AnonymousPipeServerStream(PipeDirection.Out, HandleInheritability.Inheritable);
        using var reader = writer.ClientSafePipeHandle;
        var path = $"/dev/fd/{writer.GetClientHandleAsString()}";
        writer.SafePipeHandle.Close();

        var problem = Assert.Throws<ProblemException>(() => ValueFile.Read("--value-file", path, 100));

        Assert.Contains("is empty", problem.Message, StringComparison.Ordinal);
    }
}
