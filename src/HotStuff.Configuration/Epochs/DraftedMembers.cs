using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>The members of a next epoch, before it is approved.</summary>
/// <param name="Keys">Their keys; null if unchanged.</param>
/// <param name="Renewed">New and rotated replicas.</param>
/// <param name="Rotated">Existing validators with new keys.</param>
internal sealed record DraftedMembers(MemberKeys? Keys, IReadOnlyList<ReplicaId> Renewed, IReadOnlyList<ReplicaId> Rotated)
{
    /// <summary>Writes the epoch file and new key files, and returns report lines. Writes nothing if a key file exists.</summary>
    public IReadOnlyList<string> Save(string file, NextEpoch next)
    {
        var keys = (Keys?.Keys ?? []).Select(keys => (Path: KeyFileOf(file, keys.Replica), Keys: keys)).ToList();
        var shares = (Keys?.Shares ?? []).Select(share => (Path: RenewedKeyFile.ShareFileOf(file, share.Replica), Share: share)).ToList();
        foreach (var path in keys.Select(made => made.Path).Concat(shares.Select(made => made.Path)))
            RequireNew(path);
        foreach (var (path, made) in keys)
            ReplicaKeyFile.Save(path, made);
        foreach (var (path, share) in shares)
            share.Save(path);
        next.Save(file);
        var epoch = next.Configuration;
        return
        [
            $"{file}: epoch {epoch.Epoch.Number} with {string.Join(", ", epoch.Committee.Members)}, digest {next.Digest}",
            .. keys.Select(made => $"{made.Path}: private, for {made.Keys.Replica} only"),
            .. shares.Select(made => $"{made.Path}: private, for {made.Share.Replica} only"),
            .. Addresses(epoch.Validators),
        ];
    }

    /// <summary>Describes the new replicas' addresses, one line each.</summary>
    public IEnumerable<string> Addresses(IEnumerable<Validator> validators) =>
        from validator in validators
        where Renewed.Contains(validator.Replica) && !Rotated.Contains(validator.Replica)
        let ports = validator.Address.Ports
        select $"{validator.Replica}: on {validator.Address.Host} with the ports {ports.Consensus} (replicas), {ports.Client} (clients), "
            + $"{ports.Ops} (management cluster), {ports.Http} (HTTP) and {ports.Command} (operator commands); --base-port gives it others";

    private string KeyFileOf(string file, ReplicaId replica)
    {
        var path = Path.Combine(Path.GetDirectoryName(Path.GetFullPath(file))!, $"replica-{replica.Index}.key");
        return Rotated.Contains(replica) ? RenewedKeyFile.NameOf(path) : path;
    }

    /// <summary>Refuses to overwrite keys, which an abandoned draft may have left.</summary>
    private static void RequireNew(string path)
    {
        if (!File.Exists(path))
            return;
        // Rotated keys stay in this file until the node adopts them.
        var whatToDo = path == RenewedKeyFile.NameOf(Path.ChangeExtension(path, null))
            ? RenewedKeyFile.WhatToDo
            : "delete it if its epoch never began";
        throw new ConfigurationProblemException($"{path}: the file exists, and keys are never overwritten; {whatToDo}");
    }
}
