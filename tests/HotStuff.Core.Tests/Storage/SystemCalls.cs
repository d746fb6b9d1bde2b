using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;

namespace HotStuff.Storage.Tests;

/// <summary>The file operations of a process, recorded by strace.</summary>
internal static class SystemCalls
{
    private const string Traced = "trace=openat,write,pwrite64,pwritev,ftruncate,fsync,fdatasync,rename,unlink,mkdir";
    private const string Unfinished = "<unfinished ...>";
    private const string Resumed = "resumed>";

    /// <summary>Runs a program to completion, and records the paths of descriptors and all written bytes in hexadecimal.</summary>
    public static void Record(string file, IEnumerable<string> program) => Assert.Equal(
        0, SystemProgram.Run("strace", ["-f", "--seccomp-bpf", "-y", "-xx", "-s", "8000000", "-e", Traced, "-o", file, .. program]));

    /// <summary>The calls that change files below <paramref name="root"/> or print a line, in order.</summary>
    public static List<(string Name, Action<WrittenDisk>? Change, string? Said)> Read(string file, string root)
    {
        var calls = new List<(string, Action<WrittenDisk>?, string?)>();
        var unfinished = new Dictionary<string, string>();
        foreach (var line in File.ReadLines(file))
        {
            var thread = line[..line.IndexOf(' ', StringComparison.Ordinal)];
            var call = line[thread.Length..].TrimStart();
            if (call.EndsWith(Unfinished, StringComparison.Ordinal))
            {
                unfinished[thread] = call[..^Unfinished.Length];
                continue;
            }

            if (call.StartsWith("<... ", StringComparison.Ordinal) && unfinished.Remove(thread, out var begun))
                call = begun + call[(call.IndexOf(Resumed, StringComparison.Ordinal) + Resumed.Length)..];
            // Signals, ends of threads and calls that failed do nothing.
            if (!char.IsLetter(call[0]) || call.LastIndexOf(" = ", StringComparison.Ordinal) is not (> 0 and var end)
                || call[end + 3] is '-' or '?')
                continue;
            var name = call[..call.IndexOf('(', StringComparison.Ordinal)];
            var arguments = call[(name.Length + 1)..end].TrimEnd(' ', ')').Split(", ");
            var path = name is "rename" or "unlink" or "mkdir" ? Text(arguments[0]) : PathOf(name == "openat" ? call[end..] : arguments[0]);
            if (path == root || path.StartsWith(root + "/", StringComparison.Ordinal))
                calls.Add((name, ChangeOf(name, path, arguments), null));
            else if (name == "write" && path.StartsWith("pipe:", StringComparison.Ordinal))
                calls.Add((name, null, Text(arguments[1])));
        }

        return calls;
    }

    private static Action<WrittenDisk> ChangeOf(string name, string path, string[] arguments)
    {
        switch (name)
        {
            case "openat":
                var creates = arguments[2].Contains("O_CREAT", StringComparison.Ordinal);
                var empties = arguments[2].Contains("O_TRUNC", StringComparison.Ordinal);
                return disk => disk.Open(path, creates, empties);
            case "write":
                var appended = Bytes(arguments[1]);
                return disk => disk.Append(path, appended);
            case "pwrite64":
                var (written, offset) = (Bytes(arguments[1]), Number(arguments[3]));
                return disk => disk.Write(path, offset, written);
            case "pwritev":
                // [{iov_base="\x2f", iov_len=1}, ...], count, offset
                var pieces = arguments.Where(argument => argument.Contains('"', StringComparison.Ordinal));
                byte[] gathered = [.. pieces.SelectMany(piece => Bytes(piece.Split('=')[1]))];
                return disk => disk.Write(path, Number(arguments[^1]), gathered);
            case "ftruncate":
                var length = Number(arguments[1]);
                return disk => disk.Truncate(path, length);
            case "fsync" or "fdatasync":
                return disk => disk.Flush(path);
            case "rename":
                var to = Text(arguments[1]);
                return disk => disk.Rename(path, to);
            case "unlink":
                return disk => disk.Remove(path);
            case "mkdir":
                return disk => disk.MakeDirectory(path);
            default:
                throw new UnreachableException(name);
        }
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>The path of a descriptor: 7&lt;\x2f\x64&gt;.</summary>
    private static string PathOf(string descriptor)
    {
        var path = descriptor.IndexOf('<', StringComparison.Ordinal);
        return path < 0 ? "" : Text(descriptor[(path + 1)..descriptor.LastIndexOf('>')]);
    }

    private static string Text(string quoted) =>
        quoted.Contains('\\', StringComparison.Ordinal) ? Encoding.UTF8.GetString(Bytes(quoted)) : quoted;

    /// <summary>The bytes of "\x2f\x64".</summary>
    private static byte[] Bytes(string quoted) => Convert.FromHexString(quoted.Trim('"').Replace("\\x", "", StringComparison.Ordinal));
}

/// <summary>A test that is skipped where strace is missing or may not trace.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class StraceFactAttribute : FactAttribute
{
    public StraceFactAttribute()
    {
        // Other architectures have renameat, unlinkat and mkdirat only.
        if (RuntimeInformation.OSArchitecture != Architecture.X64 || SystemProgram.Run("strace", "-e", "trace=none", "true") != 0)
            Skip = "needs strace on x64";
    }
}
