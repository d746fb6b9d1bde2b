namespace HotStuff.Crypto;

/// <summary>A file with certificates or a key in PEM.</summary>
internal static class PemFile
{
    /// <summary>Reads the file's text. Invalid bytes are replaced: PEM ignores them in comments, and the caller names DER.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unreadable, too long or, on Unix, secret but not private.</exception>
    public static string Read(string path, int maxBytes, bool isSecret)
    {
        using var reader = new StreamReader(new MemoryStream(ConfigurationFile.ReadBytes(path, maxBytes, isSecret)));
        return reader.ReadToEnd();
    }
}
