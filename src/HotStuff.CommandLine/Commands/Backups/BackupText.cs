using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary>Describes a backup or a restored history in one line.</summary>
internal static class BackupText
{
    public static string Describe(RestorableChain history) =>
        $"chain {Printable.Of(history.Epochs.Latest.Chain)}, epoch {history.Epochs.Latest.Epoch.Number}, "
        + $"up to {RestoreReport.Position(history.Head.Height, history.Head.Time)}"
        + (history.Checkpoint is { } checkpoint ? $", checkpoint at height {checkpoint.Height.Number}" : "")
        + (history is Backup file ? $", {WorkProgress.Size(file.Length)}" : "")
        + (history.HasUnconfirmedState ? ". Warning: only retired keys certify its state, so use it only if you trust its source" : "");
}
