using HotStuff.Client;
using HotStuff.Crypto;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace HotStuff.Host.Tests.Terminals;

public sealed class TableTests
{
    [Theory]
    [InlineData(160, 1)]
    [InlineData(40, 2)]
    [InlineData(30, 3)]
    public void Columns_that_do_not_fit_wrap_below_with_the_first_column_repeated(int width, int parts)
    {
        var table = new FoldedTable("replica", "clients", "height", "digest");
        table.AddRow("r0", "127.0.0.1:6053", "12", "0123456789abcdef");
        table.AddRow("r1", "127.0.0.1:6054");

        var lines = Lines(table, width);

        Assert.Equal(parts, lines.Count(line => line.Contains("replica", StringComparison.Ordinal)));
        Assert.Equal(parts, lines.Count(line => line.Contains("r1", StringComparison.Ordinal)));
        Assert.True(lines.All(line => line.Length <= width));
        Assert.Contains(lines, line => line.Contains("0123456789abcdef", StringComparison.Ordinal));
    }

    [Fact]
    public void The_status_shows_the_rules_of_each_replica_that_has_a_later_version()
    {
        var validators = KeyGenerator.Create("test", 2).Genesis.Validators;
        var status = new NodeStatus { Replica = default, View = default, Leader = default, Committed = default, Executed = default, Version = "0.2.0" };

        var lines = Lines(StatusTable.Of(validators, [status with { RulesVersion = 1 }, status with { RulesVersion = 2 }], Consensus.OwnerNames.None), 160);

        Assert.Matches("r1 .* 0.2.0, rules 2$", Assert.Single(lines, line => line.Contains("rules", StringComparison.Ordinal)));
    }

    [Fact]
    public void One_false_height_does_not_make_the_other_replicas_lag()
    {
        var status = new NodeStatus { Replica = default, View = default, Leader = default, Committed = new(10), Executed = default };
        NodeStatus[] all = [status, status, status with { Committed = new(7) }, status with { Committed = new(1_000_000) }];

        Assert.Equal([0, 0, 3, 0], all.Select(one => StatusTable.LagOf(one, all)));
    }

    private static string[] Lines(IRenderable table, int width)
    {
        using var output = new StringWriter();
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Ansi = AnsiSupport.No, Out = new AnsiConsoleOutput(output) });
        console.Profile.Width = width;
        console.Write(table);
        return [.. output.ToString().Split('\n').Select(line => line.TrimEnd())];
    }
}
