using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Hosting;

namespace HotStuff.CommandLine;

/// <summary>The files of one replica's machine. The folders <c>node</c> and <c>signer</c> belong to separate users.</summary>
/// <remarks>Without a signer, the node holds the replica's key.</remarks>
internal sealed class ReplicaMachine(Genesis genesis, Validator validator, bool hasSigner, bool namesAreIPv6)
{
    public const string Node = "node";
    public const string Signer = "signer";
    public const string Settings = "replica.conf";
    public const string SignerOptions = "signer.options";

    /// <summary>The folder beside those two in which the signer listens. Only they may enter it.</summary>
    public const string SocketFolder = "socket";

    private const string SignerAddress = $"unix:../{SocketFolder}/signer.sock";

    public string Name => FolderOf(validator.Address.Host);

    public Validator Validator => validator;

    public bool HasSigner => hasSigner;

    /// <summary>Whether the other replicas belong to other owners, who must get no control over this node.</summary>
    public bool IsIndependent { get; init; }

    /// <summary>The epoch that has this replica, if the genesis file does not.</summary>
    public NextEpoch? Epoch { get; init; }

    /// <summary>The limits of the latest known epoch.</summary>
    public required ProtocolLimits Limits { get; init; }

    /// <summary>The path of the program that hosts the replica; null for <c>hotstuff node</c>.</summary>
    public string? Program { get; init; }

    /// <summary>The disk space for all members' response quotas, and as much again for compactions and checkpoints.</summary>
    public long ResponseGibibytes =>
        Program is not null && Limits.ResponseQuota is { } quota ? (2 * quota * (Limits.Authorities?.Keys.Length ?? 1)) >> 30 : 0;

    /// <summary>
    /// The disk space for those quotas in the kept backups, the next one, and its uncompressed download. A member chooses its results, and
    /// random text shrinks by only about an eighth.
    /// </summary>
    public long BackupResponseGibibytes => BackupVolume is null ? 0 : ((7 * (KeptBackups + 1)) + 8) * ResponseGibibytes / 2 / 8;

    /// <summary>One of the <see cref="BuiltInMachines"/>; null for the default.</summary>
    public string? StateMachine { get; init; }

    /// <summary>Where the volume of the archive is mounted; null without an archive.</summary>
    public string? ArchiveVolume { get; init; }

    /// <summary>Where the volume of the backups is mounted; null without daily backups.</summary>
    public string? BackupVolume { get; init; }

    public int KeptBackups { get; init; } = BackupJob.DefaultKept;

    /// <summary>The port for the program's own web server in a pod: 5000, unless the replica uses that.</summary>
    public int WebPort => validator.Address.Ports is var ports
        && new[] { ports.Ops, ports.Consensus, ports.Client, ports.Http, ports.Command }.Contains(5000) ? 5010 : 5000;

    /// <summary>The default port of HotStuff.PrivateValues, which a later version of any program may use; null without a program.</summary>
    public int? PrivateValuesPort => Program is null ? null : validator.Address.Ports.PrivateValues;

    /// <summary>Where a program keeps the copy of its private values. It is beside the backups, which members send to each other.</summary>
    public string? PrivateValuesBackup => Program is null || BackupVolume is null ? null : $"{FolderOn(BackupVolume)}-private";

    /// <summary>The subfolder names.</summary>
    public IReadOnlyList<string> Roles => HasSigner ? [Signer, Node] : [Node];

    // The manual uses the same file name.
    private string KeyFile { get; } = $"replica-{validator.Replica.Index}.key";

    public string? EpochFileName => Epoch is null ? null : EpochFile.NameOf(Epoch.Configuration.Epoch);

    // Replicas on one machine share port numbers, so each binds its own loopback address.
    private string BindHost => HostNames.IsLoopback(validator.Address.Host) ? validator.Address.Host : IsIPv6 ? "::" : "0.0.0.0";

    private bool IsIPv6 =>
        IPAddress.TryParse(validator.Address.Host, out var address) ? address.AddressFamily == AddressFamily.InterNetworkV6 : namesAreIPv6;

    /// <summary>Some file systems forbid colons in names.</summary>
    public static string FolderOf(string host) => host.Replace(':', '-');

