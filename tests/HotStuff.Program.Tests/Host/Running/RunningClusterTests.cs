namespace HotStuff.Host.Tests.Running;

/// <summary>Commands against a cluster that keeps running.</summary>
[Collection(RunningCluster.Name)]
[Trait("Run", "long")]
public sealed class RunningClusterTests(ClusterUnderTest cluster)
{
    [Fact]
    public async Task What_is_put_can_be_read_back()
    {
        Assert.Equal("ok", (await cluster.RunAsync("kv", "put", "read/greeting", "hello")).Succeeded().Trim());
        Assert.Equal("hello", (await cluster.RunAsync("kv", "get", "read/greeting")).Succeeded().Trim());
        Assert.Equal("5", (await cluster.RunAsync("kv", "incr", "read/visits", "5")).Succeeded().Trim());
        (await cluster.RunAsync("kv", "cas", "read/greeting", "hello", "goodbye")).Succeeded();
        Assert.Equal("read/greeting\tgoodbye\nread/visits\t5\n", (await cluster.RunAsync("kv", "scan", "read/")).Succeeded());
        (await cluster.RunAsync("kv", "delete", "read/visits")).Succeeded();
        Assert.Equal("read/greeting\tgoodbye\n", (await cluster.RunAsync("kv", "scan", "read/", "--read", "linearizable")).Succeeded());
    }

    [Fact]
    public async Task A_watch_prints_the_changes_of_a_prefix_as_they_happen()
    {
        using var watch = HotStuffProcess.Start("kv", "watch", "watch/", "--count", "2", "--dir", cluster.Path);
        Assert.StartsWith("hotstuff: watching after height ", await watch.StandardError.ReadLineAsync().Soon(), StringComparison.Ordinal);

        (await cluster.RunAsync("kv", "put", "watch/a", "two\nlines")).Succeeded();
        (await cluster.RunAsync("kv", "delete", "watch/a")).Succeeded();

        Assert.Matches(@"^\d+\tput\twatch/a\ttwo\S+lines\n\d+\tdelete\twatch/a\n$", await watch.StandardOutput.ReadToEndAsync().Soon());
    }

    [Fact]
    public async Task A_file_and_standard_input_are_stored_byte_for_byte()
    {
        using var directory = new TemporaryDirectory();
        byte[] value = [0xff, 0xfe, 0, .. "\"a\" b\r\n"u8];
        await File.WriteAllBytesAsync(directory.File("value"), value);
        await File.WriteAllTextAsync(directory.File("digits"), "fffe\n");

        Assert.Equal((0, 2), (await PutAsync(value), await PutAsync([])));
        Assert.Equal(Convert.ToHexStringLower(value), await GetAsync());
        (await cluster.RunAsync("kv", "cas", "~", "--expected-file", directory.File("value"), "--value-file", directory.File("digits"))).Succeeded();
        Assert.Equal("666666650a", await GetAsync());
        (await cluster.RunAsync("kv", "put", "--hex", "7e", "--value-file", directory.File("digits"))).Succeeded();
        Assert.Equal("fffe", await GetAsync());
        (await cluster.RunAsync("kv", "cas", "--hex", "7e", "--expected-file", directory.File("digits"), "01")).Succeeded();
        (await cluster.RunAsync("kv", "cas", "~", "\u0001", "-")).Succeeded();
        Assert.Equal("2d", await GetAsync());

        async Task<string> GetAsync() => (await cluster.RunAsync("kv", "get", "--hex", "--raw", "7e")).Succeeded();

        async Task<int> PutAsync(byte[] input)
        {
            using var put = HotStuffProcess.Start("kv", "put", "~", "--value-file", "-", "--dir", cluster.Path);
            await put.StandardInput.BaseStream.WriteAsync(input);
            put.StandardInput.Close();
            await put.WaitForExitAsync().Soon();
            return put.ExitCode;
        }
    }

