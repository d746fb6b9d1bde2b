namespace HotStuff.Cluster;

/// <summary>The file that the log goes to.</summary>
/// <param name="Path">The file; null: the console.</param>
/// <param name="MaxBytes">The size at which the file is rotated.</param>
/// <param name="MaxFiles">Files to keep, including the current one.</param>
public sealed record LogFileSettings(string? Path = null, long MaxBytes = long.MaxValue, int MaxFiles = 1);
