using System.Text;

namespace HotStuff.PrivateValues;

/// <summary>A small text file in a directory that may be copied at any time, so it is never locked.</summary>
internal static class NoteFile
{
    private const int MaxBytes = 256 * 1024;

    /// <summary>Empty if the file is missing or too large.</summary>
    public static string Read(string path) => new FileInfo(path) is { Exists: true, Length: < MaxBytes } ? File.ReadAllText(path) : "";

    public static void Write(string path, string text)
    {
        if (Read(path) == text)
            return;
        // It may be a link.
        File.Delete($"{path}.new");
        using (var draft = PrivateFiles.Open($"{path}.new", FileMode.CreateNew, FileShare.Read, bufferSize: 0))
        {
            draft.Write(Encoding.UTF8.GetBytes(text));
            DurableFile.Flush(draft.SafeFileHandle);
        }

        File.Move($"{path}.new", path, overwrite: true);
    }
}
