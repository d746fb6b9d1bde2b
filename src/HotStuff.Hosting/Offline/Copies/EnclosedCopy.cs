namespace HotStuff.Offline;

/// <summary>Finds the copy that an operator meant when naming a folder above it, such as a whole volume.</summary>
internal static class EnclosedCopy
{
    // Deep enough for node/data in a provisioned folder. Unreadable folders, such as lost+found, are skipped.
    private static readonly EnumerationOptions Search = new()
    {
        RecurseSubdirectories = true,
        MaxRecursionDepth = 2,
        // Another member's links could form loops, or lead to this machine's private files.
        AttributesToSkip = FileAttributes.ReparsePoint,
    };

    /// <summary>A backup, an archive or a data directory inside the folder; null if there is none.</summary>
    public static string? In(string folder)
    {
        // A damaged data directory still has the databases of its state, which are no copies.
        var state = Path.Combine(folder, "state") + Path.DirectorySeparatorChar;
        return Directory.EnumerateFiles(folder, "*", Search).Where(file => !file.StartsWith(state, StringComparison.Ordinal))
            .Select(CopyWith).Max(StringComparer.Ordinal);
    }

    private static string? CopyWith(string file) =>
        Path.GetExtension(file) == ".backup" || file.EndsWith(".backup.gz", StringComparison.Ordinal) ? file
        : Path.GetDirectoryName(file) is { } directory && (ArchiveFile.TryParse(file) is not null || OfflineState.HasStore(directory))
            ? directory
            : null;
}
