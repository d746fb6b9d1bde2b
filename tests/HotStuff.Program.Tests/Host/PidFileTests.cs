using System.Diagnostics;
using System.Globalization;

namespace HotStuff.Host.Tests;

public sealed class PidFileTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_process_that_runs_is_found_again()
    {
        using var self = Process.GetCurrentProcess();
        PidFile.Write(_directory.File("pid"), self);

        using var found = PidFile.FindRunning(_directory.File("pid"));

        Assert.Equal(self.Id, found?.Id);
    }

    [Fact]
    public void A_binary_of_data_format_1_can_read_the_file()
    {
        using var self = Process.GetCurrentProcess();
        PidFile.Write(_directory.File("pid"), self);

        // A binary of data format 1 expects two fields, and a start time that is right within two seconds.
        var fields = File.ReadAllText(_directory.File("pid")).Trim().Split(' ');
        Assert.Equal(2, fields.Length);
        Assert.Equal(self.Id, int.Parse(fields[0], CultureInfo.InvariantCulture));
        var started = DateTimeOffset.Parse(fields[1], CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind);
        Assert.Equal(self.StartTime.ToUniversalTime(), started.UtcDateTime, TimeSpan.FromSeconds(2));
    }

    [PlatformFact(Needs.Linux)]
    public void A_replica_is_found_by_its_pid_file_also_after_a_clock_change()
    {
        // Like a replica, the process has its key file on its command line.
        string[] arguments = ["-c", "read line", "replica", _directory.File("replica-0.key")];
        var info = new ProcessStartInfo("/bin/sh", arguments) { RedirectStandardInput = true, UseShellExecute = false };
        using var replica = TestProcess.Start(info);
        var path = _directory.File("replica-0.pid");
        var started = replica.StartTime.ToUniversalTime();

        foreach (var set in (int[])[0, 5, -3600])
        {
            File.WriteAllText(path, string.Create(CultureInfo.InvariantCulture, $"{replica.Id} {started.AddSeconds(set):O}\n"));
            using var found = PidFile.FindRunning(path);
            Assert.Equal(replica.Id, found?.Id);
        }

        replica.StandardInput.Close();
        replica.WaitForExit();
        Assert.Null(PidFile.FindRunning(path));
    }

    [Fact]
    public void A_reused_process_id_is_not_mistaken_for_the_replica()
    {
        var earlier = DateTimeOffset.UnixEpoch;
        File.WriteAllText(_directory.File("pid"), string.Create(CultureInfo.InvariantCulture, $"{Environment.ProcessId} {earlier:O}\n"));

        Assert.Null(PidFile.FindRunning(_directory.File("pid")));
    }

    [Fact]
    public void A_process_that_has_ended_is_not_found()
    {
        File.WriteAllText(_directory.File("pid"), "2147483646 2024-01-01T00:00:00.0000000Z\n");

        Assert.Null(PidFile.FindRunning(_directory.File("pid")));
    }

    [PlatformFact(Needs.Linux)]
    public async Task A_zombie_process_is_not_found()
    {
        // The parent becomes a program that never reaps its children.
        using var parent = TestProcess.Start(
            new ProcessStartInfo("/bin/sh", ["-c", "sleep 60 & echo $!; exec cat"])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                UseShellExecute = false,
            });
        var id = int.Parse((await parent.StandardOutput.ReadLineAsync())!, CultureInfo.InvariantCulture);
        // Until cat answers, the shell may still reap the child.
        await parent.StandardInput.WriteLineAsync("ready");
        Assert.Equal("ready", await parent.StandardOutput.ReadLineAsync());
        using (var child = Process.GetProcessById(id))
        {
            PidFile.Write(_directory.File("pid"), child);
            PidFile.FindRunning(_directory.File("pid"))!.Dispose();
            child.Kill();
        }

        while (PidFile.FindRunning(_directory.File("pid")) is { } dying)
        {
            dying.Dispose();
            await Task.Yield();
        }

        Assert.True(Directory.Exists($"/proc/{id}"));
    }

    [Fact]
    public void A_malformed_pid_file_is_reported()
    {
        File.WriteAllText(_directory.File("pid"), "hello");

        Assert.Throws<ProblemException>(() => PidFile.FindRunning(_directory.File("pid")));
    }
}
