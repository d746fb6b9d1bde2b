
namespace HotStuff.Host.Tests;

/// <summary>Options accept the same value syntax as settings.</summary>
public sealed class WrittenOptionTests
{
    [Theory]
    [InlineData("bench --warmup 0", "--warmup", 0.0)]
    [InlineData("bench --duration 15s", "--duration", 15.0)]
    [InlineData("bench --duration 1,5s", "--duration", 1.5)]
    [InlineData("bench --duration 1m30s", "--duration", 90.0)]
    [InlineData("bench --delay 1s", "--delay", 1000)]
    [InlineData("bench --payload 4KiB", "--payload", 4096)]
    [InlineData("bench --outstanding 100_000", "--outstanding", 100_000)]
    [InlineData("keygen --block-bytes 1MiB", "--block-bytes", 1024 * 1024)]
    [InlineData("up --timeout 500ms", "--timeout", 500)]
    [InlineData("up --timeout 2s", "--timeout", 2000)]
    [InlineData("up --durability FSYNC", "--durability", "fsync")]
    [InlineData("demo --kill Random", "--kill", "random")]
    public void A_value_is_read_as_in_a_settings_file(string line, string option, object expected)
    {
        var parsed = Program.CommandLine.Create().Parse(line.Split(' '));

        Assert.Empty(parsed.Errors);
        var given = parsed.CommandResult.Command.Options.Single(one => one.Name == option);
        Assert.Equal(expected, parsed.GetResult(given)!.GetValueOrDefault<object>());
    }

    [Fact]
    public async Task The_help_shows_a_default_duration_with_its_unit() => Assert.Matches(
        @"\[default:\s+60s\]", (await InProcess.RunAsync("epoch", "submit", "--help")).Succeeded());

    [Theory]
    [InlineData(
        "bench --duration 1,500",
        "--duration is '1,500', whose comma could be a decimal or a thousands separator; allowed: a duration from 0.1s to 86400s")]
    [InlineData(
        "bench --outstanding 100.000",
        "--outstanding is '100.000', whose dot could be a thousands separator; allowed: a whole number from 1 to 1000000")]
    [InlineData(
        "up --timeout 5parsec",
        "--timeout is '5parsec', whose unit is not one of ns, us, ms, s, m, h or d; allowed: whole milliseconds")]
    [InlineData("up --timeout 2", "--timeout is '2', which needs a unit: ns, us, ms, s, m, h or d; allowed: whole milliseconds from 1ms")]
    [InlineData("epoch submit next.json --wait 2", "--wait is '2', which needs a unit")]
    [InlineData("up --dir=~/local", "--dir is '~/local', whose ~ only a shell expands; allowed: a literal path")]
    [InlineData(
        "status --genesis=$HOME/genesis.json",
        "--genesis is '$HOME/genesis.json', whose variable only a shell expands; allowed: a literal path")]
    [InlineData("simulate --faults loss,fire", "--faults has 'fire'; allowed: all, none, or some of ")]
    public void An_unclear_value_is_rejected_with_the_reason(string line, string problem) =>
        Assert.StartsWith(problem, Assert.Single(Program.CommandLine.Create().Parse(line.Split(' ')).Errors).Message, StringComparison.Ordinal);
}
