namespace HotStuff.Configuration;

/// <summary>Reads a file that a user has named, and that may turn out to be a backup or an endless device.</summary>
internal static class BoundedFile
{
    /// <summary>The limit for files that people write.</summary>
    public const int MaxBytes = 4 * 1024 * 1024;

    /// <exception cref="IOException">The file cannot be read, or is too long.</exception>
    public static byte[] Read(string path)
    {
        using var file = File.OpenRead(path);
        return TryRead(file, MaxBytes) ?? throw new IOException(TooLong(MaxBytes));
    }

    /// <summary>Decodes like <see cref="File.ReadAllText(string)"/>, which replaces invalid bytes.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public static string ReadText(string path)
    {
        using var reader = new StreamReader(new MemoryStream(Read(path)));
        return reader.ReadToEnd();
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
