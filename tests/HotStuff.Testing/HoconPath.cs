namespace HotStuff.Testing;

/// <summary>Writes file paths into HOCON.</summary>
public static class HoconPath
{
    /// <summary>A path in quotes, within which the backslashes of Windows would start escape sequences.</summary>
    public static string Quote(string path) => $"\"{path.Replace(@"\", @"\\", StringComparison.Ordinal)}\"";
}
