using System.CommandLine;
using HotStuff.Hosting;
using Serilog;

namespace HotStuff.CommandLine;

/// <summary>The commands that run and operate a cluster.</summary>
internal static class OperatingCommands
{
    /// <summary>The commands that a build without HotStuff.Laboratory lacks.</summary>
    public static IReadOnlyList<string> Others { get; } =
        ["demo", "up", "down", "bench", "load", "experiment", "simulate", "replay", "chaos"];

    public static IReadOnlyList<CommandEntry> Of(INodeExtension? extension = null) =>
    [
        new("node", () => new NodeCommand(extension)),
        new("signer", () => new SignerCommand()),
        new("seed", () => new SeedCommand()),
        new("settings", () => new SettingsCommand()),
        new("keygen", () => new KeygenCommand()),
        new("member", () => new MemberCommand()),
        new("provision", () => new ProvisionCommand()),
        new("certificate", () => new CertificateCommand()),
        new("kv", () => new KvCommand()),
        new("verify", () => new VerifyCommand()),
        new("status", () => new StatusCommand()),
        new("evidence", () => new EvidenceCommand()),
        new("epoch", () => new EpochCommand()),
        new("rehearse", () => new RehearseCommand()),
        new("backup", () => new BackupCommand()),
        new("restore", () => new RestoreCommand()),
        new("audit", () => new AuditCommand()),
        new("inspect", () => new InspectCommand()),
        new("client-key", () => new ClientKeyCommand()),
        new("grant", () => new GrantCommand()),
        new("revoke", () => new RevokeCommand()),
        new("pbm", () => new PbmCommand()),
    ];
}

/// <summary>A lazily created command, so that its libraries load only for that command or for help.</summary>
internal sealed record CommandEntry(string Name, Func<Command> Create);

/// <summary>Hidden <c>hotstuff node</c> options that alter the replica for testing.</summary>
internal interface INodeExtension
{
    IReadOnlyList<Option> Options { get; }

    ReplicaSetup Change(ReplicaSetup setup, ParseResult arguments, ILogger log);
}
