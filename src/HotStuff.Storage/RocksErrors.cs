using RocksDbSharp;

namespace HotStuff.Storage;

/// <summary>Translates database errors into <see cref="StoreException"/>.</summary>
internal static class RocksErrors
{
    public static StoreException Unusable(string path, Exception e) =>
        WrongDirectory($"The data directory {path} cannot be used ({OneLine(e)}): make it a directory that this user may write.", e);

    public static StoreException Unopened(string path, RocksDbSharpException e)
    {
        var reason = OneLine(e);
        if (reason.Contains("/LOCK", StringComparison.Ordinal) || reason.Contains("lock hold", StringComparison.Ordinal))
        {
            return WrongDirectory(
                $"The store in {path} is in use by another process or another node: stop that one, or use another data directory.", e);
        }

        if (reason.Contains("Column families not opened", StringComparison.Ordinal)
            || reason.Contains("Not implemented", StringComparison.Ordinal))
        {
            return NewerFormat(path, "parts that this program does not know", e);
        }

        if (reason.Contains("Corruption", StringComparison.Ordinal))
            return StoreErrors.Damaged($"The store in {path}", reason, e);
        return WrongDirectory(
            $"The store in {path} cannot be opened ({reason}): check that this user may read and write all of the directory.", e);
    }

    public static StoreException NewerFormat(string path, string what, Exception? cause = null)
    {
        var message = $"The store in {path} has {what}: start the program that wrote it, or use another data directory.";
        return cause is null ? new StoreException(message) : new StoreException(message, cause);
    }

    public static StoreException Unwritable(string path, Exception e) =>
        new($"The store in {path} cannot be written ({OneLine(e)}): free disk space or check the disk, then start again.", e);

    public static StoreException Unreadable(string path, RocksDbSharpException e) =>
        StoreErrors.Damaged($"The store in {path}", OneLine(e), e);

    private static StoreException WrongDirectory(string message, Exception cause) => new(message, cause) { IsWrongDirectory = true };

    private static string OneLine(Exception e) => e.Message.ReplaceLineEndings(" ").Trim();
}
