using System.Reflection.PortableExecutable;
using HotStuff.Consensus;

namespace HotStuff.Laboratory;

/// <summary>Tells whoever measures this program whether it runs as published programs do.</summary>
internal static class Precompilation
{
    public static void NoteIfMissing()
    {
        // The assemblies of a single-file program have no location, but publishing has precompiled them.
        if (typeof(Replica).Assembly.Location is not { Length: > 0 } path)
            return;
        using var assembly = new PEReader(File.OpenRead(path));
        if (assembly.PEHeaders.CorHeader is { ManagedNativeHeaderDirectory.Size: 0 })
            Terminal.Line("this build is not precompiled, so it warms up slowly; to measure, build with -c Release -p:Precompile=true");
    }
}
