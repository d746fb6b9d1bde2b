using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Offline;

/// <summary>Shows one page of a view of a backup. The report is the page as JSON.</summary>
internal sealed record InspectionPlan(string GenesisFile, string BackupFile, ViewRequest Request) : OfflinePlan(GenesisFile)
{
    public override string Run(IStateMachine machine)
    {
        using var backup = OfflineState.OfBackup(Genesis.Load(GenesisFile), BackupFile, machine, Replay);
        var height = Request.View == InspectedView.Block ? new Height(Request.BlockHeight) : backup.State.Height;
        return Request.List(backup.State.Inspector, backup.Store, maxItemBytes: int.MaxValue).ToJson(height).ToJsonString(Shown.Compact);
    }
}
