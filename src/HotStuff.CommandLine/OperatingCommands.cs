using System.CommandLine;
using HotStuff.Hosting;
using Serilog;

namespace HotStuff.CommandLine;

/// <summary>The commands that run and operate a cluster.</summary>
internal static class OperatingCommands
{
    /// <summary>The commands that a build without HotStuff.Laboratory lacks.</summary>
    public static IReadOnlyList<string> Others { get; } = ["demo", "up", "down", "supervise", "bench", "load", "simulate", "replay"];

    public static IReadOnlyList<CommandEntry> Of(Func<INodeExtension>? extension = null) =>
    [
        new("kv", CommandGroup.Try, "Reads and writes the key-value store", () => new KvCommand()),
        new("keygen", CommandGroup.SetUp, "Creates a genesis file and the replicas' keys", () => new KeygenCommand()),
        new("member", CommandGroup.SetUp, "Founds or joins a chain that has several owners", () => new MemberCommand()),
        new("provision", CommandGroup.SetUp, "Creates deployment files for systemd or Kubernetes", () => new ProvisionCommand()),
        new("certificate", CommandGroup.SetUp, "Issues a TLS certificate", () => new CertificateCommand()),
        new("node", CommandGroup.Run, "Runs a replica", () => new NodeCommand(extension?.Invoke())),
        new("seed", CommandGroup.Run, "Runs a seed node of the management cluster", () => new SeedCommand()),
        new("signer", CommandGroup.Run, "Holds a replica's keys in a separate process", () => new SignerCommand()),
        new("settings", CommandGroup.Run, "Lists the node's settings", () => new SettingsCommand()),
        new("status", CommandGroup.Operate, "Shows the view, leader and height of all replicas", () => new StatusCommand()),
        new("pbm", CommandGroup.Operate, "Sends operator commands to a node", () => new PbmCommand()),
        new("epoch", CommandGroup.Operate, "Changes the replicas, keys or rules of a running chain", () => new EpochCommand()),
        new("rehearse", CommandGroup.Operate, "Tests a new build of your program on stored blocks", () => new RehearseCommand()),
        new("backup", CommandGroup.Operate, "Writes a certified backup", () => new BackupCommand()),
        new("restore", CommandGroup.Operate, "Fills a data directory from a backup", () => new RestoreCommand()),
        new("drill", CommandGroup.Operate, "Tests whether your backups can be restored", () => new DrillCommand()),
        new("addresses", CommandGroup.Operate, "Writes new addresses into a genesis file", () => new AddressesCommand()),
        new("client-key", CommandGroup.Access, "Generates a key for a client or an authority", () => new ClientKeyCommand()),
        new("grant", CommandGroup.Access, "Grants rights to a client", () => new GrantCommand()),
        new("renew", CommandGroup.Access, "Renews all your certificates and grants", () => new RenewCommand()),
        new("revoke", CommandGroup.Access, "Revokes a client's rights", () => new RevokeCommand()),
        new("verify", CommandGroup.Verify, "Verifies a receipt or a proof of a value", () => new VerifyCommand()),
        new("audit", CommandGroup.Verify, "Verifies an archive of blocks", () => new AuditCommand()),
        new("evidence", CommandGroup.Verify, "Shows which replicas signed conflicting messages", () => new EvidenceCommand()),
        new("inspect", CommandGroup.Verify, "Lists or exports the contents of a backup", () => new InspectCommand()),
    ];
}

/// <summary>A lazily created command, so that its libraries load only for that command or for help.</summary>
internal sealed record CommandEntry(string Name, CommandGroup Group, string Summary, Func<Command> Create);

/// <summary>Hidden <c>hotstuff node</c> options that alter the replica for testing.</summary>
internal interface INodeExtension
{
    IReadOnlyList<Option> Options { get; }

    ReplicaSetup Change(ReplicaSetup setup, ParseResult arguments, ILogger log);
}
