using System.Runtime.InteropServices;
using System.Text;

namespace HotStuff.CommandLine;

/// <summary>Reads a text file while another process writes it.</summary>
internal static class GrowingFile
{
    private const int PauseMilliseconds = 50;

    /// <summary>Blocks until the next whole line is there. The lines end with the writer, or with its exception.</summary>
    public static IEnumerable<string> LinesOf(string path, Task writer)
    {
        while (!writer.IsCompleted && !File.Exists(path))
            Task.WaitAny([writer], PauseMilliseconds);
        if (!File.Exists(path))
            writer.GetAwaiter().GetResult();
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        List<byte> line = [];
        for (var hasEnded = false; !hasEnded; Task.WaitAny([writer], PauseMilliseconds))
        {
            hasEnded = writer.IsCompleted;
            while (file.ReadByte() is >= 0 and var next)
            {
                if (next != '\n')
                {
                    line.Add((byte)next);
                    continue;
                }

                yield return Encoding.UTF8.GetString(CollectionsMarshal.AsSpan(line)).TrimEnd('\r');
                line.Clear();
            }
        }

        writer.GetAwaiter().GetResult();
    }
}
