using System.Reflection;
using System.Runtime.Loader;

namespace HotStuff.Mutations.Tests;

/// <summary>A second copy of the project's assemblies, some of them mutated, loaded separately from those that run the tests.</summary>
internal sealed class HuntingGround
{
    private readonly IReadOnlyDictionary<int, string> _misfits;
    private readonly Func<int, string, int, string?> _run;
    private readonly Func<int, string, int, string?> _replay;

    /// <param name="changed">The mutated assemblies.</param>
    /// <param name="built">The paths of the other assemblies, by name.</param>
    /// <param name="misfits">The mutants that do not match the sources, with the reasons.</param>
    public HuntingGround(
        IEnumerable<byte[]> changed, IReadOnlyDictionary<string, string> built, IReadOnlyDictionary<int, string> misfits)
    {
        _misfits = misfits;
        var copies = new Copies(built);
        foreach (var assembly in changed)
            copies.LoadFromStream(new MemoryStream(assembly));
        var hunter = copies.LoadFromAssemblyPath(typeof(Hunter).Assembly.Location).GetType(typeof(Hunter).FullName!)!;
        _run = Find(nameof(Hunter.Run));
        _replay = Find(nameof(Hunter.Replay));

        Func<int, string, int, string?> Find(string method) =>
            hunter.GetMethod(method, BindingFlags.Public | BindingFlags.Static)!.CreateDelegate<Func<int, string, int, string?>>();
    }

    /// <summary>See <see cref="Hunter.Run"/>.</summary>
    public string? Run(int mutant, string hunt, int firstSeed) => _run(Fitting(mutant), hunt, firstSeed);

    /// <summary>See <see cref="Hunter.Replay"/>.</summary>
    public string? Replay(int mutant, string hunt, int firstSeed) => _replay(Fitting(mutant), hunt, firstSeed);

    private int Fitting(int mutant) => _misfits.TryGetValue(mutant, out var why) ? throw new InvalidOperationException(why) : mutant;

    private sealed class Copies(IReadOnlyDictionary<string, string> built) : AssemblyLoadContext(nameof(HuntingGround))
    {
        // The mutated assemblies are already loaded, so they are resolved by name before this method is called. Akka is copied too,
        // because it loads the node's plugins by name.
        protected override Assembly? Load(AssemblyName assemblyName) =>
            assemblyName.Name is { } name && name.Split('.')[0] is "HotStuff" or "Akka" && built.TryGetValue(name, out var path)
                ? LoadFromAssemblyPath(path)
                : null;
    }
}
