using System.Diagnostics;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using k8s;
using k8s.Models;

namespace HotStuff.Host.Tests;

/// <summary>The files of <c>hotstuff provision</c> fit together. <see cref="Running.ProductionPageTests"/> runs them.</summary>
[Trait("Run", "long"), Trait("Stage", "manual")]
public sealed class ProvisionTests : IDisposable
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";
    private const string Hosts = "a.example,10.0.0.2,2001:db8::3,d.example";

    private readonly TemporaryDirectory _directory = new();

    private string Out => _directory.File("production");

    public void Dispose() => _directory.Dispose();

    [PlatformFact(Needs.Ecdsa)]
    public async Task Host_names_that_are_words_of_YAML_stay_text()
    {
        (await InProcess.RunAsync("provision", "--kubernetes", "--hosts", "no,on,null,y", "--backups", "/backups", "--out", Out)).Succeeded();

        Assert.All(
            Directory.GetFiles(Out, "*.yaml", SearchOption.AllDirectories),
            file => Assert.DoesNotMatch("(?m): (no|on|null|y)$", File.ReadAllText(file)));
    }

    [PlatformTheory(Needs.Ecdsa)]
    [InlineData("--hosts a,b,c,d", 0)]
    [InlineData("--hosts a,b,c,d --signers", 0)]
    [InlineData("--hosts a,b,c,d --kubernetes", 0)]
    [InlineData("--hosts 127.0.0.1,127.0.0.2 --signers", 2)]
    public async Task Folders_that_are_copied_to_their_machines_cannot_found_the_chain(string options, int marks)
    {
        var output = (await InProcess.RunAsync(["provision", .. options.Split(' '), "--out", Out])).Succeeded();

        Assert.Equal(marks, Directory.GetFiles(Out, "*.first-start", SearchOption.AllDirectories).Length);
        Assert.Equal(marks == 0, output.Contains("hotstuff found", StringComparison.Ordinal));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task Services_are_put_into_the_one_namespace_of_their_hosts()
    {
        foreach (var hosts in (string[])["a.one.svc,b.two.svc,c,d", "a.one.svc,a,c,d"])
            Assert.Contains("different Services of one namespace", (await MakeAsync(hosts)).FailedWith(2), StringComparison.Ordinal);

        foreach (var space in (string[])["my_space", "-prod", "prod-"])
            Assert.Contains($"--hosts has 'a.{space}.svc'", (await MakeAsync($"a.{space}.svc,b,c,d")).FailedWith(2),
                StringComparison.Ordinal);

        (await MakeAsync("a,b.prod.svc,c.prod.svc,d.prod.svc")).Succeeded();

        Assert.Contains("namespace: \"prod\"", await File.ReadAllLinesAsync(Path.Combine(Out, "kustomization.yaml")));

        Task<ProcessResult> MakeAsync(string hosts) => InProcess.RunAsync(["provision", "--kubernetes", "--hosts", hosts, "--out", Out]);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task The_settings_of_each_machine_encrypt_everything_and_name_files_that_are_there()
    {
        await ProvisionAsync("--signers");

        foreach (var machine in (string[])["a.example", "10.0.0.2", "2001-db8--3", "d.example"])
        {
            var node = Path.Combine(Out, machine, "node");
            var settings = SettingsIn(node);
            string?[] files =
            [
                settings.GenesisFile, settings.Http.ReadTokenFile, settings.Http.CertificateFile,
                settings.Http.CertificateKeyFile, settings.Commands.CertificateFile, settings.Commands.CertificateKeyFile,
                settings.Commands.TrustedCertificatesFile,
            ];
            Assert.All(files, file => Assert.True(File.Exists(Path.Combine(node, file!)), $"{machine}: {file}"));
            Assert.Equal(TlsMode.Required, settings.Tls);
            Assert.Contains($"--listen {Assert.IsType<Signer.SignerAddress.Local>(settings.Signer.Address)}", File.ReadAllText(Path.Combine(node, "../signer/signer.options")), StringComparison.Ordinal);
            Assert.Equal(["a.example:4053", "10.0.0.2:4053"], settings.Ops.Seeds);
        }
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_replica_has_its_own_key_and_no_other()
    {
        await ProvisionAsync();

        var genesis = Genesis.Load(Path.Combine(Out, "operator", "genesis.json"));
        foreach (var (validator, machine) in genesis.Validators.Zip(["a.example", "10.0.0.2", "2001-db8--3", "d.example"]))
        {
            var node = Path.Combine(Out, machine, "node");
            using var signer = ReplicaKeyFile.Load(Path.Combine(node, SettingsIn(node).KeyFile), genesis);
            Assert.Equal(validator.Replica, signer.Replica);
            Assert.Single(Directory.GetFiles(Path.Combine(Out, machine), "replica-*.key", SearchOption.AllDirectories));
        }
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task With_signers_no_node_has_a_key_of_its_replica()
    {
        await ProvisionAsync("--signers");

        var keys = Directory.GetFiles(Out, "replica-*.key", SearchOption.AllDirectories);

        Assert.Equal(4, keys.Length);
        Assert.All(keys, key => Assert.Equal("signer", Path.GetFileName(Path.GetDirectoryName(key))));
    }

    [PlatformFact(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    public async Task Only_the_owner_may_read_keys_and_tokens()
    {
        await ProvisionAsync("--signers");

        var secrets = Directory.GetFiles(Out, "*", SearchOption.AllDirectories)
            .Where(file => Path.GetExtension(file) is ".key" or ".token");

        foreach (var file in secrets)
            Assert.Equal((file, UnixFileMode.UserRead | UnixFileMode.UserWrite), (file, File.GetUnixFileMode(file)));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(Out));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task The_first_client_has_a_grant_of_the_chains_authority()
    {
        await ProvisionAsync("--days", "10");

        var genesis = Genesis.Load(Path.Combine(Out, "operator", "genesis.json"));
        using var credentials = ClientCredentials.Load(
            Path.Combine(Out, "operator", "client.key"), Path.Combine(Out, "operator", "client.grant"));

        Assert.True(genesis.Limits.Authorities!.Contains(credentials.Grant.Authority.Span));
        Assert.Equal(ClientRights.Read | ClientRights.Write, credentials.Grant.Rights);
        Assert.InRange(credentials.Grant.Expiry - DateTimeOffset.UtcNow, TimeSpan.FromDays(9), TimeSpan.FromDays(10));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_chain_can_be_made_without_authorities()
    {
        await ProvisionAsync("--open");

        Assert.Null(Genesis.Load(Path.Combine(Out, "operator", "genesis.json")).Limits.Authorities);
        Assert.False(File.Exists(Path.Combine(Out, "operator", "authority.key")));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task Certificates_are_valid_for_their_hosts_and_only_the_operator_certificate_authorizes_commands()
    {
        await ProvisionAsync("--days", "30");
        using var ca = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(Out, "operator", "ca.pem"));
        using var node = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(Out, "10.0.0.2", "node", "tls.pem"));
        using var person = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(Out, "operator", "operator.pem"));

        Assert.True(node.MatchesHostname("10.0.0.2"));
        Assert.True(node.MatchesHostname("localhost"));
        Assert.False(node.MatchesHostname("a.example"));
        Assert.InRange(node.NotAfter - DateTime.Now, TimeSpan.FromDays(29), TimeSpan.FromDays(30));
        Assert.Equal((true, false), (IsGoodFor(node, ServerAuthentication, ca), IsGoodFor(node, ClientAuthentication, ca)));
        Assert.Equal((false, true), (IsGoodFor(person, ServerAuthentication, ca), IsGoodFor(person, ClientAuthentication, ca)));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task Existing_files_are_not_changed()
    {
        await ProvisionAsync();
        var genesis = Path.Combine(Out, "operator", "genesis.json");
        var first = await File.ReadAllTextAsync(genesis);

        var again = await InProcess.RunAsync("provision", "--hosts", Hosts, "--out", Out);

        Assert.Equal($"hotstuff: {Out} exists and was not changed; --out DIR writes elsewhere", again.FailedWith(2));
        Assert.Equal(first, await File.ReadAllTextAsync(genesis));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task The_node_waits_for_the_volume_of_its_archive_and_admits_the_key_of_its_backup_job()
    {
        await ProvisionAsync("--archive", "/srv/archive", "--backups", "/srv/backups");

        var settings = SettingsIn(Path.Combine(Out, "d.example", "node"));
        var unit = await File.ReadAllLinesAsync(Path.Combine(Out, "d.example", "hotstuff.service"));
        Assert.Contains("Restart=always", unit);
        Assert.Contains("RestartPreventExitStatus=137", unit);
        using var key = ClientKey.Load(Path.Combine(Out, "d.example", "node", "backup.key"));
        Assert.Equal("/srv/archive/r3", settings.ArchiveDirectory);
        Assert.Contains("RequiresMountsFor=/srv/archive", unit);
        Assert.Contains("ReadWritePaths=/var/lib/hotstuff/node /srv/archive/r3", unit);
        Assert.Equal($"{key}", Assert.Single(settings.BackupKeys));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_program_may_write_the_backup_of_its_private_values_but_not_that_of_the_chain()
    {
        await ProvisionAsync("--backups", "/srv/backups", "--program", "/opt/shop/Shop", "--machine", "shop", "--state-machine-version", "1");

        var folder = Path.Combine(Out, "d.example");
        var settings = System.Text.Json.Nodes.JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(folder, "node", "appsettings.json")))!;
        Assert.Equal("/srv/backups/r3-private", (string?)settings["HotStuffPrivateValues"]!["BackupDirectory"]);
        Assert.Contains("ReadWritePaths=/var/lib/hotstuff/node -/srv/backups/r3-private", await File.ReadAllLinesAsync(Path.Combine(folder, "hotstuff.service")));
        Assert.Contains("chown -R hotstuff: /srv/backups/r3-private", await File.ReadAllLinesAsync(Path.Combine(folder, "install")));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_pod_keeps_a_copy_of_its_private_values_on_a_volume_of_its_own()
    {
        (await InProcess.RunAsync(
            "provision", "--hosts", "h-0", "--kubernetes", "--out", Out, "--backups", "/backups", "--program", "/app/Shop", "--machine", "shop",
            "--state-machine-version", "1")).Succeeded();

        var settings = System.Text.Json.Nodes.JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(Out, "h-0", "node", "appsettings.json")))!;
        Assert.Equal("/backups/r0-private", (string?)settings["HotStuffPrivateValues"]!["BackupDirectory"]);
        var manifest = await File.ReadAllTextAsync(Path.Combine(Out, "kubernetes.yaml"));
        Assert.All(
            [
                "\n        - name: private-backup\n          mountPath: /backups/r0-private\n",
                "\n      - name: private-backup\n        persistentVolumeClaim:\n          claimName: private-backup-h-0\n",
                "kind: PersistentVolumeClaim\nmetadata:\n  name: private-backup-h-0\n",
            ],
            part => Assert.Contains(part, manifest, StringComparison.Ordinal));
    }

    [PlatformFact(Needs.Linux)]
    public async Task The_backup_job_keeps_its_new_copy_beside_ones_from_the_future_and_deletes_none_if_it_fails()
    {
        await ProvisionAsync("--backups", "/tmp-volume", "--keep-backups", "2");
        var job = Path.Combine(Out, "d.example", "node", "backup");
        var script = await File.ReadAllTextAsync(job);
        await File.WriteAllTextAsync(job, script.Replace("/tmp-volume", _directory.Path, StringComparison.Ordinal));
        var folder = Directory.CreateDirectory(Path.Combine(_directory.Path, "r3")).FullName;
        foreach (var name in (string[])["0.backup", "3000.backup.gz", "4000.backup.gz", "5000.backup.gz.hotstuff.partial"])
            await File.WriteAllTextAsync(Path.Combine(folder, $"daily-{name}"), "");

        Assert.Equal((1, 4), (await RunJobAsync("false"), Directory.GetFiles(folder).Length));
        Assert.Equal(0, await RunJobAsync("[ $3 = --compress ]; touch $2"));
        Assert.Matches(
            @"^daily-\w+Z.backup.gz daily-4000.backup.gz \S+partial$",
            string.Join(' ', Directory.GetFiles(folder).Select(Path.GetFileName).Order(StringComparer.Ordinal)));

        async Task<int> RunJobAsync(string tool)
        {
            using var shell = TestProcess.Start(new ProcessStartInfo("sh", ["-c", $"hotstuff() {{ {tool}; }}; . \"$0\"", job]));
            await shell.WaitForExitAsync();
            return shell.ExitCode;
        }
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task In_Kubernetes_the_restore_has_the_volumes_of_the_node_and_the_backup_job_lacks_its_key()
    {
        var objects = await ManifestAsync("--hosts", "a", "--archive", "/archive", "--backups", "/backups");

        var set = Assert.Single(objects.OfType<V1StatefulSet>()).Spec;
        var patch = KubernetesYaml.Deserialize<V1StatefulSet>(await File.ReadAllTextAsync(Path.Combine(Out, "a", "restore.yaml")), strict: true);
        var job = Assert.Single(objects.OfType<V1CronJob>()).Spec.JobTemplate.Spec.Template.Spec;
        Assert.Equal(["data", "archive"], set.VolumeClaimTemplates.Select(claim => claim.Metadata.Name));
        Assert.Contains(set.Template.Spec.Containers[0].VolumeMounts, mount => mount is { Name: "archive", MountPath: "/archive" });
        Assert.Equivalent(set.Template.Spec.Containers[0].VolumeMounts, patch.Spec.Template.Spec.InitContainers[0].VolumeMounts);
        Assert.Equal(["backup", "backup.key", "genesis.json"], job.Volumes.SelectMany(one => one.Secret?.Items ?? []).Select(item => item.Key));
    }

    [SystemdFact]
    public async Task Systemd_accepts_the_unit_files()
    {
        await ProvisionAsync("--signers", "--archive", "/srv/archive", "--backups", "/srv/backups");
        // systemd checks that the executable exists.
        var services = Directory.GetFiles(Path.Combine(Out, "a.example"), "hotstuff*");
        foreach (var service in services)
        {
            var text = await File.ReadAllTextAsync(service);
            await File.WriteAllTextAsync(service, text.Replace("/usr/local/bin/hotstuff", "/bin/true", StringComparison.Ordinal));
        }

        Assert.Equal(4, services.Length);
        var start = new ProcessStartInfo("systemd-analyze", ["verify", .. services]) { UseShellExecute = false, RedirectStandardError = true };
        using var verify = TestProcess.Start(start);
        // An unknown setting does not fail the check, so search the output. The machine's own services may have warnings, too.
        Assert.DoesNotContain("hotstuff", await verify.StandardError.ReadToEndAsync(), StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task The_manifest_has_only_fields_that_Kubernetes_knows_and_Secrets_that_are_generated()
    {
        string[] hosts = ["h-0", "h-1", "h-2", "h-3.payments.svc"];
        var result = await InProcess.RunAsync("provision", "--hosts", string.Join(',', hosts), "--out", Out, "--signers", "--kubernetes");
        Assert.Equal(0, result.ExitCode);

        var objects = KubernetesYaml.LoadAllFromString(await File.ReadAllTextAsync(Path.Combine(Out, "kubernetes.yaml")), strict: true);
        var kustomization = await File.ReadAllLinesAsync(Path.Combine(Out, "kustomization.yaml"));

        Assert.Equal(["h-0", "h-1", "h-2", "h-3"], objects.OfType<V1Service>().Select(service => service.Metadata.Name));
        Assert.All(
            objects.OfType<V1StatefulSet>().SelectMany(set => set.Spec.Template.Spec.Volumes).Where(volume => volume.Secret is not null),
            volume => Assert.Contains($"- name: {volume.Secret.SecretName}", kustomization));
        var files = kustomization.Where(line => line.StartsWith("  - ", StringComparison.Ordinal)).ToArray();
        Assert.Equal(4 * 10, files.Length);
        Assert.All(files, file => Assert.True(File.Exists(Path.Combine(Out, file[4..])), file));
    }

    [PlatformTheory(Needs.Ecdsa)]
    [InlineData("a,b,c,d", "chained", "3")]
    [InlineData("a,b,c,d,e", "chained", "4")]
    [InlineData("a,b,c,d,e,f,g", "chained", "5")]
    [InlineData("a,b,c,d,e,f,g", "fast", "6")]
    public async Task The_disruption_budget_keeps_a_fixed_number_of_replicas_whichever_are_scaled_down(
        string hosts, string protocol, string needed)
    {
        var budget = Assert.Single((await ManifestAsync("--hosts", hosts, "--protocol", protocol)).OfType<V1PodDisruptionBudget>());

        Assert.Equal(needed, budget.Spec.MinAvailable);
        Assert.Null(budget.Spec.MaxUnavailable);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_container_that_restarts_keeps_its_image_and_needs_no_registry()
    {
        var sets = (await ManifestAsync("--hosts", "a", "--signers")).OfType<V1StatefulSet>();

        Assert.Equal(["IfNotPresent", "IfNotPresent"], Assert.Single(sets).Spec.Template.Spec.Containers.Select(one => one.ImagePullPolicy));
        Assert.Matches("""(?m)^  newTag: "\d+\.\d+\.\d+[\w.-]*"$""", await File.ReadAllTextAsync(Path.Combine(Out, "kustomization.yaml")));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_name_leaves_room_for_the_revision_in_the_labels_of_its_pod()
    {
        var refused = await InProcess.RunAsync("provision", "--kubernetes", "--hosts", new string('a', 53), "--out", Out);

        Assert.Contains("at most 52 in NAME", refused.FailedWith(2), StringComparison.Ordinal);
        Assert.NotEmpty(await ManifestAsync("--hosts", $"{new string('a', 52)}.{new string('b', 63)}.svc"));
    }

    [PlatformTheory(Needs.Ecdsa)]
    [InlineData("0.0.0.0")]
    [InlineData("::", "--ipv6")]
    public async Task A_host_name_gets_the_chosen_address_family_and_an_address_its_own(string ofName, params string[] options)
    {
        await ProvisionAsync(options);

        foreach (var (machine, host) in new[] { ("a.example", ofName), ("10.0.0.2", "0.0.0.0"), ("2001-db8--3", "::") })
        {
            var settings = SettingsIn(Path.Combine(Out, machine, "node"));
            string?[] hosts =
                [settings.Consensus.BindHost, settings.Gateway.Host, settings.Ops.BindHost, settings.Http.Host, settings.Commands.Host];
            Assert.All(hosts, one => Assert.Equal(host, one));
        }
    }

    [PlatformTheory(Needs.Ecdsa)]
    [InlineData("--hosts has 'a' twice", "--hosts", "a,b,c,a")]
    [InlineData("--hosts has '0.0.0.0'", "--hosts", "0.0.0.0,b,c,d")]
    [InlineData("--hosts has 'localhost'", "--hosts", "localhost,b,c,d")]
    [InlineData("--hosts has 'operator'", "--hosts", "a,b,c,operator")]
    [InlineData("--hosts has '10.0.0.300', which is not a valid IPv4 address", "--hosts", "a,10.0.0.300")]
    [InlineData("--hosts has 'b.example'; allowed with --kubernetes", "--hosts", "a,b.example", "--kubernetes")]
    [InlineData("--hosts names 2 hosts; allowed: 4", "--hosts", "a,b", "--protocol", "fast")]
    [InlineData("--archive is 'archive'", "--hosts", "a", "--archive", "archive")]
    [InlineData("--backups is '/a b'", "--hosts", "a", "--backups", "/a b")]
    [InlineData("--keep-backups needs --backups", "--hosts", "a", "--keep-backups", "2")]
    [InlineData("are both '/srv'", "--hosts", "a", "--archive", "/srv", "--backups", "/srv/")]
    [InlineData("cannot write to /home/ann/archive", "--hosts", "a", "--archive", "/home/ann/archive")]
    [InlineData("cannot write to /root/backups", "--hosts", "a", "--backups", "/root/backups")]
    [InlineData("cannot write to /tmp", "--hosts", "a", "--backups", "/tmp/")]
    [InlineData("cannot write to /var//tmp/b", "--hosts", "a", "--archive", "/srv/archive", "--backups", "/var//tmp/b")]
    [InlineData("another volume at /data", "--hosts", "a", "--archive", "/data", "--kubernetes")]
    [InlineData("--open", "--hosts", "a", "--open", "--authorities", "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a")]
    public async Task An_invalid_cluster_is_rejected_and_leaves_no_files(string problem, params string[] arguments)
    {
        var result = await InProcess.RunAsync(["provision", "--out", Out, .. arguments]);

        Assert.Contains(problem, result.FailedWith(2), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_directory.Path));
    }

    [Theory]
    [InlineData("--out must name a new directory", "provision", "--hosts", "a,b,c,d")]
    [InlineData("a path is empty", "keygen")]
    public async Task An_empty_folder_name_is_refused_in_one_line(string problem, params string[] arguments) =>
        Assert.Contains(problem, (await InProcess.RunAsync([.. arguments, "--out", ""])).FailedWith(2), StringComparison.Ordinal);

    private static NodeSettings SettingsIn(string folder) =>
        NodeSettings.From(NodeConfiguration.Load(Path.Combine(folder, "replica.conf"), new Dictionary<string, string>()));

    private static bool IsGoodFor(X509Certificate2 certificate, string use, X509Certificate2 ca)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(ca);
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(use));
        return chain.Build(certificate);
    }

    private async Task<List<object>> ManifestAsync(params string[] options)
    {
        (await InProcess.RunAsync(["provision", "--kubernetes", "--out", Out, .. options])).Succeeded();
        return KubernetesYaml.LoadAllFromString(await File.ReadAllTextAsync(Path.Combine(Out, "kubernetes.yaml")), strict: true);
    }

    private async Task ProvisionAsync(params string[] options) =>
        Assert.Equal(0, (await InProcess.RunAsync(["provision", "--hosts", Hosts, "--out", Out, .. options])).ExitCode);
}

/// <summary>A test that needs systemd's tools, and is skipped without them.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class SystemdFactAttribute : FactAttribute
{
    public SystemdFactAttribute()
    {
        if (SystemProgram.Run("systemd-analyze", "--version") != 0)
            Skip = "needs systemd-analyze";
    }
}
