using System.Reflection;

namespace HotStuff.Testing;

/// <summary>The checkout of the repository in which the tests run.</summary>
public static class Checkout
{
    private static readonly string OutputFolder = typeof(Checkout).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(metadata => metadata.Key == "OutputFolder").Value!;

    /// <summary>The folder of the solution.</summary>
    public static string Root { get; } = FindRoot();

    /// <summary>The text of a file, by its path from the root.</summary>
    public static string Read(string path) => File.ReadAllText(Path.Combine(Root, path));

    /// <summary>The build output folder of a project, by the project's path from the root.</summary>
    public static string OutputOf(string project) => Path.Combine(Root, project, OutputFolder);

    private static string FindRoot()
    {
        var folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "HotStuff.Akka.sln")))
            folder = Path.GetDirectoryName(folder) ?? throw new InvalidOperationException("the tests run outside of the checkout");
        return folder;
    }
}
