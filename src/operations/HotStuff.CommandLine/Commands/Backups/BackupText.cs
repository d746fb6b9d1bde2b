using System.Globalization;
using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary>Describes backups, and reports the progress of reading or writing one.</summary>
internal sealed class BackupText(string activity)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private long _shownAt = TimeProvider.System.GetTimestamp();

    public static string LastBlockOf(Backup backup) => $"height {backup.Head.Height.Number}"
        + (backup.Head.Time is { } time
            ? string.Create(CultureInfo.InvariantCulture, $" ({time.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC)")
            : "");

    public static string Describe(Backup backup) =>
        $"chain {Printable.Of(backup.Epochs.Latest.Chain)}, epoch {backup.Epochs.Latest.Epoch.Number}, up to {LastBlockOf(backup)}, "
        + (backup.Checkpoint is { } checkpoint ? $"checkpoint at height {checkpoint.Height.Number}, " : "")
        + Size(backup.Length)
        + (backup.HasUnconfirmedState ? ". Warning: only retired keys certify its state, so use it only if you trust its source" : "");

    /// <summary>Writes a line to standard error now and then.</summary>
    public void ShowProgress(long bytes, long? total)
    {
        if (TimeProvider.System.GetElapsedTime(_shownAt) < Interval)
            return;
        _shownAt = TimeProvider.System.GetTimestamp();
        Console.Error.WriteLine($"{activity}: {Size(bytes)}{(total is { } known ? $" of {Size(Math.Max(bytes, known))}" : "")}");
    }

    private static string Size(long bytes) => bytes < 1024 * 1024
        ? $"{bytes} bytes"
        : string.Create(CultureInfo.InvariantCulture, $"{bytes / (1024.0 * 1024):0.0} MiB");
}