    [PlatformFact(Needs.Linux)]
    public async Task A_watch_exits_with_its_reader_even_if_nothing_changes()
    {
        using var watch = HotStuffProcess.Start("kv", "watch", "unread/", "--dir", cluster.Path);
        await watch.StandardError.ReadLineAsync().Soon();
        (await cluster.RunAsync("kv", "put", "unread/a", "1")).Succeeded();
        await watch.StandardOutput.ReadLineAsync().Soon();

        watch.StandardOutput.Close();

        Assert.Equal("hotstuff: standard output: its reader has closed it\n", await watch.StandardError.ReadToEndAsync().Soon());
    }

    [Fact]
    public async Task A_watch_resumes_after_a_position_and_rejects_one_of_another_history()
    {
        (await cluster.RunAsync("kv", "put", "resume/a", "1")).Succeeded();
        (await cluster.RunAsync("kv", "put", "resume/b", "2")).Succeeded();
        var position = (await WatchAsync("0")).Succeeded().Split('\t')[0];

        Assert.Matches(@"^\d+\.\d+-[0-9a-f]{16}\tput\tresume/b\t2\n$", (await WatchAsync(position)).Succeeded());
        foreach (var other in (string[])[$"{position[..^16]}0123456789abcdef", "100000000"])
        {
            var failed = await WatchAsync(other);
            Assert.Equal((1, ""), (failed.ExitCode, failed.Output));
            Assert.StartsWith("hotstuff: the watch is on another history: ", failed.ErrorLines[^1], StringComparison.Ordinal);
        }

        Task<ProcessResult> WatchAsync(string after) => cluster.RunAsync("kv", "watch", "resume/", "--positions", "--count", "1", "--after", after);
    }

