using System.Diagnostics;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests;

/// <summary>Runs the generated <c>install</c> in a temporary folder, with shell functions in place of the system's commands.</summary>
[Trait("Run", "long"), Trait("Stage", "manual")]
public sealed class InstallScriptTests : IDisposable
{
    private const string Volume = "/srv/volume";

    private readonly TemporaryDirectory _directory = new();
    private string _isActive = "true";
    private string _isInFstab = "true";
    private string? _target;

    private string Home => _directory.File("out/a");

    public void Dispose() => _directory.Dispose();

    [PlatformTheory(Needs.Unix)]
    [InlineData("hotstuff")]
    [InlineData("hotstuff-signer")]
    public async Task The_installation_fails_with_the_log_of_a_service_that_exits_after_its_start(string unit)
    {
        (await InProcess.RunAsync("provision", "--hosts", "a", "--signers", "--out", _directory.File("out"))).Succeeded();
        _isActive = $"[ $3 != {unit} ] || [ $seconds != 3 ]";

        Assert.Matches($"journalctl .* -u {unit}\ninstall: {unit} does not start.*\n$", await InstallAsync(restore: "true"));
    }

    [PlatformFact(Needs.Unix)]
    public async Task The_services_start_only_after_the_nodes_user_has_restored_the_data_and_written_the_salvage()
    {
        (await InProcess.RunAsync("provision", "--hosts", "a", "--machine", "events", "--out", _directory.File("out"))).Succeeded();
        var id = $"{Home}/node/data/restore.id";

        Assert.DoesNotContain("systemctl", await InstallAsync(restore: "false", "damaged.backup"), StringComparison.Ordinal);
        Assert.DoesNotContain("systemctl", await InstallAsync(restore: "true", "good.backup", "--dry-run"), StringComparison.Ordinal);
        Assert.StartsWith("install: nothing is restored", await InstallAsync(restore: "true"), StringComparison.Ordinal);
        Assert.Equal(
            $"""
            -u hotstuff -- /bin/sh restore good.backup --lost-chain --genesis {Home}/node/genesis.json --data {Home}/node/data --machine events
            Nothing is started yet. Draft and approve the salvage of the restore 7-a-b
            in your own folder, with your genesis file and copies. Then run: sh {Home}/install --salvage - < FILE

            """,
            await InstallAsync(restore: $"mkdir -p {Home}/node/data/CURRENT; echo 7-a-b > {id}", "good.backup", "--lost-chain"));
        Assert.DoesNotContain("systemctl", await InstallAsync(restore: "true"), StringComparison.Ordinal);
        Assert.EndsWith("systemctl enable --now hotstuff\n", await InstallAsync(restore: $"rm {id}", "--salvage", "-"), StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Unix)]
    public async Task The_signer_forgets_what_it_has_signed_only_when_a_salvage_begins()
    {
        (await InProcess.RunAsync("provision", "--hosts", "a", "--signers", "--out", _directory.File("out"))).Succeeded();
        var (id, record) = ($"{Home}/node/data/restore.id", Directory.CreateDirectory($"{Home}/signer/signer").FullName);
        await File.WriteAllTextAsync($"{record}/record", "votes");

        await InstallAsync(restore: $"mkdir -p {Home}/node/data/CURRENT", "good.backup");
        await InstallAsync(restore: $"echo 7-a-b > {id}", "good.backup", "--lost-chain");
        await InstallAsync(restore: "false", "--salvage", "-");
        Assert.NotEmpty(Directory.GetFiles(record));

        Assert.Contains("systemctl stop hotstuff-signer\n", await InstallAsync(restore: $"rm {id}", "--salvage", "-"), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(record));
    }

    [PlatformFact(Needs.Unix)]
    public async Task Nothing_is_installed_while_the_volume_of_the_archive_is_not_mounted()
    {
        (await InProcess.RunAsync("provision", "--hosts", "a", "--archive", Volume, "--out", _directory.File("out"))).Succeeded();

        Assert.Equal($"install: {_directory.Path} is missing or not mounted\n", await InstallAsync(restore: "true"));
    }

