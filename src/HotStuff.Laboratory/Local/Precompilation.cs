using System.Reflection.PortableExecutable;

namespace HotStuff.Laboratory;

/// <summary>Tells whoever measures this program whether it runs as published programs do.</summary>
internal static class Precompilation
{
    public static void NoteIfMissing()
    {
        // A single-file program has no such file, but publishing has precompiled it.
        var path = Path.Combine(Path.GetDirectoryName(Executable.Tool) ?? AppContext.BaseDirectory, "HotStuff.Consensus.dll");
        if (!File.Exists(path))
            return;
        using var assembly = new PEReader(File.OpenRead(path));
        if (assembly.PEHeaders.CorHeader is { ManagedNativeHeaderDirectory.Size: 0 })
            Terminal.Line("this build is not precompiled, so it warms up slowly; to measure, build with -c Release -p:Precompile=true");
    }
}
