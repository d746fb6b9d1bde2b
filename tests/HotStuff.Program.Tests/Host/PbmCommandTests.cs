using HotStuff.Cluster;
using HotStuff.Consensus;

namespace HotStuff.Host.Tests;

/// <summary>Operator commands where no node is needed.</summary>
[Collection(nameof(Alone))]
[ReplacesConsole]
public sealed class PbmCommandTests
{
    [Theory]
    [InlineData("cluster leave -a akka.tcp://ops@127.0.0.1:4053")]
    [InlineData("hotstuff blocks -n 5")]
    [InlineData("actor hierarchy -d 3 -s /user")]
    [InlineData("127.0.0.1:9111 log tail --lines=3")]
    public void Options_of_operator_commands_come_through_untouched(string line)
    {
        var words = line.Split(' ');
        var parsed = Program.CommandLine.Create().Parse(["pbm", .. words, "--json"]);

        Assert.Empty(parsed.Errors);
        Assert.Empty(parsed.UnmatchedTokens);
        Assert.Equal(words, parsed.GetValue<string[]>("command"));
        Assert.True(parsed.GetValue<bool>("--json"));
    }

    [Theory]
    [InlineData("cluster show", "127.0.0.1", 9110, "cluster show")]
    [InlineData("", "127.0.0.1", 9110, "")]
    [InlineData("node-3:9113", "node-3", 9113, "")]
    [InlineData("[::1]:9113 cluster leave -a host:4053", "::1", 9113, "cluster leave -a host:4053")]
    public void A_first_argument_with_a_colon_is_the_node_address(string line, string host, int port, string command)
    {
        var read = PbmCommand.Read(line.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        Assert.Equal((host, port, command), (read.Host, read.Port, string.Join(' ', read.Command)));
    }

    [Theory]
    [InlineData("'--genesis' is not an option of 'pbm'", "--genesis x hotstuff status")]
    [InlineData("'--port' is not an argument of 'hotstuff status'", "hotstuff status --port 9111")]
    [InlineData("cannot be combined with --dir", "--dir x hotstuff status")]
    [InlineData("cannot be combined with --dir, --replica or --leader", "--leader hotstuff kill")]
    public async Task A_wrong_option_is_rejected_before_any_node_is_called(string problem, string line)
    {
        var result = await InProcess.RunAsync(["pbm", $"127.0.0.1:{FreePorts.BasePort()}", .. line.Split(' ')]);

        Assert.Contains(problem, result.FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public void One_lying_replica_cannot_choose_the_leader_that_gets_a_command()
    {
        var (victim, leader, committee) = (new ReplicaId(0), new ReplicaId(2), new Committee(default, default, 4));

        Assert.Equal(leader, CurrentLeader.Agreed([victim, leader, leader], committee));
        Assert.Null(CurrentLeader.Agreed([victim, leader], committee));
    }

    [Fact]
    public async Task Help_needs_no_node()
    {
        var help = (await Tool.RunAsync("pbm", "help", "cluster")).Succeeded();

        Assert.Contains("  cluster leave [-a ADDRESS]", help, StringComparison.Ordinal);
        Assert.Contains("-a ADDRESS, --address: ", help, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unreachable_node_gives_a_one_line_error()
    {
        var port = FreePorts.BasePort();

        Assert.StartsWith($"hotstuff: 127.0.0.1:{port} cannot be reached: ", (await Tool.RunAsync("pbm", $"127.0.0.1:{port}", "cluster", "show")).FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_log_tail_follows_the_level_that_was_set_last()
    {
        var control = new LogControl("warning");
        using var directory = new TemporaryDirectory();
        await using var log = NodeLog.Create(control, "r7", new LogFileSettings(directory.File("r7.log")));
        log.Information("not seen");
        log.Warning("seen\nas two lines");
        control.Level = "info";
        control.Note("noted");
        using var enough = new CancellationTokenSource();
        var lines = new List<string>();
        await foreach (var line in control.TailAsync(10, enough.Token))
        {
            lines.Add(line);
            if (lines.Count == 3)
                break;
        }

        Assert.Equal("info", control.Level);
        Assert.EndsWith("WRN r7 seen", lines[0], StringComparison.Ordinal);
        Assert.Equal("as two lines", lines[1]);
        Assert.EndsWith("INF r7 noted", lines[2], StringComparison.Ordinal);
    }
}
