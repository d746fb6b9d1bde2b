using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Offline;

/// <summary>Rehearses a restore in the temporary directory. It signs nothing, so it leaves nothing that the real chain accepts.</summary>
internal sealed record DrillPlan(string GenesisFile, string BackupFile) : OfflinePlan(GenesisFile)
{
    /// <summary>Why the owners could not continue the chain from these copies, as far as its replicas show; null if they could.</summary>
    public static string? WhyNoSalvage(RestorePlan plan, Genesis genesis, ChainStatus status, DateTimeOffset now)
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
        var salvage = SalvageChoice.Decide(Salvage.ViewAt(now), plan.History.Certificate, isRestore: true) with
        {
            Restores = new(kept.Validators.Select((_, i) => Salvage.FirstView.Plus(i))),
        };
        var draft = plan.Carried.Draft(salvage, new ValidatorChanges().Make(kept), new OwnerChanges { Founders = genesis.Founders }, []);
        return EpochRules.NoRoom(EpochFile.EncodedBytes(draft.Configuration.Terms) + salvage.Encode().Length, kept.Limits);
    }

    public override string Run(IStateMachine machine)
    {
        using var restored = OfflineState.OfBackup(Genesis.Load(GenesisFile).Trusting([]), BackupFile, machine, Replay);
        // An older chain may admit any name, and its backup may have no checksum to compare.
        if (MachineViews.Of(machine).Origin is StateOrigin.Foreign)
        {
            throw new ConfigurationProblemException(
                $"the backup has data, but no table of the state machine '{machine.StateMachineName}': use the service's own program");
        }

        return $"A restored data directory opens, and its commands run up to height {restored.State.Height.Number}."
            + (restored.Checksums.Confirmed is > 0 and var blocks ? $" The results of {blocks} blocks equal their stored checksums." : "");
    }
}
