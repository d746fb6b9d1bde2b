
namespace HotStuff.Host.Tests;

/// <summary>How the options of <c>bench</c> are interpreted.</summary>
public sealed class BenchOptionsTests
{
    [Theory]
    [InlineData("--outstanding makes a closed loop and --rate an open one; only one of them can be given (--max-outstanding bounds an open loop)", "--rate", "9", "--outstanding", "9")]
    [InlineData("--arrivals is for an open loop; it needs --rate", "--arrivals", "poisson")]
    [InlineData("--max-outstanding is for an open loop; it needs --rate", "--max-outstanding", "5")]
    [InlineData("--check is a closed loop in this process; it cannot be combined with --rate", "--check", "--rate", "5")]
    [InlineData("--check is a closed loop in this process; it cannot be combined with --client-processes", "--check", "--client-processes", "1")]
    [InlineData("--client-processes is '5'; it must be at most --clients, which is 4", "--client-processes", "5")]
    [InlineData("--crashed is '2'; 4 replicas tolerate at most 1", "--crashed", "2")]
    [InlineData("--kill-leader-at makes 2 of 4 replicas faulty; they tolerate at most 1", "--crashed", "1", "--kill-leader-at", "1s")]
    [InlineData("--kill-leader-at kills a process; it cannot be combined with --in-process", "--in-process", "--kill-leader-at", "1s")]
    [InlineData("--signers starts processes; it cannot be combined with --in-process", "--in-process", "--signers")]
    [InlineData("--delay is only for a cluster that bench starts itself; it cannot be combined with --genesis", "--genesis", "x", "--delay", "1ms")]
    [InlineData("--wide is only for a cluster that bench starts itself; it cannot be combined with --genesis", "--genesis", "x", "--wide")]
    [InlineData(
        "--client-key is for a running chain with authorities; it needs --genesis", "--client-key", "x", "--grant", "x")]
    [InlineData("--grant is missing; --client-key gives no rights without it", "--genesis", "x", "--client-key", "x")]
    public void Options_that_conflict_are_refused_in_one_line(string line, params string[] arguments)
    {
        var refused = Assert.Throws<ProblemException>(() => Read(arguments));

        Assert.Equal((line, ExitCode.BadUsage), (refused.Message, refused.ExitCode));
    }

    [Fact]
    public void A_rate_selects_an_open_loop_and_the_client_window_fits_all_commands_in_flight()
    {
        var spec = Read("--rate", "0.5", "--arrivals", "poisson", "--max-outstanding", "50000", "--clients", "2");

        Assert.Equal((0.5, null, Arrivals.Poisson, 50_000, 2), (spec.Load.Rate, spec.Load.Outstanding, spec.Load.Arrivals, spec.Load.MaxOutstanding, spec.Load.Clients));
        Assert.Equal(50_000, spec.Cluster.Limits.ClientWindow);
    }

    [Fact]
    public void A_delay_is_a_setting_of_all_nodes()
    {
        var settings = Read("--delay", "40ms").Cluster.NodeConfiguration();

        Assert.Contains("consensus.test-delay = 40 ms", settings, StringComparison.Ordinal);
        Assert.DoesNotContain("test-delay", Read().Cluster.NodeConfiguration(), StringComparison.Ordinal);
    }

    [Fact]
    public void Neither_a_bandwidth_nor_a_payload_tunes_nodes_or_blocks()
    {
        var cluster = Read("--bandwidth", "10000000", "--payload", "512").Cluster;

        Assert.DoesNotContain("spread-above", cluster.NodeConfiguration(), StringComparison.Ordinal);
        Assert.Equal(Crypto.ChainOptions.Default.Limits, cluster.Limits);
    }

    [Fact]
    public void A_wide_chain_has_large_blocks_unless_another_option_limits_them()
    {
        var limits = Read("--wide").Cluster.Limits;

        Assert.Equal((32_000, 16 << 20), (limits.MaxBlockCommands, limits.MaxBlockBytes));
        Assert.Equal(limits with { MaxBlockBytes = 1 << 20 }, Read("--wide", "--block-bytes", "1MiB").Cluster.Limits);
    }

    private static BenchSpec Read(params string[] arguments)
    {
        var bench = new BenchCommand();
        var parsed = bench.Parse(arguments);
        Assert.Empty(parsed.Errors);
        return bench.Read(parsed);
    }
}
