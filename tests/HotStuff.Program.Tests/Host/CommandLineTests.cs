using System.Collections;
using System.CommandLine;
using HotStuff.Cluster;

namespace HotStuff.Host.Tests;

public sealed class CommandLineTests
{
    [Fact]
    public async Task A_build_without_the_test_tools_explains_their_missing_commands()
    {
        Assert.Equal(LaboratoryCommands.All.Select(command => command.Name), OperatingCommands.Others);

        var result = await InProcess.RunAsync(new HostCommandLine(OperatingCommands.Of()), "bench", "--duration", "5s");

        Assert.StartsWith("hotstuff: this build has no 'bench': ", result.FailedWith(2), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--replicas is '0'; allowed: a whole number from 1 to 100", "bench", "--replicas", "0")]
    [InlineData("--replicas is 'four'; allowed: a whole number from 1 to 100", "demo", "--replicas", "four")]
    [InlineData("--durability is 'paper'; allowed: fsync, os, memory", "bench", "--durability", "paper")]
    [InlineData("--duration is '-1s'; allowed: a duration from 0.1s to 86400s", "bench", "--duration", "-1s")]
    [InlineData("--timeout is '0'; allowed: whole milliseconds from 1ms to 600000ms", "up", "--timeout", "0")]
    [InlineData("--outstanding is '2'; it must be at least --clients, which is 4", "bench", "--outstanding", "2", "--clients", "4")]
    [InlineData("--kill-leader-at is '9s'; it must be less than --duration, which is 5s", "bench", "--duration", "5s", "--kill-leader-at", "9s")]
    [InlineData("--batch is only for a cluster that bench starts itself; it cannot be combined with --genesis", "bench", "--genesis", "x", "--batch", "1")]
    [InlineData("--payload sets the size of no-op commands; it cannot be combined with --check", "bench", "--check", "--payload", "8")]
    [InlineData("--typed starts replica processes and sends its own commands in a closed loop; it cannot be combined with --rate", "bench", "--typed", "--rate", "8")]
    [InlineData("--rate is '0'; allowed: a number of commands per second from 0.01 to 100000000", "bench", "--rate", "0")]
    [InlineData(
        "KEY is 'alice'; allowed: a public key as hotstuff client-key prints it, 64 hexadecimal digits",
        "grant", "alice", "--authority", "x", "--name", "alice", "--until", "2027-12-31")]
    [InlineData(
        "--name has 0 bytes; allowed: 1 to 64",
        "grant", "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a",
        "--authority", "x", "--name", "", "--until", "2027-12-31")]
    [InlineData(
        "--authorities is '00'; allowed: a public key as hotstuff client-key prints it, 64 hexadecimal digits",
        "keygen", "--authorities", "00")]
    [InlineData("--replicas is '3'; allowed: 4 to 100 with the protocol fast", "keygen", "--protocol", "fast", "--replicas", "3")]
    [InlineData("--replicas is '2'; allowed: 4 to 100 with the protocol fast", "bench", "--protocol", "fast", "--replicas", "2")]
    [InlineData("--spec is '{'; allowed: what bench writes", "load", "--genesis", "x", "--spec", "{")]
    [InlineData("no change was specified; use one of --replace, --add, --remove, --rotate, --promote, --add-member, --remove-member, --replace-authority, --list-owners, --owner, --move, --protocol, --leaders, --state-machine-version, --distributed, --refresh, --batch, --block-bytes, --command-bytes, --client-window, --sessions, --snapshot-blocks, --snapshot-bytes, --checkpoints, --wide, --authorities, --machine, --storage-quota, --response-quota, --history-quota, --typed-format", "epoch", "draft")]
    [InlineData("--refresh cannot be combined with --remove: the group key can only be kept if the replicas stay the same", "epoch", "draft", "--refresh", "--remove", "3")]
    [InlineData("--distributed cannot be combined with --rotate; use --replace to replace the replica with a new one", "epoch", "draft", "--distributed", "--rotate", "3")]
    [InlineData("replica 3 is named twice; it may appear only once across --replace, --remove, --rotate and --promote", "epoch", "draft", "--replace", "3,4", "--rotate", "3")]
    [InlineData(
        "--signer cannot be combined with --key: the signer process holds the keys",
        "node", "--signer", "unix:s", "--key", "k")]
    [InlineData("--listen is 'nowhere'; allowed: unix:PATH, or HOST:PORT", "signer", "--listen", "nowhere")]
    [InlineData("--kill is 'all'; allowed: leader, random, none", "demo", "--kill", "all")]
    [InlineData("--replicas is '3'; a cluster that survives a killed replica has 4 or more (or --kill none)", "demo", "--replicas", "3")]
    [InlineData("--read is 'fast'; allowed: linearizable, stale", "kv", "get", "a", "--read", "fast")]
    [InlineData("--wait can only be used with --proof", "kv", "get", "a", "--wait", "5s")]
    [InlineData("no setting has 'durabilty' in its name; hotstuff settings lists all of them", "settings", "durabilty")]
    [InlineData("kv needs an operation; allowed: get, put, delete, cas, incr, scan, watch", "kv")]
    [InlineData("--misbehave is 'lazy'; allowed: silent-leader, equivocate, double-vote, withhold-votes, withhold-certificates, spam-complaints, forge, stale-justify, selective, fork-tail, rewrite-commands, lie-in-sync, flood, replay, wrong-clock, improvise, slow-leader, late-to-next, late-to-one", "node", "--misbehave", "lazy")]
    [InlineData("DELTA is 'much'; allowed: a whole number of 64 bits", "kv", "incr", "a", "much")]
    [InlineData("'--speed' is not a command or option of 'bench'; --help lists them", "bench", "--speed", "9")]
    public async Task Bad_usage_gives_a_one_line_error_that_says_what_was_given_and_what_is_allowed(string line, params string[] arguments)
    {
        var result = await InProcess.RunAsync(arguments);

        Assert.Equal($"hotstuff: {line}", result.FailedWith(2));
    }

    [Fact]
    public async Task A_grant_that_has_already_expired_is_rejected()
    {
        const string Key = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";
        var result = await InProcess.RunAsync("grant", Key, "--authority", "x", "--name", "alice", "--until", "2020-01-01");

        Assert.StartsWith("hotstuff: --until is '2020-01-01', which is in the past; allowed: ", result.FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_settings_that_are_listed_are_a_configuration_file()
    {
        using var directory = new TemporaryDirectory();
        var file = directory.File("node.conf");

        var listed = (await HotStuffProcess.RunAsync("settings", "http")).Succeeded();
        await File.WriteAllTextAsync(file, listed);

        Assert.Contains("\nhotstuff.http.port = 0\n", listed, StringComparison.Ordinal);
        Assert.DoesNotContain("hotstuff.gateway", listed, StringComparison.Ordinal);
        NodeConfiguration.Load(file, new Hashtable());
    }

    [Fact]
    public async Task A_command_that_does_not_exist_gives_a_one_line_error() => Assert.Equal(
        "hotstuff: 'dmeo' is not a command or option of 'hotstuff'; --help lists them",
        (await HotStuffProcess.RunAsync("dmeo")).FailedWith(2));

    [Theory]
    [InlineData("4", "leader", "7 or more (or use --kill none)")]
    [InlineData("3", "none", "4 or more")]
    public async Task More_faults_than_the_cluster_tolerates_are_refused(string replicas, string victim, string allowed)
    {
        var result = await InProcess.RunAsync("demo", "--replicas", replicas, "--kill", victim, "--misbehave", "equivocate");

        Assert.Contains(allowed, result.FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Help_lists_every_command()
    {
        var help = (await HotStuffProcess.RunAsync("--help")).Succeeded();

        Assert.All(["demo", "node", "keygen", "up", "down", "kv", "status", "bench", "simulate", "replay"], command => Assert.Contains($"  {command} ", help, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Help_of_a_command_ends_with_examples()
    {
        var help = (await HotStuffProcess.RunAsync("bench", "--help")).Succeeded();

        Assert.Contains("Examples:\n  hotstuff bench ", help, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_example_in_the_help_parses()
    {
        var examples = Program.CommandLine.Create().Subcommands.SelectMany(command => (Command[])[command, .. command.Subcommands])
            .OfType<HostCommand>().SelectMany(command => command.Examples).Concat(GroupedHelp.FirstSteps).ToArray();

        Assert.NotEmpty(examples);
        Assert.All(examples, example => Assert.Empty(Program.CommandLine.Parse(CommandLines.Arguments(example)!).Errors));
    }

    [Theory]
    [InlineData("hotstuff kv get a", "kv get a")]
    [InlineData("$ hotstuff demo --replicas 7   # seven", "demo --replicas 7")]
    [InlineData("HOTSTUFF__DURABILITY=os hotstuff node --data d", "node --data d")]
    [InlineData("dotnet run -c Release --project src/HotStuff.Host -- bench --duration 5s", "bench --duration 5s")]
    [InlineData("dotnet build", null)]
    [InlineData("dotnet run --project benchmarks/HotStuff.Benchmarks -- --filter x", null)]
    [InlineData("hotstuff is a protocol", "is a protocol")]
    public void Command_lines_are_found_in_text(string text, string? arguments)
    {
        Assert.Equal(arguments?.Split(' '), CommandLines.Arguments(text));
    }
}
