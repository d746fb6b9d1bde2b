using HotStuff.Cluster;
using HotStuff.Crypto;
using k8s;
using k8s.Models;

namespace HotStuff.Host.Tests.Members;

/// <summary><c>hotstuff provision --genesis</c> writes the files of one owner.</summary>
public sealed class OwnProvisionTests : IDisposable
{
    private const string Stranger = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";

    private readonly Owners _owners = new();

    public void Dispose() => _owners.Dispose();

    [PlatformFact(Needs.Ecdsa)]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task Two_owners_share_no_file_but_the_genesis_and_join_no_management_cluster()
    {
        await _owners.FoundAsync();

        foreach (var name in (string[])["alpha", "beta"])
            (await ProvisionAsync(name, "--signers", "--authority", _owners.FileOf(name, "authority.key"))).Succeeded();

        string[] alpha = [.. Files("alpha").Select(File.ReadAllText)];
        Assert.Equal(["genesis.json"], Files("beta").Where(file => alpha.Contains(File.ReadAllText(file))).Select(Path.GetFileName).Distinct().Order());
        Assert.DoesNotContain(Files("alpha"), file => Path.GetFileName(file) is "authority.key" or "member.key");
        Assert.Equal(Out("alpha", "alpha.example/signer/replica-0.key"), Assert.Single(Files("alpha"), file => file.EndsWith("-0.key", StringComparison.Ordinal)));
        var settings = NodeSettings.From(NodeConfiguration.Load(Out("alpha", "alpha.example/node/replica.conf"), new Dictionary<string, string>()));
        Assert.Equal((false, TlsMode.Required), (settings.Ops.Enabled, settings.Tls));

        string[] Files(string name) => Directory.GetFiles(Out(name), "*", SearchOption.AllDirectories);
    }

