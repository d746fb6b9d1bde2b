using System.Text;

namespace HotStuff.Configuration;

/// <summary>Reads and writes small files, with one-line errors.</summary>
internal static class ConfigurationFile
{
    /// <summary>Reads a text file, and converts it to UTF-8 without a byte order mark.</summary>
    public static ReadOnlyMemory<byte> Read(string path, int maxBytes, bool secret = false) =>
        Encoding.UTF8.GetBytes(ReadText(path, maxBytes, secret));

    public static string ReadText(string path, int maxBytes, bool secret = false) =>
        Try(path, "read", () => BoundedFile.TextOf(ReadBytes(path, maxBytes, secret)));

    /// <summary>Enforces <paramref name="maxBytes"/> regardless of the reported length.</summary>
    public static byte[] ReadBytes(string path, int maxBytes, bool secret) => Try(path, "read", () =>
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read);
        // Access lists are not checked: existing keys on Windows may have inherited theirs, and must still load.
        if (secret && !OperatingSystem.IsWindows())
            RefuseOthers(path, File.GetUnixFileMode(file.SafeFileHandle));

        var content = BoundedFile.TryRead(file, maxBytes)
            ?? throw new ConfigurationProblemException($"{path}: {BoundedFile.TooLong(maxBytes)}");
        if (content.Length == 0 && IsPipe(path))
            throw new ConfigurationProblemException($"{path}: the pipe is empty; a pipe can be read only once");

