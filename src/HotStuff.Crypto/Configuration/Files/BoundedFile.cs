using System.Text;

namespace HotStuff.Configuration;

/// <summary>Reads a file that a user has named, and that may turn out to be a backup or an endless device.</summary>
internal static class BoundedFile
{
    /// <summary>The limit for files that people write.</summary>
    public const int MaxBytes = 4 * 1024 * 1024;

    private const string NotText = "the file is not text in UTF-8; save it as UTF-8";

    /// <exception cref="IOException">The file cannot be read, or is too long.</exception>
    public static byte[] Read(string path)
    {
        using var file = File.OpenRead(path);
        return TryRead(file, MaxBytes) ?? throw new IOException(TooLong(MaxBytes));
    }

    /// <summary>Decodes UTF-8, or the encoding that a byte order mark names.</summary>
    /// <exception cref="FormatException">The content is not such text.</exception>
    public static string TextOf(byte[] content)
    {
        using var reader = new StreamReader(new MemoryStream(content), new UTF8Encoding(true, throwOnInvalidBytes: true));
        try
        {
            // UTF-16 without a mark can be valid UTF-8.
            var text = reader.ReadToEnd();
            return text.Contains('\0', StringComparison.Ordinal) ? throw new FormatException(NotText) : text;
        }
        catch (DecoderFallbackException problem)
        {
            throw new FormatException(NotText, problem);
        }
    }

    /// <summary>Null if there are more bytes, whatever length the file reports.</summary>
    public static byte[]? TryRead(Stream file, int maxBytes)
    {
        using var content = new MemoryStream();
        var chunk = new byte[16 * 1024];
        while (content.Length <= maxBytes && file.Read(chunk) is > 0 and var read)
            content.Write(chunk, 0, read);
        return content.Length <= maxBytes ? content.ToArray() : null;
    }

    public static string TooLong(int maxBytes) => $"the file is longer than the limit of {maxBytes} bytes";
}
