using HotStuff.Host.Tests.Running;

namespace HotStuff.Host.Tests.Terminals;

/// <summary>The store of a cluster, seen from a terminal.</summary>
[Collection(RunningCluster.Name)]
[Trait("Run", "long")]
public sealed class ValuesOnTerminalsTests(ClusterUnderTest cluster)
{
    [TerminalFact]
    public async Task Values_are_bytes_in_a_pipe_and_harmless_on_a_terminal()
    {
        (await cluster.RunAsync("kv", "put", "clear", "\u001b[2J")).Succeeded();
        (await cluster.RunAsync("kv", "put", "--hex", "6bff", "00ff")).Succeeded();
        (await cluster.RunAsync("kv", "put", "--hex", "6bfe", "01")).Succeeded();

        Assert.Equal("\u001b[2J\n", (await cluster.RunAsync("kv", "get", "clear")).Succeeded());
        Assert.Equal("01\n", (await cluster.RunAsync("kv", "get", "--hex", "6bfe")).Succeeded());
        using (var pipe = HotStuffProcess.Start("kv", "get", "--hex", "6bff", "--dir", cluster.Path))
            Assert.Equal("00ff\n", await pipe.StandardOutput.ReadToEndAsync());
        using (var pipe = HotStuffProcess.Start("kv", "scan", "k", "--dir", cluster.Path))
        {
            using var bytes = new MemoryStream();
            await pipe.StandardOutput.BaseStream.CopyToAsync(bytes);
            Assert.Equal([(byte)'k', 0xFE, (byte)'\t', 1, (byte)'\n', (byte)'k', 0xFF, (byte)'\t', 0, 0xFF, (byte)'\n'], bytes.ToArray());
        }

        var shown = (await TerminalProcess.RunAsync(80, 24, "kv", "scan", "--dir", cluster.Path)).Succeeded();
        Assert.Contains("clear\t\\x1b[2J\r\n", shown, StringComparison.Ordinal);
        Assert.Contains("k\\xfe\t\\x01\r\nk\\xff\t\\x00\\xff\r\n", shown, StringComparison.Ordinal);
    }

    [TerminalTheory]
    [InlineData("kv put \"$(printf 'k\\377')\" 1")]
    [InlineData("client-key \"$(printf 'k\\377')\"")]
    public async Task An_argument_that_is_not_UTF_8_is_rejected_rather_than_altered(string command)
    {
        using var terminal = TerminalProcess.Start(80, 24, $"hotstuff {command}");

        var output = await terminal.StandardOutput.ReadToEndAsync();

        Assert.Contains("'k\uFFFD' is not UTF-8; for binary keys", output, StringComparison.Ordinal);
    }
}
