using System.Text;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>Tells the builds of a program apart. The rules may be in any of its libraries, and depend on the runtime.</summary>
/// <remarks>
/// A mistake is harmless. Taking the same build for a new one costs a replay. Missing a new one postpones the check to the next replay, and
/// until then the saved state keeps the old results.
/// </remarks>
internal static class ProgramBuild
{
    // A library's headers have a hash of its content, or the time of its compilation. The file's own time changes with each copy.
    private const int HeaderBytes = 1024;

    public static string Of(IStateMachine machine) => Of(machine, AppContext.BaseDirectory);

    public static string Of(IStateMachine machine, string directory)
    {
        var libraries = new DirectoryInfo(directory).EnumerateFiles("*.dll", new EnumerationOptions())
            .Select(file => $"{file.Name} {file.Length} {HeaderOf(file)}").Order(StringComparer.Ordinal);
        var type = machine.GetType();
        string[] parts = [$"{type.FullName} {type.Module.ModuleVersionId} {Environment.Version}", .. libraries];
        return Convert.ToHexStringLower(Digest.Of(Encoding.UTF8.GetBytes(string.Join('\n', parts))).ToArray());
    }

    private static uint HeaderOf(FileInfo library)
    {
        try
        {
            using var file = File.OpenHandle(library.FullName, share: FileShare.ReadWrite | FileShare.Delete);
            Span<byte> header = stackalloc byte[HeaderBytes];
            return Checksum.Append(0, header[..RandomAccess.Read(file, header, fileOffset: 0)]);
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            // The program cannot load it either.
            return 0;
        }
    }
}
