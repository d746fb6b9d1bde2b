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
    public static string Of(IStateMachine machine)
    {
        var libraries = new DirectoryInfo(AppContext.BaseDirectory).EnumerateFiles("*.dll", new EnumerationOptions())
            .Select(file => $"{file.Name} {file.Length} {file.LastWriteTimeUtc.Ticks}").Order(StringComparer.Ordinal);
        var type = machine.GetType();
        string[] parts = [$"{type.FullName} {type.Module.ModuleVersionId} {Environment.Version}", .. libraries];
        return Convert.ToHexStringLower(Digest.Of(Encoding.UTF8.GetBytes(string.Join('\n', parts))).ToArray());
    }
}
