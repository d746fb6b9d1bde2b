using System.Runtime.Versioning;
using HotStuff.Cluster;
using HotStuff.Crypto;

namespace HotStuff.Operator.Tests;

/// <summary>Commands over real connections.</summary>
[Trait("Run", "long")]
public sealed class CommandHostTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Several_commands_are_answered_over_one_connection()
    {
        await using var host = await TestHost.StartAsync();
        await using var client = await host.ConnectAsync();

        Assert.Equal(("r1", "test"), (client.Name, client.Chain));
        Assert.Equal("view                 17", await FirstLineAsync(client, "hotstuff view"));
        Assert.Equal("leader        r2", await FirstLineAsync(client, "hotstuff leader"));
    }

    [Fact]
    public async Task A_failed_command_is_reported_and_the_connection_stays_open()
    {
        await using var host = await TestHost.StartAsync();
        await using var client = await host.ConnectAsync();

        var usage = await Assert.ThrowsAsync<CommandProblemException>(() => FirstLineAsync(client, "hotstuff vew"));
        var failure = await Assert.ThrowsAsync<CommandProblemException>(() => FirstLineAsync(client, "hotstuff resume"));

        Assert.StartsWith("'hotstuff vew' is not a command", usage.Message, StringComparison.Ordinal);
        Assert.Equal((true, false), (usage.IsUsage, failure.IsUsage));
        Assert.Equal("info", await FirstLineAsync(client, "log level"));
    }

    [Fact]
    public async Task A_command_that_throws_fails_only_its_own_response()
    {
        await using var host = await TestHost.StartAsync();
        await using var client = await host.ConnectAsync();
        host.Node.Answer = _ => throw new InvalidOperationException("the actors\nhave ended");
        var broken = await Assert.ThrowsAsync<CommandProblemException>(() => FirstLineAsync(client, "hotstuff view"));
        host.Node.Answer = _ => Task.FromException<NodeReport>(new TaskCanceledException());
        var late = await Assert.ThrowsAsync<CommandProblemException>(() => FirstLineAsync(client, "hotstuff view"));

        Assert.Equal("the command failed: the actors have ended", broken.Message);
        Assert.Equal("the node did not answer in time", late.Message);
        Assert.Equal("info", await FirstLineAsync(client, "log level"));
    }

    [Fact]
    public async Task Commands_have_a_timeout_and_size_limits()
    {
        await using var host = await TestHost.StartAsync();
        await using var client = await host.ConnectAsync();
        host.Node.Answer = async cancellation =>
        {
            host.Time.Advance(TimeSpan.FromSeconds(91));
            await Task.Delay(Timeout.Infinite, cancellation);
            throw new InvalidOperationException("the infinite wait ended without cancellation");
        };

        Assert.Equal("the node did not answer in time", (await Assert.ThrowsAsync<CommandProblemException>(() => FirstLineAsync(client, "hotstuff view"))).Message);
        Assert.Equal("the command is longer than 16384 bytes", (await Assert.ThrowsAsync<CommandProblemException>(() => FirstLineAsync(client, new string('x', 20_000)))).Message);
        Assert.Equal("a command has at most 64 words", (await Assert.ThrowsAsync<CommandProblemException>(() => FirstLineAsync(client, string.Join(' ', Enumerable.Repeat("x", 65))))).Message);
        host.Node.Answer = _ => Task.FromResult(new NodeReport(host.Node.Status with { Version = new string('x', 5_000_000) }, null));
        Assert.Equal("the answer is longer than 4194304 bytes; ask for less", (await Assert.ThrowsAsync<CommandProblemException>(() => FirstLineAsync(client, "hotstuff status"))).Message);
        Assert.Equal("info", await FirstLineAsync(client, "log level"));
    }

    [Fact]
    public async Task Lines_are_streamed_until_the_caller_cancels()
    {
        await using var host = await TestHost.StartAsync();
        await using var client = await host.ConnectAsync();
        host.Log.Note("one");
        using var enough = new CancellationTokenSource(Bound);
        var seen = new List<string>();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => client.RunAsync(
            ["log", "tail"],
            line =>
            {
                seen.Add(line);
                if (seen.Count == 1)
                    host.Log.Note("two\x1b[2J");
                else
                    enough.Cancel();
            },
            enough.Token));

        Assert.Equal(["one", "two [2J"], seen);
        Assert.False(client.IsOpen);
        await client.DisposeAsync();
        await host.EndOfConnectionsAsync();
    }

    [Fact]
    public async Task A_finished_stream_closes_the_connection_cleanly()
    {
        await using var host = await TestHost.StartAsync();
        await using var client = await host.ConnectAsync();
        host.Log.Note("last");
        host.Log.Lines.Complete();
        var seen = new List<string>();

        Assert.Null(await client.RunAsync(["log", "tail"], seen.Add));

        Assert.Equal(["last"], seen);
        await host.EndOfConnectionsAsync();
    }

    [Fact]
    public async Task The_process_is_killed_after_the_response_is_sent()
    {
        await using var host = await TestHost.StartAsync();
        await using var client = await host.ConnectAsync();

        Assert.Equal("r1 is terminating", await FirstLineAsync(client, "hotstuff kill"));

        await Eventually.Holds(() => host.Node.Done.Contains("kill"));
    }

    [Fact]
    public async Task Mutating_commands_are_logged_with_their_caller()
    {
        await using var host = await TestHost.StartAsync();
        await using var client = await host.ConnectAsync();
        await FirstLineAsync(client, "hotstuff pause");
        host.Log.Lines.Complete();

        var note = Assert.Single(await host.Log.TailAsync(10).ToArrayAsync());
        Assert.Matches(@"^operator at 127\.0\.0\.1:\d+: hotstuff pause$", note);
    }

    [Fact]
    public async Task Connections_end_with_the_host()
    {
        var host = await TestHost.StartAsync();
        await using var client = await host.ConnectAsync();
        await host.DisposeAsync();

        Assert.False(client.IsOpen);
        var problem = await Assert.ThrowsAsync<CommandConnectionException>(() => FirstLineAsync(client, "hotstuff view"));
        Assert.Equal($"127.0.0.1:{host.Port} closed the connection", problem.Message);
    }

    [Fact]
    public async Task An_unreachable_node_gives_a_one_line_error()
    {
        var host = await TestHost.StartAsync();
        await host.DisposeAsync();

        var problem = await Assert.ThrowsAsync<CommandConnectionException>(() => host.ConnectAsync());
        Assert.StartsWith($"127.0.0.1:{host.Port} cannot be reached: ", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_port_in_use_gives_a_one_line_error_that_names_the_key()
    {
        await using var host = await TestHost.StartAsync();

        var problem = await Assert.ThrowsAsync<SettingsException>(() => TestHost.StartAsync(options => options with { Port = host.Port }));

        Assert.StartsWith($"hotstuff.commands.port: 127.0.0.1:{host.Port} cannot be listened on: ", problem.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "key", null, "hotstuff.commands.certificate-file is empty; allowed: a file, because certificate-file and certificate-key-file must be set together")]
    [InlineData("certificate", null, null, "hotstuff.commands.certificate-key-file is empty; allowed: a file, because certificate-file and certificate-key-file must be set together")]
    [InlineData(null, null, "trusted", "hotstuff.commands.certificate-file is empty; allowed: the node's certificate, because client certificates (trusted-certificates-file) require TLS")]
    public void Settings_that_conflict_give_a_one_line_error(string? certificate, string? key, string? trusted, string line)
    {
        var settings = new CommandSettings(Enabled: true, "127.0.0.1", 0, null, certificate, key, trusted);

        Assert.Equal(line, Assert.Throws<SettingsException>(() => CommandHostOptions.From(settings, 9110)).Message);
    }

    [Fact]
    public async Task The_token_file_must_contain_one_word()
    {
        var file = Path.GetTempFileName();
        try
        {
            var settings = new CommandSettings(Enabled: true, "127.0.0.1", 9111, file, null, null, null);
            Assert.Contains("the token is empty", Assert.Throws<ConfigurationProblemException>(() => CommandHostOptions.From(settings, 9110)).Message, StringComparison.Ordinal);
            await File.WriteAllTextAsync(file, "two words");
            Assert.Contains("the token is not one word", Assert.Throws<ConfigurationProblemException>(() => CommandHostOptions.From(settings, 9110)).Message, StringComparison.Ordinal);
            await File.WriteAllTextAsync(file, "open-sesame\n");
            Assert.Equal(("open-sesame", 9111), (CommandHostOptions.From(settings, 9110).Token, CommandHostOptions.From(settings, 9110).Port));
        }
        finally
        {
            File.Delete(file);
        }
    }

    [PlatformFact(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    public void A_token_file_that_others_may_read_is_rejected()
    {
        using var directory = new TemporaryDirectory();
        var file = directory.File("token");
        File.WriteAllText(file, "open-sesame");
        var settings = new CommandSettings(Enabled: true, "127.0.0.1", 9111, file, null, null, null);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.GroupRead);
        Assert.Contains("the file mode is 0440", Assert.Throws<ConfigurationProblemException>(() => CommandHostOptions.From(settings, 9110)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("open-sesam")]
    [InlineData("open-sesame ")]
    public async Task A_caller_without_the_token_is_rejected_and_disconnected(string? token)
    {
        await using var host = await TestHost.StartAsync(options => options with { Token = "open-sesame" });

        var problem = await Assert.ThrowsAsync<CommandConnectionException>(() => host.ConnectAsync(token));

        Assert.Equal($"127.0.0.1:{host.Port} rejected the connection: the token is missing or wrong (--token-file)", problem.Message);
        await host.EndOfConnectionsAsync();
        await using var client = await host.ConnectAsync("open-sesame");
        Assert.Equal("info", await FirstLineAsync(client, "log level"));
    }

    private static async Task<string> FirstLineAsync(CommandClient client, string line) =>
        ResultText.Lines((await client.RunAsync(CommandWords.Split(line), _ => Assert.Fail("there were lines")).WaitAsync(Bound))!).First();
}
