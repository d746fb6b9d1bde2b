using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// Compiles a project's sources with many mutants in them, in memory: a member that some of them change has a body for each, and
/// <see cref="ActiveMutant"/> chooses. So mutants share one warm program, and need neither a build nor hooks in the sources.
/// </summary>
internal static class MutantCompiler
{
    private static readonly Dictionary<string, string> Built = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
        .Split(Path.PathSeparator)
        .DistinctBy(Path.GetFileName)
        .ToDictionary(path => Path.GetFileNameWithoutExtension(path), StringComparer.Ordinal);

    private static readonly Lazy<Dictionary<string, MetadataReference>> References = new(() => Built.ToDictionary(
        assembly => assembly.Key, assembly => (MetadataReference)MetadataReference.CreateFromFile(assembly.Value), StringComparer.Ordinal));

    /// <summary>Compiles the projects that these mutants change, ready for hunts.</summary>
    /// <param name="mutants">The changes of each mutant. Mutants are numbered from 1.</param>
    /// <exception cref="InvalidOperationException">The sources do not compile.</exception>
    public static HuntingGround Compile(IReadOnlyList<IReadOnlyList<Change>> mutants)
    {
        var (files, misfits) = Fit(mutants);
        var projects = mutants.SelectMany(changes => changes).Select(change => change.Project).Distinct(StringComparer.Ordinal);
        return new HuntingGround([.. projects.Select(project => Emit(project, files))], Built, misfits);
    }

    private static byte[] Emit(string project, Dictionary<string, SwitchedFile> files)
    {
        using var assembly = new MemoryStream();
        var original = Assembly.Load(project);
        var resources = original.GetManifestResourceNames()
            .Select(name => new ResourceDescription(name, () => original.GetManifestResourceStream(name)!, isPublic: true));
        var emitted = Parse(project, files).Emit(assembly, manifestResources: resources);
        if (!emitted.Success)
        {
            var errors = emitted.Diagnostics.Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error).Take(5)
                .Select(error => $"{error.GetMessage(CultureInfo.InvariantCulture)}: {LineOf(error.Location)}");
            throw new InvalidOperationException($"{project} does not compile with its mutants:\n{string.Join('\n', errors)}");
        }

        return assembly.ToArray();
    }

    /// <summary>The files with the matching mutants applied, and the reasons why other mutants do not match, by mutant number.</summary>
    public static (Dictionary<string, SwitchedFile> Files, Dictionary<int, string> Misfits) Fit(IReadOnlyList<IReadOnlyList<Change>> mutants)
    {
        var files = new Dictionary<string, SwitchedFile>(StringComparer.Ordinal);
        var misfits = new Dictionary<int, string>();
        for (var i = 0; i < mutants.Count; i++)
        {
            foreach (var changes in mutants[i].GroupBy(change => change.File))
            {
                if (!File.Exists(Path.Combine(Checkout.Root, changes.Key)))
                {
                    misfits[i + 1] = $"there is no {changes.Key}";
                    continue;
                }

                if (!files.TryGetValue(changes.Key, out var file))
                    files.Add(changes.Key, file = new SwitchedFile(changes.Key));
                if (file.TryAdd(i + 1, changes) is { } misfit)
                    misfits[i + 1] = misfit;
            }
        }

        return (files, misfits);
    }

    // Quote the line, because line numbers would refer to the text with all mutants.
    private static string? LineOf(Location location) =>
        location.SourceTree?.GetText().Lines.GetLineFromPosition(location.SourceSpan.Start).ToString().Trim();

    /// <summary>The global usings, and what the source generators of the regular build have written.</summary>
    private static IEnumerable<string> GeneratedIn(string folder)
    {
        var output = new DirectoryInfo(AppContext.BaseDirectory);
        var intermediate = Path.Combine(folder, "obj", output.Parent!.Name, output.Name);
        return Directory.GetDirectories(intermediate)
            // Publishing for a platform leaves a second build in a subfolder.
            .Where(directory => !Directory.EnumerateFiles(directory, "*.AssemblyInfo.cs").Any())
            .SelectMany(directory => Directory.GetFiles(directory, "*.cs", SearchOption.AllDirectories))
            // It intercepts calls by the hashes of their files, and only adds comments to the OpenAPI document.
            .Where(file => !Path.GetFileName(file).StartsWith("OpenApi", StringComparison.Ordinal))
            .Concat(Directory.GetFiles(intermediate, "*.GlobalUsings.g.cs"))
            .Select(File.ReadAllText);
    }

    private static CSharpCompilation Parse(string project, Dictionary<string, SwitchedFile> switched)
    {
        var folder = Checkout.Projects[project];
        var files = Directory.GetFiles(folder, "*.cs", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(Checkout.Root, file).Replace('\\', '/'))
            .Where(file => !file.Split('/').Any(part => part is "obj" or "bin"))
            .Select(file => switched.TryGetValue(file, out var several) ? several.ToString() : Checkout.Read(file))
            .Concat(GeneratedIn(folder));
        var friends = Assembly.Load(project).GetCustomAttributes<InternalsVisibleToAttribute>()
            .Select(friend => $"[assembly: System.Runtime.CompilerServices.InternalsVisibleTo(\"{friend.AssemblyName}\")]");
        var version = $"[assembly: System.Reflection.AssemblyVersion(\"{AssemblyName.GetAssemblyName(Built[project]).Version}\")]";
        var release = Assembly.Load(project).GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;
        version += $"[assembly: System.Reflection.AssemblyInformationalVersion(\"{release}\")]";
        return CSharpCompilation.Create(
            project,
            files.Append($"{version}\n{string.Join('\n', friends)}")
                .Select((text, i) => CSharpSyntaxTree.ParseText(text, SwitchedFile.Options, path: $"{i}.cs")),
            References.Value.Where(reference => reference.Key != project).Select(reference => reference.Value),
            // The regular build has already checked nullability.
            new CSharpCompilationOptions(
                OutputKind.DynamicallyLinkedLibrary,
                allowUnsafe: true,
                optimizationLevel: OptimizationLevel.Release,
                nullableContextOptions: NullableContextOptions.Annotations));
    }
}