    /// <summary>Whether a path is absolute, and needs no quoting in a unit, a shell script or a manifest.</summary>
    public static bool IsPlainPath(string path) =>
        path is ['/', _, ..] && path.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '_' or '-');

    /// <summary>The replica's folder on a volume. Unlike the mount point, it is missing while the volume is not mounted.</summary>
    public string FolderOn(string volume) => $"{volume}/{validator.Replica}";

    /// <summary>The arguments with which a command finds the chain, given the path of the node's folder.</summary>
    public string ChainArguments(string node) =>
        $"--genesis {node}/genesis.json{(EpochFileName is { } epoch ? $" --epoch {node}/{epoch}" : "")}";

    /// <summary>The arguments of <c>hotstuff</c> in a script that passes its own arguments on to a restore.</summary>
    public string RestoreArguments(string node, string data) =>
        $"restore \"$@\" {ChainArguments(node)} --data {data}{(StateMachine is null ? "" : $" --machine {StateMachine}")}";

    public void Write(string parent, ReplicaKeys keys, CertificateIssuer issuer, int days, string httpToken)
    {
        var node = PrivateFiles.CreateDirectory(Path.Combine(parent, Name, Node));
        genesis.Save(Path.Combine(node, "genesis.json"));
        Epoch?.Save(Path.Combine(node, EpochFileName!));
        var backupKey = BackupVolume is null ? null : BackupJob.Write(node, this, FolderOn(BackupVolume));
        TextFiles.Create(Path.Combine(node, Settings), SettingsText(backupKey));
        TextFiles.Create(Path.Combine(node, "ca.pem"), issuer.Certificate);
        TextFiles.CreateSecret(Path.Combine(node, "http.token"), httpToken);
        issuer.ForNode(validator.Address.Host, days).Save(Path.Combine(node, "tls"));
        if (!HasSigner)
        {
            ReplicaKeyFile.Save(Path.Combine(node, KeyFile), keys);
            return;
        }

        var signer = PrivateFiles.CreateDirectory(Path.Combine(parent, Name, Signer));
        genesis.Save(Path.Combine(signer, "genesis.json"));
        ReplicaKeyFile.Save(Path.Combine(signer, KeyFile), keys);
        TextFiles.Create(Path.Combine(signer, SignerOptions), $"--key {KeyFile} --listen {SignerAddress}\n");
    }

    /// <summary>Makes a .NET host that starts in the node's folder read the node's settings, over its published ones.</summary>
    public void WriteProgramSettings(string node, bool hasGrant)
    {
        var client = new JsonObject { ["Tls"] = "Required" };
        if (EpochFileName is { } epoch)
            client["EpochFile"] = epoch;
        if (hasGrant)
        {
            client["ClientKeyFile"] = $"{Deployment.FirstClient}.key";
            client["GrantFile"] = $"{Deployment.FirstClient}.grant";
        }

        var json = new JsonObject
        {
            [PublishedFiles.Key] = PublishedFiles.Assembly,
            ["Logging"] = new JsonObject { ["LogLevel"] = new JsonObject { ["Microsoft.AspNetCore"] = "Warning" } },
            ["HotStuff"] = new JsonObject { ["ConfigFile"] = Settings },
            ["HotStuffClient"] = client,
        };
        if (PrivateValuesBackup is { } backup)
            json["HotStuffPrivateValues"] = new JsonObject { ["BackupDirectory"] = backup };
        ConfigurationFile.Replace(Path.Combine(node, AppSettings.FileName), GenesisFile.ToBytes(json));
    }

    private string SettingsText(string? backupKey) =>
        $$"""
        # The settings of {{validator.Replica}} of the chain {{genesis.Chain}}, in the folder where its node runs:
        #   {{Program ?? $"hotstuff node --config {Settings}"}}
        hotstuff {
          genesis-file = "genesis.json"
          data-directory = "data"{{(StateMachine is null ? "" : $"\n  machine = {StateMachine}")}}{{HistorySettings(backupKey)}}
          {{KeySettings}}{{(EpochFileName is { } epoch ? $"\n  next-epoch-file = \"{epoch}\"" : "")}}

          # Also connections on this machine are encrypted.
          tls = required

          consensus.bind-host = "{{BindHost}}"
          gateway.host = "{{BindHost}}"

        {{OpsSettings}}

          # Health without the token, page and metrics with it.
          http {
            host = "{{BindHost}}"
            read-token-file = "http.token"
            certificate-file = "tls.pem"
            certificate-key-file = "tls.key"
          }

          # Operators have a certificate that ca.pem has signed.
          commands {
            host = "{{BindHost}}"
            certificate-file = "tls.pem"
            certificate-key-file = "tls.key"
            trusted-certificates-file = "ca.pem"
          }
        }

        """;

    private string HistorySettings(string? backupKey) =>
        (ArchiveVolume is null ? "" : $"\n  archive-directory = \"{FolderOn(ArchiveVolume)}\"")
        + (backupKey is null ? "" : $"\n  backup-keys = [\"{backupKey}\"]");

    private string KeySettings => HasSigner
        ? $"signer.address = \"{SignerAddress}\""
        : $"key-file = \"{KeyFile}\"";

    private string OpsSettings => IsIndependent
        ? """
            # Off, because every member of the management cluster can remove the others from it, and show them false data.
            ops.enabled = off
          """
        : $$"""
            # The management cluster. Its seeds are the first two replicas.
            ops {
              bind-host = "{{BindHost}}"
              seeds = [{{string.Join(", ", Seeds.Select(seed => $"\"{seed}\""))}}]
            }
          """;

    private IEnumerable<string> Seeds =>
        genesis.Validators.Take(2).Select(seed => seed.Address.At(seed.Address.Ports.Ops));
}
