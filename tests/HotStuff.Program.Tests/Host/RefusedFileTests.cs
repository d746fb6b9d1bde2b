namespace HotStuff.Host.Tests;

/// <summary>
/// A node reads the files that its settings name before it does anything else, and also reports an invalid one in its log file.
/// </summary>
public sealed class RefusedFileTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private string Log => _directory.File("log/node.log");

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("node", "http.token-file")]
    [InlineData("node", "commands.token-file")]
    [InlineData("seed", "commands.token-file")]
    public async Task A_missing_file_is_the_last_line_of_the_log(string command, string key)
    {
        var missing = _directory.File("missing");

        var refusal = await RefusalAsync(command, $"{key} = {HoconPath.Quote(missing)}");

        Assert.Equal($"{missing}: cannot read the file: there is no such file", refusal);
        Assert.EndsWith($" FTL node {refusal}\n", OpenFile.ReadText(Log), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("durability = paper", "hotstuff.durability is 'paper'; allowed: fsync, os, memory")]
    [InlineData("http.certificate-file = a", "hotstuff.http.certificate-key-file is empty; allowed: both or none")]
    public async Task A_wrong_setting_is_the_last_line_of_the_log(string setting, string problem)
    {
        var refusal = await RefusalAsync("node", setting);

        Assert.StartsWith(problem, refusal, StringComparison.Ordinal);
        Assert.EndsWith($" FTL node {refusal}\n", OpenFile.ReadText(Log), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_directory_in_place_of_a_file_is_reported_as_a_directory() => Assert.Equal(
        $"{_directory.Path}: cannot read the file: it is a directory; allowed: a file",
        await RefusalAsync("node", $"genesis-file = {HoconPath.Quote(_directory.Path)}"));

    /// <summary>Two-byte characters count twice.</summary>
    [Fact]
    public async Task A_path_that_is_too_long_for_a_local_socket_is_refused() => Assert.Contains(
        "whose path exceeds the limit of 10",
        await RefusalAsync("node", $"signer.address = \"unix:{new string('ä', 60)}\""),
        StringComparison.Ordinal);

    private async Task<string> RefusalAsync(string command, string setting)
    {
        var file = _directory.File("node.conf");
        await File.WriteAllTextAsync(file, $"hotstuff {{ log-file.path = {HoconPath.Quote(Log)}, {setting} }}");
        return (await InProcess.RunAsync(command, "--config", file)).FailedWith(2)["hotstuff: ".Length..];
    }
}
