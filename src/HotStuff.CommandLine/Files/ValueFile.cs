namespace HotStuff.CommandLine;

/// <summary>Reads the bytes of a value from a file or a pipe.</summary>
internal static class ValueFile
{
    /// <summary>Reads the file that an option names; <c>-</c> is standard input. It may block.</summary>
    public static byte[] Read(string option, string path, int maxBytes)
    {
        try
        {
            var pipe = Pipe.Open(path, FileAccess.Read);
            using var input = pipe ?? new Pipe(File.OpenRead(path));
            if (input.IsTerminal)
                throw Problem("is a terminal");
            using var bytes = new MemoryStream();
            var buffer = new byte[64 * 1024];
            while (bytes.Length <= maxBytes && input.Read(buffer) is > 0 and var count)
                bytes.Write(buffer, 0, count);
            // A command that has failed leaves its pipe empty, and must not erase a value.
            if (bytes.Length == 0 && pipe is not null && path != "/dev/null")
                throw Problem("is empty; for an empty value, pass '' as an argument");
            return bytes.Length <= maxBytes ? bytes.ToArray() : throw Problem($"has more than {maxBytes} bytes, too many for any chain");
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            throw Problem($"cannot be read: {FileErrors.CauseOf(path, problem)}");
        }

        ProblemException Problem(string cause) => ProblemException.Usage($"{option} is '{path}', which {cause}");
    }
}
