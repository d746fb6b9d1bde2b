using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Offline;

/// <summary>Rehearses a restore in the temporary directory. It leaves nothing that the real chain accepts.</summary>
internal record DrillPlan(string GenesisFile, string BackupFile) : OfflinePlan(GenesisFile)
{
    /// <summary>Private values that have expired by then need not exist.</summary>
    public DateTimeOffset Now { get; init; }

    /// <summary>Why the owners could not continue the chain from these copies, as far as its replicas show; null if they could.</summary>
    public static string? WhyNoSalvage(RestorePlan plan, Genesis genesis, ChainStatus status)
    {
        var (kept, today) = (plan.History.Epochs.Latest, plan.Epochs.Latest);
        today = status.Configuration.Epoch > today.Epoch ? status.Configuration : today;
        var left = kept.Validators.Count(old => today.Find(old.Replica)?.ShareKey == old.ShareKey);
        if (left < kept.Committee.Quorum)
        {
            return $"it needs {kept.Committee.Quorum} replica keys of epoch {kept.Epoch.Number}, and only {left} are still in use in epoch "
                + $"{today.Epoch.Number}: take a new backup";
        }

        if (status.Epochs is { } running && plan.History.WhyNotIn(running) is { } doubt)
            return $"the copies may be of another history than the running chain, so take a new backup: {doubt}";
        var salvage = Salvage.Of(plan.History.Certificate, new(kept.Terms.Nodes.Select(node => (long)node.Replica.Index)));
        var draft = plan.Carried.Draft(salvage, new ValidatorChanges().Make(kept), new OwnerChanges { Founders = genesis.Founders }, []);
        return EpochRules.NoRoom(EpochFile.EncodedBytes(draft.Configuration.Terms) + salvage.Encode().Length, kept.Limits);
    }

    /// <summary>Why a key file could not approve a restore in this epoch; null if it could. No replica accepts what it signs.</summary>
    public static string? WhyNoApproval(EpochConfiguration kept, ReplicaSigner signer)
    {
        var (statement, replica) = ("hotstuff/drill/1"u8.ToArray(), signer.Replica);
        return kept.Identities.Verify(replica, statement, signer.Sign(statement))
            && kept.CreateScheme(new ShareCache()).ProvesShare(statement, new SignatureShare(replica, signer.SignShare(statement)))
                ? null
                : $"it does not have the keys that {replica} had in epoch {kept.Epoch.Number}";
    }

    public override string Run(IStateMachine machine)
    {
        var genesis = Genesis.Load(GenesisFile).Trusting([]);
        var directories = (this as ValueDrillPlan)?.Directories ?? [];
        var part = MachineViews.Of(machine).Parts.OfType<IDrilledPart>().FirstOrDefault();
        if (part is null && directories is [var directory, ..])
            throw new ConfigurationProblemException($"this state machine has no private values, so omit {directory}");
        using var restored = OfflineState.OfBackup(genesis, BackupFile, machine, Replay);
        // An older chain may admit any name, and its backup may have no checksum to compare.
        if (MachineViews.Of(machine).Origin is StateOrigin.Foreign)
        {
            throw new ConfigurationProblemException(
                $"the backup has data, but no table of the state machine '{machine.StateMachineName}': use the service's own program");
        }

        var values = part?.Drill(
            new DrilledState(((IStoredMachine)machine).Store.Entries, restored.Epochs.Names, Progress, Now),
            [.. directories.Select(one => ValueDrillPlan.FolderIn(one, genesis))]);
        return $"A restored data directory opens, and its commands run up to height {restored.State.Height.Number}."
            + (restored.Checksums.Confirmed is > 0 and var blocks ? $" The results of {blocks} blocks equal their stored checksums." : "")
            + string.Concat((values ?? []).Select(line => Environment.NewLine + line));
    }
}

/// <summary>A drill that also checks directories of private values. An older program rejects it, instead of ignoring them.</summary>
internal sealed record ValueDrillPlan(string GenesisFile, string BackupFile, string[] Directories) : DrillPlan(GenesisFile, BackupFile)
{
    /// <summary>The folder in which a host keeps the values of a chain.</summary>
    public static string FolderIn(string directory, Genesis genesis) => Path.Combine(directory, $"{genesis.ChainId.Hash}"[..16]);

    /// <summary>The name decides for a directory that is empty or of another chain, which must not pass as an empty archive.</summary>
    public static bool IsValueDirectory(string path, Genesis genesis) => Directory.Exists(FolderIn(path, genesis))
        || (Directory.Exists(path) && Path.TrimEndingDirectorySeparator(path).EndsWith("-private", StringComparison.Ordinal)
            && Directory.EnumerateFiles(path).All(file => Path.GetFileName(file) == "lock"));
}

/// <summary>The part of a state machine that refers to private values, which no backup contains.</summary>
internal interface IDrilledPart
{
    /// <summary>Compares the state with the chain's folders in directories of values, and returns the lines of a report.</summary>
    /// <exception cref="HotStuffException">A value is missing or damaged.</exception>
    IReadOnlyList<string> Drill(DrilledState state, IReadOnlyList<string> folders);
}

/// <summary>The state that a drill has restored, and the time of the drill.</summary>
internal sealed record DrilledState(IEntries Entries, OwnerNames Names, WorkProgress Progress, DateTimeOffset Now);
