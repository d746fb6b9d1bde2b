using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using HotStuff.Host.Tests.Running;
using HotStuff.Host.Tests.Terminals;
using HotStuff.Offline;
using HotStuff.StateMachine;

namespace HotStuff.Host.Tests.Files;

/// <summary>Backups and exports as shell scripts use them. Each script must leave no temporary or partial file.</summary>
public sealed class PipeTests : IDisposable
{
    private const string Export = "hotstuff audit archive --key-value --export";

    // The zeros do not fit into the pipe, so the command is reading when the pause begins. Progress is due after two seconds.
    private const string SlowPipe = "{ head -c 99 chain.backup; head -c 3000000 /dev/zero; sleep 2.1; echo; } | hotstuff inspect - --key-value tables";

    private readonly TemporaryDirectory _folder = new();

    public PipeTests()
    {
        var stored = Path.Combine(Checkout.Root, "tests/HotStuff.Program.Tests/Released/Data/format-4/history.tar.gz");
        using var archive = new GZipStream(File.OpenRead(stored), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, _folder.Path, overwriteFiles: false);
        Directory.CreateDirectory(PathOf("temporary"));
    }

    public void Dispose() => _folder.Dispose();

    [PlatformFact(Needs.Linux)]
    [Trait("Run", "long")]
    public async Task A_backup_that_was_written_to_a_pipe_is_restored_from_a_pipe()
    {
        var cluster = new PlainClusterUnderTest { Replicas = 1 };
        await cluster.InitializeAsync();
        try
        {
            var result = await RunAsync($"""
                cd '{cluster.Path}'
                hotstuff backup - --dir . --compress | cat > b.gz
                hotstuff backup - --dir . | hotstuff backup - --dir . --verify
                hotstuff down --dir .
                gunzip < b.gz | hotstuff restore - --dir . --data restored --lost-chain
                """);

            Assert.DoesNotContain("spool", result.Succeeded(), StringComparison.Ordinal);
            Assert.Contains("standard output: chain", result.Error, StringComparison.Ordinal);
            Assert.True(OfflineState.HasStore(cluster.File("restored")));
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }

    [PlatformTheory(Needs.Linux)]
    [Trait("Run", "long")]
    [InlineData("cat chain.backup | hotstuff inspect - --key-value --export -")]
    [InlineData("gzip < chain.backup | hotstuff inspect - --key-value --export -")]
    [InlineData("mkfifo out; cat out & hotstuff inspect <(cat chain.backup) --genesis <(cat genesis.json) --key-value --export out")]
    [InlineData("{ echo a; hotstuff inspect /dev/stdin --key-value --export /dev/stdout; echo b; } < chain.backup > all; sed '1d;$d' all")]
    public async Task A_pipe_gets_the_same_export_as_a_file(string script)
    {
        Plan().Run(new KeyValueStore());

        Assert.Equal(await File.ReadAllTextAsync(PathOf("rows")), (await RunAsync(script)).Succeeded());
    }

    [PlatformTheory(Needs.Linux)]
    [Trait("Run", "long")]
    [InlineData($"{Export} - --min-height 999 | cat", "must reach 999")]
    [InlineData($"exec 3> >(:); wait $!; {Export} - >&3", "standard output: cannot write: Broken pipe")]
    [InlineData($"{Export} - > /dev/full", "No space left on device")]
    [InlineData($"ulimit -f 1; DOTNET_EnableWriteXorExecute=0 {Export} rows", "rows: cannot write to .*: the file is too large")]
    [InlineData("ulimit -f 4; DOTNET_EnableWriteXorExecute=0 hotstuff inspect chain.backup --key-value tables", "too large for its")]
    [InlineData("head -c 99 chain.backup | hotstuff inspect - --key-value tables", "standard input is truncated")]
    [InlineData("base64 chain.backup | hotstuff backup - --genesis genesis.json --verify", "undo any compression but gzip")]
    [InlineData("gzip < chain.backup | head -c -99 | hotstuff inspect - --key-value tables", "standard input is truncated")]
    [InlineData(SlowPipe, "^hotstuff: standard input")]
    public async Task A_failure_is_one_line_and_writes_no_data(string script, string reason)
    {
        var result = await RunAsync(script);

        Assert.Matches(reason, result.FailedWith(1));
        Assert.Empty(result.Output);
    }

    [PlatformTheory(Needs.Linux)]
    [Trait("Run", "long")]
    [InlineData("kill -TERM $!; wait $! || [ $? = 1 ]")]
    [InlineData("kill -KILL $!; wait $! || hotstuff audit archive")]
    public async Task A_spool_is_private_and_does_not_outlast_a_command_that_is_stopped_while_its_pipe_is_silent(string stop)
    {
        // The write returns only when the command has read most of it.
        var result = await RunAsync($$"""
            mkfifo in
            hotstuff inspect in --key-value --export rows &
            exec 3> in
            { cat chain.backup; head -c 3000000 /dev/zero; } >&3
            stat -c %a temporary/* temporary/*/*spool*
            {{stop}}
            """);

        Assert.StartsWith("700\n600\n", result.Succeeded(), StringComparison.Ordinal);
    }

    [Fact]
    public void An_interrupted_export_leaves_no_file()
    {
        var plan = Plan() with { Progress = new WorkProgress(_ => { }, time: null, new CancellationToken(canceled: true)) };

        Assert.Throws<OperationCanceledException>(() => plan.Run(new KeyValueStore()));

        Assert.Empty(Directory.GetFiles(PathOf(""), "rows*"));
    }

    [TerminalFact]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task A_backup_is_not_written_to_a_terminal() => Assert.Contains(
        "is a terminal", (await TerminalProcess.RunAsync(200, 24, "backup", "-", "--dir", PathOf(""))).Output, StringComparison.Ordinal);

    [TerminalFact]
    [Trait("Run", "long")]
    public async Task Slow_work_shows_its_progress_on_a_terminal()
    {
        using var shell = TerminalProcess.Start(200, 24, $"cd '{PathOf("")}'; {SlowPipe}");

        Assert.Contains("received: 2.9 MiB", await shell.StandardOutput.ReadToEndAsync().WaitAsync(RunningCluster.Bound), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("archive", "rows", "archive: cannot read the file: it is a directory")]
    [InlineData("chain.backup", "archive", "archive is a directory")]
    [InlineData("chain.backup", "missing/rows", "there is no directory")]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task A_wrong_path_is_named_with_the_cause(string backup, string export, string reason)
    {
        var result = await InProcess.RunAsync("inspect", PathOf(backup), "--genesis", PathOf("genesis.json"), "--key-value", "--export", PathOf(export));

        Assert.Contains(reason, result.FailedWith(1), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("client-key -")]
    [InlineData("keygen --out -")]
    [InlineData("epoch draft --out -")]
    public async Task Other_commands_create_no_file_named_dash(string line) =>
        Assert.Contains("is '-', which", (await InProcess.RunAsync(line.Split(' '))).FailedWith(2), StringComparison.Ordinal);

    private string PathOf(string name) => Path.Combine(_folder.Path, "history", name);

    private ExportPlan Plan() => new(PathOf("genesis.json"), PathOf("chain.backup"), Request: null, PathOf("rows"));

    private async Task<ProcessResult> RunAsync(string script)
    {
        using var shell = TestProcess.Start(new ProcessStartInfo("bash", ["-e", "-o", "pipefail", "-c", script])
        {
            WorkingDirectory = PathOf(""),
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["PATH"] = $"{HotStuffProcess.Folder}:{Environment.GetEnvironmentVariable("PATH")}",
                ["TMPDIR"] = PathOf("temporary"),
                // The runtime's own sockets would be in the temporary directory.
                ["DOTNET_EnableDiagnostics"] = "0",
            },
        });
        var streams = await Task.WhenAll(shell.StandardOutput.ReadToEndAsync(), shell.StandardError.ReadToEndAsync()).WaitAsync(RunningCluster.Bound);
        await shell.WaitForExitAsync();
        Assert.Empty(Directory.GetFileSystemEntries(PathOf("temporary")));
        Assert.Empty(Directory.GetFiles(PathOf(""), "*.partial"));
        return new ProcessResult(shell.ExitCode, streams[0], streams[1]);
    }
}
