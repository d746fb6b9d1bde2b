using System.Text;

namespace HotStuff.Crypto;

/// <summary>A file with certificates or a key in PEM.</summary>
internal static class PemFile
{
    /// <summary>Reads the file's text.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unreadable, too long or, on Unix, secret but not private.</exception>
    public static string Read(string path, int maxBytes, bool isSecret) =>
        Encoding.Latin1.GetString(ConfigurationFile.Read(path, maxBytes, isSecret).Span);
}
