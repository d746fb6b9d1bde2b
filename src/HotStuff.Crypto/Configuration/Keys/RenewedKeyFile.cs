using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>Logs a key file event. Problems require operator action.</summary>
internal delegate void KeyFileLog(string line, bool isProblem);

/// <summary>
/// The <c>.next</c> key file for an upcoming epoch. When that epoch starts, this file replaces the key file, and the old key file is kept
/// as <c>.epoch-N</c>.
/// </summary>
internal static class RenewedKeyFile
{
    public const string WhatToDo =
        "delete the file if its epoch was never submitted, or a different epoch began instead; otherwise move it to your backup once the "
        + "replica's key file contains its keys, or now if the epoch has begun and the replica stays down until the next one";

    private const string Retired = ".epoch-";

    public static string NameOf(string keyFile) => $"{keyFile}.next";

    public static string ShareFileOf(string epochFile, ReplicaId replica) =>
        Path.Combine(Path.GetDirectoryName(Path.GetFullPath(epochFile))!, $"replica-{replica.Index}.share");

    /// <summary>
    /// Installs the new key file, and renames the old one after its last epoch. On failure, the replica continues with both files.
    /// </summary>
    public static void Adopt(string keyFile, string renewed, Epoch last, KeyFileLog log)
    {
        var retired = $"{keyFile}{Retired}{last.Number}";
        try
        {
            ConfigurationFile.Supersede(keyFile, renewed, retired);
            log($"{keyFile} has the new keys now, and {retired} the old ones", isProblem: false);
        }
        catch (ConfigurationProblemException problem)
        {
            log(
                $"{problem.Message}. The new keys stay in {renewed}: keep both files, and replace the old one yourself before the replica "
                + "gets new keys again",
                isProblem: true);
        }
    }

    /// <summary>The retired key files. A replica needs them when it starts with data from an earlier epoch.</summary>
    public static IReadOnlyList<string> RetiredOf(string keyFile)
    {
        try
        {
            return Directory.GetFiles(Path.GetDirectoryName(Path.GetFullPath(keyFile))!, $"{Path.GetFileName(keyFile)}{Retired}*");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    public static void RequireFile(string keyFile)
    {
        if (ConfigurationFile.IsPipe(keyFile))
            throw new ConfigurationProblemException(
                $"{keyFile}: the key file must not be a pipe, because the replica's new keys are written next to it");
    }

    /// <summary>
    /// If only the share key changes, combines the identity key and a dealt share into the next key file. Returns the file's path; null if
    /// no file had to be written.
    /// </summary>
    /// <exception cref="ConfigurationProblemException">The share is missing or wrong.</exception>
    public static string? Complete(string keyFile, EpochConfiguration next, string shareFile) =>
        Complete(keyFile, ReplicaKeyFile.Read(keyFile, next), next, shareFile);

    /// <summary>Takes already loaded keys, because a pipe can be read only once.</summary>
    public static string? Complete(string keyFile, ReplicaKeys keys, EpochConfiguration next, string shareFile)
    {
        if (next.Find(keys.Replica) is not { } validator
            || keys.HasKeysOf(validator)
            || keys.Identity.PublicKey != validator.IdentityKey)
        {
            return null;
        }

        if (keys.IsInHsm)
        {
            throw new ConfigurationProblemException(
                $"epoch {next.Epoch.Number} gives {keys.Replica} a share key that is not the one in its PKCS#11 token; do not approve it");
        }

        RequireFile(keyFile);
        var renewed = NameOf(keyFile);
        if (File.Exists(renewed))
        {
            return ReplicaKeyFile.Read(renewed, next).HasKeysOf(validator)
                ? null
                : throw new ConfigurationProblemException(
                    $"{renewed}: the keys are not those of {keys.Replica} in epoch {next.Epoch.Number}; {WhatToDo}");
        }

        if (!File.Exists(shareFile))
        {
            throw new ConfigurationProblemException(
                $"{keys.Replica} has a new share key in epoch {next.Epoch.Number}, which is neither in {renewed} nor in {shareFile}; "
                + (next.Salvage is null ? "" : "use your key of the restored epoch, or else ")
                + "get the file from the operator who generated the keys");
        }

        var whole = keys.WithShare(ShareSecret.Load(shareFile, next.ChainId, keys.Replica).Secret);
        if (!whole.HasKeysOf(validator))
            throw new ConfigurationProblemException(
                $"{shareFile}: the share key is not that of {keys.Replica} in epoch {next.Epoch.Number}");
        ReplicaKeyFile.Save(renewed, whole);
        File.Delete(shareFile);
        return renewed;
    }
}