    [Fact]
    public async Task A_scan_prints_all_entries_that_it_may_however_long_they_are()
    {
        var value = new string('v', 30_000);
        string[] entries = [.. Enumerable.Range(1, 4).Select(i => $"scan/{i}\t{value}\n")];
        for (var i = 1; i <= entries.Length; i++)
            (await cluster.RunAsync("kv", "put", $"scan/{i}", value)).Succeeded();

        Assert.Equal(string.Concat(entries), (await cluster.RunAsync("kv", "scan", "scan/")).Succeeded());
        var some = await cluster.RunAsync("kv", "scan", "scan/", "--from", "scan/2", "--limit", "2");
        Assert.Equal(string.Concat(entries[1..3]), some.Succeeded());
        Assert.Equal("hotstuff: there are more entries; --from KEY continues at a key, and --limit N shows more of them", Assert.Single(some.ErrorLines));
        var proven = await cluster.RunAsync("kv", "scan", "scan/", "--receipt", cluster.File("scan.json"));
        Assert.EndsWith("a receipt covers at most --limit entries and 64 KiB", Assert.Single(proven.ErrorLines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_receipt_is_verified_without_the_cluster()
    {
        var receipt = cluster.File("receipt.json");
        (await cluster.RunAsync("kv", "put", "proven", "yes", "--receipt", receipt)).Succeeded();

        var output = (await Tool.RunAsync("verify", receipt, "--genesis", cluster.File("genesis.json"))).Succeeded();

        Assert.Contains("put proven yes", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failed_command_prints_one_line_and_exits_with_1()
    {
        Assert.Equal("hotstuff: the key has no value", (await cluster.RunAsync("kv", "get", "nothing")).FailedWith(1));
        Assert.Equal("hotstuff: the key has no value", (await cluster.RunAsync("kv", "get", "nothing", "--read", "stale")).FailedWith(1));
        Assert.Equal("hotstuff: the key has no value", (await cluster.RunAsync("kv", "delete", "nothing")).FailedWith(1));
        (await cluster.RunAsync("kv", "put", "color", "red")).Succeeded();
        Assert.Equal("hotstuff: the value is 'red', not the expected one", (await cluster.RunAsync("kv", "cas", "color", "green", "blue")).FailedWith(1));
        Assert.Equal("hotstuff: the key's value is not a number", (await cluster.RunAsync("kv", "incr", "color")).FailedWith(1));
    }

    [Theory]
    [InlineData("--replicas", "7", "4")]
    [InlineData("--leaders", "round-robin", "shuffled")]
    public async Task Up_rejects_options_that_contradict_the_existing_cluster(string option, string given, string existing)
    {
        var result = await cluster.RunAsync("up", option, given);

        Assert.Equal($"hotstuff: {option} is '{given}'; the cluster in {cluster.Path} has {existing}", result.FailedWith(2));
    }

    [Fact]
    public async Task A_command_that_is_too_long_fails_with_one_line_and_the_cluster_continues()
    {
        var result = await cluster.RunAsync("kv", "put", "long", new string('x', 300_000));

        Assert.Equal("hotstuff: with its key and value, a command has 300006 bytes; allowed: 262144, which --command-bytes of hotstuff up or hotstuff epoch draft raises", result.FailedWith(2));
        Assert.Equal("hotstuff: the key has no value", (await cluster.RunAsync("kv", "get", "long")).FailedWith(1));
    }

    [Theory]
    [InlineData("kv", "get", "a")]
    [InlineData("status")]
    public async Task A_client_of_another_chain_is_told_so(params string[] command)
    {
        var genesis = await File.ReadAllTextAsync(cluster.File("genesis.json"));
        await File.WriteAllTextAsync(cluster.File("other.json"), genesis.Replace("\"chain\": \"local\"", "\"chain\": \"other\"", StringComparison.Ordinal));

        var result = await InProcess.RunAsync([.. command, "--genesis", cluster.File("other.json")]);

        Assert.StartsWith("hotstuff: the replicas belong to a different chain than the genesis file", result.FailedWith(1), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unwritable_result_file_is_reported_before_the_command_runs()
    {
        var result = await cluster.RunAsync("kv", "put", "unwritten", "x", "--json", Path.Combine(cluster.File("genesis.json"), "x.json"));

        Assert.StartsWith($"hotstuff: --json is '{cluster.File("genesis.json")}", result.FailedWith(2), StringComparison.Ordinal);
        Assert.Equal("hotstuff: the key has no value", (await cluster.RunAsync("kv", "get", "unwritten")).FailedWith(1));
    }

    [Fact]
    public async Task A_node_whose_key_is_in_use_says_so()
    {
        var result = await Tool.RunAsync(
            "node", "--genesis", cluster.File("genesis.json"), "--key", cluster.File("replica-0.key"), "--data", cluster.File("elsewhere"));

        Assert.Contains("another process on this machine uses this key", result.FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_whose_data_directory_is_in_use_says_so()
    {
        var result = await Tool.RunAsync(
            "node", "--config", cluster.File("node.conf"), "--genesis", cluster.File("genesis.json"), "--key", CopyOfKey(),
            "--data", Path.Combine(cluster.Path, "data", "replica-0"));

        Assert.Contains("replica-0 is in use by another process", result.FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_whose_port_is_in_use_says_so()
    {
        var result = await Tool.RunAsync(
            "node", "--genesis", cluster.File("genesis.json"), "--key", CopyOfKey(), "--data", cluster.File("elsewhere"));

        Assert.StartsWith("hotstuff: hotstuff.http.port: ", result.FailedWith(2), StringComparison.Ordinal);
    }

    /// <summary>A copy of the key file has its own lock, so only the other replicas notice that the key is in use twice.</summary>
    private string CopyOfKey()
    {
        var copy = cluster.File("copy.key");
        File.Copy(cluster.File("replica-0.key"), copy, overwrite: true);
        return copy;
    }

    [Fact]
    public async Task A_running_cluster_can_be_loaded_and_checked_again_and_again()
    {
        string[] load = ["bench", "--check", "--duration", "0.5s", "--warmup", "0", "--outstanding", "50"];
        for (var i = 0; i < 2; i++)
        {
            var result = await Tool.RunAsync(RunningCluster.Bound, [.. load, "--genesis", cluster.File("genesis.json")]);
            Assert.Contains("0 lost, 0 duplicated", result.Succeeded(), StringComparison.Ordinal);
        }
    }
}
