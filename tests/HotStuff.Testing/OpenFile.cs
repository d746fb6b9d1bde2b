using System.Text;

namespace HotStuff.Testing;

/// <summary>Reads a file that its writer still has open, which the methods of <see cref="File"/> cannot do on Windows.</summary>
public static class OpenFile
{
    public static byte[] ReadBytes(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var content = new MemoryStream();
        file.CopyTo(content);
        return content.ToArray();
    }

    /// <summary>The text, with the line ends of Unix on every platform.</summary>
    public static string ReadText(string path) => ProcessResult.WithUnixLineEnds(Encoding.UTF8.GetString(ReadBytes(path)));
}
