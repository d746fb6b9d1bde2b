using System.Security.Cryptography;
using System.Text;

namespace HotStuff.Crypto;

/// <summary>An owner-only file with an access token: one word of printable ASCII.</summary>
internal static class TokenFile
{
    /// <summary>Maximum token length, in characters.</summary>
    public const int MaxLength = 1024;

    /// <summary>The length of a generated token: 192 bits in hex digits.</summary>
    internal const int GeneratedLength = 48;

    // Allows for UTF-16 and surrounding white space.
    private const int MaxFileBytes = 3 * MaxLength;

    /// <summary>Reads and trims a token of at least <paramref name="minLength"/> (1 or more) characters.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unreadable, malformed or, on Unix, not private.</exception>
    public static string Load(string path, int minLength = 1)
    {
        var token = ConfigurationFile.ReadText(path, MaxFileBytes, secret: true).Trim();
        var fits = token.Length >= minLength && token.Length <= MaxLength;
        if (!fits || token.Any(character => character is < '!' or > '~'))
            throw ConfigurationProblemException.Of(
                path,
                "the token",
                fits ? "not one word" : token.Length == 0 ? "empty" : $"{token.Length} characters long",
                $"{minLength} to {MaxLength} printable ASCII characters without white space");
        return token;
    }

    internal static string NewToken() => RandomNumberGenerator.GetHexString(GeneratedLength, lowercase: true);

    /// <summary>Writes a new token atomically, and returns it.</summary>
    /// <exception cref="ConfigurationProblemException">The file cannot be written.</exception>
    internal static string Generate(string path)
    {
        var token = NewToken();
        ConfigurationFile.ReplaceSecret(path, Encoding.ASCII.GetBytes(token));
        return token;
    }
}
