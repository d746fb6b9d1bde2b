using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>The script that a timer or a CronJob runs to back up the chain from the owner's replica, and its key.</summary>
internal static class BackupJob
{
    public const string Script = "backup";
    public const string KeyFile = "backup.key";
    public const int DefaultKept = 7;

    /// <summary>A command that lists the job's backups, oldest first. They may be uncompressed.</summary>
    public static string ListIn(string folder) => $@"printf '%s\n' {folder}/daily-* | sed -En '/\.backup(\.gz)?$/p'";

    /// <summary>Writes both files into the node's folder, and returns the public key that the node must admit.</summary>
    public static string Write(string node, ReplicaMachine machine, string folder)
    {
        using var key = ClientKey.Create(Path.Combine(node, KeyFile));
        TextFiles.Create(
            Path.Combine(node, Script),
            $"""
            #!/bin/sh
            # Takes a backup. If that succeeds, deletes all but the newest {machine.KeptBackups} that this script has written.
            set -eu
            cd "$(dirname "$0")"
            mkdir -p {folder}
            new="{folder}/daily-$(date -u +%Y%m%dT%H%M%SZ).backup.gz"
            hotstuff backup "$new" --compress \
              {machine.ChainArguments(".")} --client-key {KeyFile} --from {machine.Validator.Replica.Index}
            # If the clock was ever wrong, the new backup may not sort last.
            {ListIn(folder)} | grep -Fvx "$new" | head -n -{machine.KeptBackups - 1} | xargs -r rm

            """);
        return $"{key}";
    }
}
