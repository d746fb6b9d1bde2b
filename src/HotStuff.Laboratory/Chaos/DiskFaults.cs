using System.Globalization;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>Damages a stopped replica's files.</summary>
internal static class DiskFaults
{
    // Roughly the bytes that a device may lose after acknowledging them.
    private const int Tail = 4096;
    private const int MostFlips = 8;

    /// <summary>Damages a data directory and describes the damage; null if there is no suitable file.</summary>
    public static string? Do(string directory, DiskDamage damage, Dice dice) => damage switch
    {
        DiskDamage.FlipLogTail => Newest(directory, "*.log") is { } log ? Flip(log, dice, Tail) : null,
        DiskDamage.CutLogTail => Newest(directory, "*.log") is { } log ? Cut(log, dice) : null,
        DiskDamage.FlipSnapshot => Newest(Path.Combine(directory, "snapshots"), "*") is { } file ? Flip(file, dice, int.MaxValue) : null,
        _ => Empty(directory),
    };

    public static string Empty(string directory)
    {
        Directory.Delete(directory, recursive: true);
        return "emptied";
    }

    /// <summary>The highest-numbered non-empty file.</summary>
    private static FileInfo? Newest(string directory, string pattern) => !Directory.Exists(directory)
        ? null
        : new DirectoryInfo(directory).GetFiles(pattern, SearchOption.AllDirectories)
            .Where(file => file.Length > 0)
            .OrderBy(file => file.Name.Length).ThenBy(file => file.Name, StringComparer.Ordinal)
            .LastOrDefault();

    private static string Flip(FileInfo file, Dice dice, int tail)
    {
        using var stream = file.Open(FileMode.Open, FileAccess.ReadWrite);
        var range = (int)Math.Min(Math.Min(stream.Length, tail), int.MaxValue - 1);
        var flips = dice.Between(1, MostFlips);
        for (var i = 0; i < flips; i++)
        {
            stream.Position = stream.Length - 1 - dice.Below(range);
            var old = stream.ReadByte();
            stream.Position--;
            stream.WriteByte((byte)(old ^ dice.Between(1, byte.MaxValue)));
        }

        return string.Create(CultureInfo.InvariantCulture, $"{flips} of {stream.Length} bytes of {file.Name} flipped");
    }

    private static string Cut(FileInfo file, Dice dice)
    {
        using var stream = file.Open(FileMode.Open, FileAccess.ReadWrite);
        var less = 1 + dice.Below((int)Math.Min(stream.Length, Tail));
        stream.SetLength(stream.Length - less);
        return string.Create(CultureInfo.InvariantCulture, $"{less} bytes cut off {file.Name}");
    }
}