    [PlatformFact(Needs.Unix)]
    public async Task A_members_first_start_moves_from_its_key_to_the_machine_and_leaves_no_copy()
    {
        (await InProcess.RunAsync("keygen", "--replicas", "1", "--hosts", "a", "--open", "--out", _directory.Path)).Succeeded();
        string[] chain = ["--genesis", _directory.File("genesis.json"), "--key", _directory.File("replica-0.key")];
        (await InProcess.RunAsync(["provision", .. chain, "--signers", "--out", _directory.File("out")])).Succeeded();
        _target = _directory.File("machine");

        await InstallAsync(restore: "true");

        Assert.Equal([$"{_target}/node/replica-0.key.first-start"], Directory.GetFiles(_directory.Path, "*.first-start", SearchOption.AllDirectories));
    }

    [PlatformFact(Needs.Unix)]
    public async Task A_replacement_on_the_same_machine_takes_the_private_values_once_its_predecessor_has_stopped()
    {
        (await InProcess.RunAsync("keygen", "--replicas", "1", "--hosts", "a", "--open", "--out", _directory.Path)).Succeeded();
        var current = EpochConfiguration.Of(Genesis.Load(_directory.File("genesis.json")));
        var drafted = new ValidatorChanges { Replaced = "0", Hosts = "a" }.Make(current).Keys!;
        ReplicaKeyFile.Save(_directory.File("replica-1.key"), drafted.Keys[0]);
        NextEpoch.Draft(current, drafted.Validators).Save(_directory.File("epoch-1.json"));
        (_target, _isInFstab) = (_directory.File("machine"), "false");
        await ProvisionAsync("--key", _directory.File("replica-0.key"));
        await InstallAsync(restore: "true");
        await File.WriteAllTextAsync($"{Directory.CreateDirectory($"{_target}/node/data-private").FullName}/value", "");
        await File.WriteAllTextAsync(_directory.File("r0-private/value"), "");
        Directory.Delete(_directory.File("out"), recursive: true);
        await ProvisionAsync("--key", _directory.File("replica-1.key"), "--epoch", _directory.File("epoch-1.json"));

        Assert.StartsWith("install: r0 still runs here", await InstallAsync(restore: "true"), StringComparison.Ordinal);
        _isActive = "[ -n \"${seconds:-}\" ]";
        Assert.Contains("systemctl enable --now", await InstallAsync(restore: "true"), StringComparison.Ordinal);

        Assert.All(["machine/node/data-private/value", "r1-private/value", "machine/node/replica-1.key", "machine-r0/node/replica-0.key"], file =>
            Assert.True(File.Exists(_directory.File(file)), file));
        Assert.Contains("has a replica already", await InstallAsync(restore: "true"), StringComparison.Ordinal);

        async Task ProvisionAsync(params string[] own) => (await InProcess.RunAsync(
        [
            "provision", "--genesis", _directory.File("genesis.json"), .. own, "--program", "/bin/sh", "--backups", Volume,
            "--out", _directory.File("out"),
        ])).Succeeded();
    }

    private async Task<string> InstallAsync(string restore, params string[] arguments)
    {
        var script = (await File.ReadAllTextAsync($"{Home}/install"))
            .Replace(SystemdFiles.Home, _target ?? Home, StringComparison.Ordinal)
            .Replace(Volume, _directory.Path, StringComparison.Ordinal)
            .Replace("/usr/local/bin/hotstuff", "/bin/sh", StringComparison.Ordinal)
            .Replace("/etc/systemd/system", _directory.Path, StringComparison.Ordinal);
        var system = $$"""
            exec 2>&1
            useradd() { :; }; chown() { :; }; findmnt() { {{_isInFstab}}; }; mountpoint() { false; }
            sleep() { seconds=$((${seconds:-0} + $1)); }; journalctl() { echo journalctl "$@"; }
            systemctl() { if [ "$1" = is-active ]; then {{_isActive}}; else echo systemctl "$@"; fi; }
            runuser() { echo "$@"; {{restore}}; }
            """;
        using var shell = TestProcess.Start(new ProcessStartInfo("sh", ["-c", $"{system}\n{script}", $"{Home}/install", .. arguments])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
        });
        return await shell.StandardOutput.ReadToEndAsync();
    }
}