    [PlatformFact(Needs.Ecdsa)]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task The_unit_of_an_owners_program_runs_it_in_the_folder_with_its_settings()
    {
        await _owners.FoundAsync();

        (await ProvisionAsync("alpha", "--program", "/opt/ledger/Ledger")).Succeeded();

        Assert.Contains("ExecStart=/opt/ledger/Ledger", await File.ReadAllLinesAsync(Out("alpha", "alpha.example/hotstuff.service")));
        var settings = await File.ReadAllTextAsync(Out("alpha", "alpha.example/node/appsettings.json"));
        Assert.Contains("\"HostingStartupAssemblies\": \"HotStuff.Hosting\"", settings, StringComparison.Ordinal);
        Assert.Contains("\"ConfigFile\": \"replica.conf\"", settings, StringComparison.Ordinal);
        Assert.DoesNotContain("GrantFile", settings, StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Ecdsa)]
    [Trait("Run", "long")]
    public async Task An_owners_manifest_has_its_replica_alone_and_exposes_only_the_ports_for_replicas_clients_and_private_values()
    {
        await _owners.FoundAsync();

        (await ProvisionAsync("beta", "--kubernetes", "--signers", "--program", "/app/Ledger")).Succeeded();

        var objects = KubernetesYaml.LoadAllFromString(await File.ReadAllTextAsync(Out("beta", "kubernetes.yaml")), strict: true);
        var exposed = Assert.Single(objects.OfType<V1Service>(), service => service.Spec.Type == "LoadBalancer");
        Assert.Equal([5053, 6053, 6553], exposed.Spec.Ports.Select(port => port.Port));
        Assert.Equal(["/app/Ledger"], Assert.Single(objects.OfType<V1StatefulSet>()).Spec.Template.Spec.Containers[0].Command);
        Assert.Empty(objects.OfType<V1PodDisruptionBudget>());
        var kustomization = await File.ReadAllLinesAsync(Out("beta", "kustomization.yaml"));
        Assert.Contains("  - beta.example/node/appsettings.json", kustomization);
        Assert.DoesNotContain(kustomization, line => line.StartsWith("namespace", StringComparison.Ordinal));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task The_genesis_file_of_the_node_is_the_one_that_the_members_checked()
    {
        await _owners.FoundAsync();

        (await ProvisionAsync("alpha")).Succeeded();

        Assert.Equal(await File.ReadAllTextAsync(_owners.Genesis), await File.ReadAllTextAsync(Out("alpha", "alpha.example/node/genesis.json")));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_new_machine_gets_the_new_addresses_but_an_assembler_cannot_hide_them_behind_the_fingerprint()
    {
        await _owners.FoundAsync();
        (await _owners.CheckAsync("alpha")).Succeeded();
        var fingerprint = ChainOffer.Load(_owners.Genesis).Fingerprint;
        string[] provision = ["provision", "--genesis", _owners.Genesis, "--key", _owners.FileOf("alpha", "replica-0.key"), "--out", Out("alpha")];

        (await InProcess.RunAsync("addresses", "--genesis", _owners.Genesis, "--move", "0=new.example,1=[::2]:22000", "--out", _owners.Genesis))
            .Succeeded();

        Assert.NotEqual(0, (await _owners.CheckAsync("beta")).ExitCode);
        Assert.Contains("cannot confirm", (await InProcess.RunAsync([.. provision, "--fingerprint", fingerprint])).FailedWith(2), StringComparison.Ordinal);
        (await InProcess.RunAsync(provision)).Succeeded();
        Assert.Equal(["0=new.example", "1=[::2]:22000"], Genesis.Load(Out("alpha", "new.example/node/genesis.json")).Moves.Entries);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task Only_the_whole_fingerprint_is_accepted()
    {
        await _owners.FoundAsync();
        var fingerprint = ChainOffer.Load(_owners.Genesis).Fingerprint;

        var result = await ProvisionAsync("alpha", "--fingerprint", fingerprint, "--fingerprint", fingerprint[..^1]);

        Assert.Contains("allowed: the whole fingerprint", result.FailedWith(2), StringComparison.Ordinal);
        (await ProvisionAsync("alpha", "--fingerprint", fingerprint.Replace('-', ' ').ToLowerInvariant())).Succeeded();
    }

    [Theory]
    [InlineData("--authorities cannot be combined with --genesis", "--authorities", Stranger)]
    [InlineData("--hosts cannot be combined with --genesis", "--hosts", "a")]
    [InlineData("--program is 'Ledger'", "--program", "Ledger")]
    [InlineData("--program is '/opt/a;b'", "--program", "/opt/a;b")]
    [InlineData("--program is '/opt/Ledger.dll'", "--program", "/opt/Ledger.dll")]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task An_option_that_does_not_fit_is_refused_and_leaves_nothing_behind(string problem, params string[] options)
    {
        await _owners.FoundAsync();

        Assert.Contains(problem, (await ProvisionAsync("alpha", options)).FailedWith(2), StringComparison.Ordinal);
        Assert.Empty(Directory.GetDirectories(_owners.FileOf("alpha", "")));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_refused_provision_leaves_the_first_start_for_the_next_one()
    {
        await _owners.FoundAsync();
        Assert.Contains("systemd hides", (await ProvisionAsync("alpha", "--backups", "/home/alpha")).FailedWith(2), StringComparison.Ordinal);

        Assert.DoesNotContain("hotstuff found", (await ProvisionAsync("alpha")).Succeeded(), StringComparison.Ordinal);

        Assert.Equal(Out("alpha", "alpha.example/node/replica-0.key.first-start"), Assert.Single(MarksOf("alpha")));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_member_key_that_is_two_days_old_founds_no_chain_and_provision_names_the_command_that_does()
    {
        await _owners.FoundAsync();
        FirstStart.Write(_owners.FileOf("alpha", "member.key.first-start"), DateTimeOffset.UtcNow.AddDays(-2));
        File.Delete(_owners.FileOf("alpha", "replica-0.key"));

        Assert.Contains("--replica 0 hotstuff found", (await ProvisionAsync("alpha")).Succeeded(), StringComparison.Ordinal);

        Assert.Empty(MarksOf("alpha"));
    }

    [Fact]
    public async Task A_key_that_is_no_authority_of_the_chain_signs_no_grant()
    {
        await _owners.FoundAsync();
        ClientKey.Create(_owners.FileOf("alpha", "other.key")).Dispose();

        var result = await ProvisionAsync("alpha", "--authority", _owners.FileOf("alpha", "other.key"));

        Assert.Matches("is no authority of this chain in epoch 0.*--epoch", result.FailedWith(2));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_new_cluster_warns_that_it_has_an_authority_besides_the_given_ones()
    {
        var result = await InProcess.RunAsync("provision", "--hosts", "a", "--authorities", Stranger, "--out", Out("all"));

        Assert.Contains("besides --authorities, the chain has the new authority", result.FailedWith(0), StringComparison.Ordinal);
    }

    private string[] MarksOf(string owner) => Directory.GetFiles(_owners.FileOf(owner, ""), "*.first-start", SearchOption.AllDirectories);

    private string Out(string owner, string file = "") => Path.GetFullPath(Path.Combine(_owners.FileOf(owner, "production"), file));

    private async Task<ProcessResult> ProvisionAsync(string owner, params string[] options)
    {
        (await _owners.CheckAsync(owner)).Succeeded();
        var key = _owners.FileOf(owner, $"replica-{Array.IndexOf(Owners.Names, owner)}.key");
        return await InProcess.RunAsync(["provision", "--genesis", _owners.Genesis, "--key", key, "--out", Out(owner), .. options]);
    }
}
