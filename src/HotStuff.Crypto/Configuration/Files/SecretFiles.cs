using System.Text;
using System.Text.Json;

namespace HotStuff.Configuration;

/// <summary>Recognizes files with keys or tokens by their content, so that a mistyped output path cannot destroy one.</summary>
internal static class SecretFiles
{
    private const int HeadLength = 64 * 1024;
    private const int MinTokenLength = 16;

    /// <exception cref="IOException">The file holds a secret.</exception>
    public static void RefuseToOverwrite(string path)
    {
        if (File.Exists(path) && !ConfigurationFile.IsPipe(path) && HoldsSecret(path))
            throw new IOException("it holds a private key or a token, and these are never overwritten");
    }

    public static bool IsSecretField(string name) => name.EndsWith("secret", StringComparison.OrdinalIgnoreCase);

    private static bool HoldsSecret(string path)
    {
        var head = new char[HeadLength];
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var reader = new StreamReader(file);
            var text = new string(head, 0, reader.ReadBlock(head)).Trim();
            return HasSecretField(Encoding.UTF8.GetBytes(text)) || IsPrivatePem(text) || (IsToken(text) && IsPrivate(path));
        }
        catch (UnauthorizedAccessException)
        {
            // A rename could replace another user's key without permission to read it.
            return IsPrivate(path);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FileNotFoundException)
        {
            return false;
        }
    }

    // Only top-level keys count: a report may quote any value of the store.
    private static bool HasSecretField(ReadOnlySpan<byte> content)
    {
        if (!content.StartsWith("{"u8))
            return false;
        var reader = new Utf8JsonReader(content, isFinalBlock: false, state: default);
        while (reader.Read())
        {
            if (reader is { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 }
                && IsSecretField(reader.GetString()!))
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsPrivatePem(string text) => text.Split('\n').Any(line =>
        line.StartsWith("-----BEGIN ", StringComparison.Ordinal) && line.Contains("PRIVATE KEY-----", StringComparison.Ordinal));

    private static bool IsToken(string text) => text.Length is >= MinTokenLength and <= TokenFile.MaxLength
        && text.All(character => char.IsAsciiLetterOrDigit(character) || character is '+' or '/' or '=' or '-' or '_');

    private static bool IsPrivate(string path) =>
        OperatingSystem.IsWindows() || !File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead);
}
