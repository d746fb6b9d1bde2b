using System.Reflection;
using HotStuff.Crypto;

namespace HotStuff.Benchmarks.Tests;

public sealed class CommandLineTests
{
    [Theory]
    [InlineData("--faults has 'flood'; allowed: all, or some of kill, freeze, die, damage, blackout, fill, reconfigure, power", "chaos", "--faults", "kill,flood")]
    [PlatformData(Needs.Unix, "--replicas is '3'; a cluster that survives a killed replica has 4 or more", "chaos", "--replicas", "3")]
    [PlatformData(Needs.Unix, "--durability is 'memory'; allowed: fsync, os, because a replica that forgets its votes must not come back", "chaos", "--durability", "memory")]
    [InlineData("--die-at is 'lunch:1'; allowed: POINT:N, N from 1 up, POINT one of before-persist, after-persist, before-commit, after-commit, before-put, before-batch, after-batch, after-link", "node", "--die-at", "lunch:1")]
    [InlineData("--hostile-client is only for a cluster that bench starts itself; it cannot be combined with --genesis", "bench", "--genesis", "x", "--hostile-client", "flood")]
    [InlineData("--clients is '4'; with --owners it must be a multiple of 7", "bench", "--owners", "--replicas", "7")]
    [InlineData("--replicas is '1'; allowed with --owners: 2 to 64", "bench", "--owners", "--replicas", "1")]
    [InlineData("--client-processes is '4'; it must be at most the 3 measured clients", "bench", "--owners", "--client-processes", "4")]
    [InlineData("--owners measures only a part of the clients; it cannot be combined with --check", "bench", "--owners", "--check")]
    [InlineData("--typed sends its own commands; it cannot be combined with --occasional-client", "bench", "--typed", "--occasional-client")]
    public async Task Bad_usage_gives_a_one_line_error_that_says_what_was_given_and_what_is_allowed(string line, params string[] arguments)
    {
        var result = await BenchmarksProgram.RunInProcessAsync(arguments);

        Assert.Equal($"hotstuff: {line}", result.FailedWith(2));
    }

    [PlatformFact(Needs.Unix)]
    public async Task Chaos_rejects_a_non_empty_directory()
    {
        using var directory = new TemporaryDirectory();
        await File.WriteAllTextAsync(directory.File("mine"), "precious");

        var result = await BenchmarksProgram.RunInProcessAsync("chaos", "--dir", directory.Path);

        Assert.Equal(
            $"hotstuff: --dir is '{directory.Path}', which is not empty; allowed: a new or empty directory",
            result.FailedWith(2));
    }

    [Theory]
    [InlineData(true, "chaos")]
    [InlineData(false, "chaos", "--checkpoints", "whole")]
    public void The_chain_of_chaos_differs_from_the_default_only_in_its_snapshots(bool isIncremental, params string[] command)
    {
        var arguments = ClusterCommands.CommandLine.Parse(command);
        var options = typeof(ChaosCommand).GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
            .Select(field => field.GetValue(arguments.CommandResult.Command)).OfType<ClusterOptions>().Single();

        var (spec, chain) = (options.Read(arguments), ChainOptions.Default);

        Assert.Equal((chain.Protocol, chain.Election, chain.Signatures), (spec.Protocol, spec.Leaders, spec.Signatures));
        Assert.Equal(chain.Limits with { SnapshotBlocks = 64, PagedCheckpoints = isIncremental }, spec.Limits);
    }

    [Fact]
    public void Owners_are_reported_as_the_one_term_that_they_change()
    {
        using var directory = new TemporaryDirectory();
        var bench = new AttackBenchCommand();

        var genesis = bench.Read(bench.Parse("--owners")).Cluster.CreateFiles(new ClusterDirectory(directory.Path));

        Assert.Equal(
            [new ChangedSetting("genesis.clients", "need a grant from an authority", "sign their commands, and need no grant")],
            ChangedSetting.OfChain(genesis));
    }

    [Fact]
    public void Every_command_line_of_the_documentation_and_the_help_parses()
    {
        var examples = ClusterCommands.CommandLine.Create().Subcommands.OfType<HostCommand>().SelectMany(command => command.Examples);
        var lines = CommandLines.Texts().SelectMany(text => text.Text.Split('\n', '`')).Concat(examples)
            .Select(line => line.Split(' '))
            .Where(words => words is ["benchmarks/run.sh", var verb, ..] && ClusterCommands.Has(verb))
            .ToArray();

        Assert.Contains(lines, words => words.Contains("--markdown"));
        Assert.All(lines, words => Assert.Empty(ClusterCommands.CommandLine.Parse(words[1..]).Errors));
    }
}
