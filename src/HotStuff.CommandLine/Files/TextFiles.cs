using System.Text;

namespace HotStuff.CommandLine;

/// <summary>Creates text files, never overwriting.</summary>
internal static class TextFiles
{
    public static void Create(string path, string text)
    {
        using var file = new FileStream(path, FileMode.CreateNew, FileAccess.Write);
        file.Write(Encoding.UTF8.GetBytes(text));
    }

    /// <summary>Writes a file that only its owner can read.</summary>
    public static void CreateSecret(string path, string text) => ConfigurationFile.CreateSecret(path, Encoding.UTF8.GetBytes(text));
}
