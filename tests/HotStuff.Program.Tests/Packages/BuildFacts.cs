using System.Reflection;

namespace HotStuff.Packages.Tests;

/// <summary>Properties of the build that produced these tests.</summary>
internal static class BuildFacts
{
    /// <summary>Debug or Release.</summary>
    public static string Configuration { get; } = Value("Configuration");

    /// <summary>The machine's runtime identifier, such as linux-x64.</summary>
    public static string Platform { get; } = Value("Platform");

    /// <summary>The machine's folder of unpacked packages.</summary>
    public static string PackageCache { get; } = Value("PackageCache");

    private static string Value(string key) =>
        typeof(BuildFacts).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(metadata => metadata.Key == key).Value!;
}
