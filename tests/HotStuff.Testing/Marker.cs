using System.Text;

namespace HotStuff.Testing;

/// <summary>Searches files for a text: in UTF-8, UTF-16, hexadecimal digits, and Base64 at each alignment.</summary>
public static class Marker
{
    private const int SharingViolation = unchecked((int)0x80070020);

    public static string New() => $"marker{Guid.NewGuid():N}";

    public static string[] FilesWith(string marker, string folder)
    {
        var bytes = Encoding.UTF8.GetBytes(marker);
        string[] texts =
        [
            marker, Convert.ToHexString(bytes), Convert.ToHexStringLower(bytes),
            .. Enumerable.Range(0, 3).Select(skip => Convert.ToBase64String(bytes, skip, (bytes.Length - skip) / 3 * 3)),
        ];
        byte[][] forms = [Encoding.Unicode.GetBytes(marker), .. texts.Select(Encoding.UTF8.GetBytes)];
        return
        [
            .. Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
                .Where(file => Read(file) is var content && forms.Any(form => content.AsSpan().IndexOf(form) >= 0))
                .Select(file => Path.GetRelativePath(folder, file).Replace('\\', '/'))
                .Order(StringComparer.Ordinal),
        ];
    }

    private static byte[] Read(string file)
    {
        try
        {
            // Sockets have no length, and cannot be opened.
            return new FileInfo(file).Length == 0 ? [] : OpenFile.ReadBytes(file);
        }
        catch (Exception problem) when (problem is FileNotFoundException or DirectoryNotFoundException)
        {
            // A running program has deleted it.
            return [];
        }
        catch (IOException problem) when (problem.HResult == SharingViolation)
        {
            // Windows lets nobody read a snapshot while a replica writes it.
            return [];
        }
    }
}