        return content;
    });

    /// <summary>Detects pipes and devices, such as <c>&lt;(COMMAND)</c>, which cannot have sibling files.</summary>
    public static bool IsPipe(string path) => File.Exists(path) && FileStatus.IsPipeOrDevice(path);

    /// <summary>
    /// Replaces a file atomically and durably, following links, unless it holds a secret. Pipes, devices and bind mounts are written in
    /// place.
    /// </summary>
    public static void Replace(string path, ReadOnlyMemory<byte> content)
    {
        Try(path, "write", () => SecretFiles.RefuseToOverwrite(path));
        ReplaceOwn(path, content);
    }

    /// <summary>The same for a file whose name no user chooses. It may look like a token, as a hash or a long name does.</summary>
    public static void ReplaceOwn(string path, ReadOnlyMemory<byte> content) => Try(path, "write", () =>
    {
        if (IsPipe(path) || !TryReplace(TargetOf(path), content))
            WriteInto(path, content);
    });

    /// <summary>Creates a private file. Never overwrites.</summary>
    public static void CreateSecret(string path, ReadOnlyMemory<byte> content) => Try(path, "write", () =>
    {
        RequireNew(path);
        WriteSecret(path, content);
        FlushName(path);
    });

    public static void RequireNew(string path)
    {
        if (File.Exists(path))
            throw new ConfigurationProblemException($"{path}: the file exists; allowed: a new file, keys are never overwritten");
    }

    /// <summary>Replaces a private file atomically.</summary>
    public static void ReplaceSecret(string path, ReadOnlyMemory<byte> content) => Try(path, "write", () =>
    {
        var target = TargetOf(path);
        var next = $"{target}.{Environment.ProcessId}.tmp";
        File.Delete(next);
        WriteSecret(next, content);
        File.Move(next, target, overwrite: true);
        FlushName(target);
    });

    /// <summary>
    /// Replaces a secret file with <paramref name="next"/> from the same directory, and keeps the old one as <paramref name="retired"/>. A
    /// crash loses neither file, and leaves one of them at the path.
    /// </summary>
    public static void Supersede(string path, string next, string retired) => Try(path, "replace", () =>
    {
        if (IsPipe(path))
            throw new IOException("it is a pipe");
        var target = TargetOf(path);
        if (FolderOf(target) != FolderOf(next))
            throw new IOException("it is a link to another folder");
        // An operator may have moved the old file away.
        if (File.Exists(target))
        {
            CopySecret(target, retired);
            CopyMode(target, next);
        }

        // The process that wrote the new file may not have fsynced it. On Windows, fsync needs write access.
        using (var file = File.OpenHandle(next, access: OperatingSystem.IsWindows() ? FileAccess.ReadWrite : FileAccess.Read))
            DurableFile.Flush(file);
        File.Move(next, target, overwrite: true);
        FlushName(target);
    });

    /// <summary>Copies a secret atomically. Accepts an existing identical copy.</summary>
    private static void CopySecret(string path, string copy)
    {
        var content = File.ReadAllBytes(path);
        if (File.Exists(copy))
        {
            if (!content.AsSpan().SequenceEqual(File.ReadAllBytes(copy)))
                throw new IOException($"{copy} exists and contains different keys");
            return;
        }

        var begun = $"{copy}.tmp";
        File.Delete(begun);
        WriteSecret(begun, content);
        CopyMode(path, begun);
        File.Move(begun, copy);
        FlushName(copy);
    }

    private static void CopyMode(string from, string to)
    {
        if (!OperatingSystem.IsWindows() && (File.GetUnixFileMode(from) & AllowedMode(to)) is var mode && mode != File.GetUnixFileMode(to))
            File.SetUnixFileMode(to, mode);
    }

    private static string TargetOf(string path) =>
        File.Exists(path) ? File.ResolveLinkTarget(Path.GetFullPath(path), returnFinalTarget: true)?.FullName ?? path : path;

    /// <summary>Replaces the file by a rename; false for a bind-mounted file or an unwritable directory.</summary>
    private static bool TryReplace(string path, ReadOnlyMemory<byte> content)
    {
        var next = $"{path}.{Environment.ProcessId}.tmp";
        try
        {
            DurableFile.Write(next, content.Span, FileMode.Create);
        }
        catch (UnauthorizedAccessException) when (File.Exists(path))
        {
            return false;
        }

        try
        {
            File.Move(next, path, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            File.Delete(next);
            if (!File.Exists(path))
                throw;
            return false;
        }

        FlushName(path);
        return true;
    }

    private static void WriteInto(string path, ReadOnlyMemory<byte> content)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        file.Write(content.Span);
        if (FileStatus.IsPipeOrDevice(path))
            return;
        file.SetLength(content.Length);
        file.Flush();
        DurableFile.Flush(file.SafeFileHandle);
    }

    // Fsyncs the directory, because a key or an epoch that others know about must survive a power failure.
    private static void FlushName(string path) => DurableFile.FlushDirectory(FolderOf(path));

    private static string FolderOf(string path) => Path.GetDirectoryName(Path.GetFullPath(path))!;

    private static void WriteSecret(string path, ReadOnlyMemory<byte> content) =>
        DurableFile.Write(path, content.Span, FileMode.CreateNew, isPrivate: true);

    /// <summary>Allows group read on root-owned files, as PostgreSQL does: Kubernetes and systemd mount secrets that way.</summary>
    private static UnixFileMode AllowedMode(string path) =>
        PrivateFiles.OwnerOnly | (!Environment.IsPrivilegedProcess && FileStatus.IsOfRoot(path) ? UnixFileMode.GroupRead : default);

    private static void RefuseOthers(string path, UnixFileMode mode)
    {
        if ((mode & ~AllowedMode(path)) != UnixFileMode.None)
        {
            var given = Convert.ToString((int)mode, toBase: 8).PadLeft(4, '0');
            throw ConfigurationProblemException.Of(
                path,
                "the file mode",
                given,
                "0600 or 0400, because the file holds a secret (chmod 600), or 0440 if root owns it and the program runs as another user");
        }
    }

    private static void Try(string path, string verb, Action action) => Try(path, verb, () =>
    {
        action();
        return true;
    });

    private static T Try<T>(string path, string verb, Func<T> action)
    {
        try
        {
            return action();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException
            or FormatException)
        {
            throw new ConfigurationProblemException($"{path}: cannot {verb} the file: {FileErrors.CauseOf(path, e)}", e);
        }
    }
}
