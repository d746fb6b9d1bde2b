using System.Globalization;
using System.IO.Compression;
using System.Xml.Linq;

namespace HotStuff.Packages.Tests;

/// <summary>The tests that share one set of packages.</summary>
[CollectionDefinition(nameof(PackageFolder))]
public sealed class PackageUsers : ICollectionFixture<PackageFolder>;

/// <summary>A folder with this build's packages, and next to it the folder of a user who has installed the program from them.</summary>
public sealed class PackageFolder : IAsyncLifetime
{
    // .ci/run packs once, for these tests and the lifetime test.
    private static readonly string? AlreadyPacked = Environment.GetEnvironmentVariable("TEST_PACKAGES");

    private readonly TemporaryDirectory _directory = new();

    /// <summary>The packages' version.</summary>
    public string Version =>
        Path.GetFileNameWithoutExtension(Directory.GetFiles(Folder, "HotStuff.Templates.*.nupkg").Single())["HotStuff.Templates.".Length..];

    /// <summary>The folder that contains the user's projects.</summary>
    public string UserFolder => _directory.File("user");

    /// <summary>The folder into which the program is installed.</summary>
    public string ToolFolder => Path.Combine(UserFolder, "tools");

    /// <summary>The installed program.</summary>
    public string Program => Path.Combine(ToolFolder, OperatingSystem.IsWindows() ? "hotstuff.exe" : "hotstuff");

    /// <summary>The packages' names.</summary>
    public IEnumerable<string> Packages =>
        Directory.GetFiles(Folder, "*.nupkg").Select(Path.GetFileName).Select(file => file![..^$".{Version}.nupkg".Length]);

    private string Folder => AlreadyPacked ?? _directory.File("packages");

    /// <inheritdoc/>
    public async Task InitializeAsync()
    {
        Directory.CreateDirectory(UserFolder);
        await File.WriteAllTextAsync(Path.Combine(UserFolder, "nuget.config"), $"""
            <configuration>
              <packageSources><add key="hotstuff" value="{Folder}" /></packageSources>
              <fallbackPackageFolders><add key="machine" value="{BuildFacts.PackageCache}" /></fallbackPackageFolders>
            </configuration>
            """);

        if (AlreadyPacked is null)
        {
            // A stable version that no other run has, so that no package is taken from a cache.
            var version = string.Create(CultureInfo.InvariantCulture, $"0.0.{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}");
            var repository = new Shell(Checkout.Root, new Dictionary<string, string>());
            // A plain build has not restored the precompiler.
            await repository.RunAsync("dotnet", "restore", "src/HotStuff.Host", "-p:Precompile=true");
            await repository.RunAsync("dotnet", "pack", "--no-build", $"-p:Version={version}", "-c", BuildFacts.Configuration, "-o", Folder);
        }

        await Shell().RunAsync("dotnet", "tool", "install", "hotstuff", "--tool-path", ToolFolder, "--source", Folder);
    }

    /// <inheritdoc/>
    public Task DisposeAsync()
    {
        _directory.Dispose();
        return Task.CompletedTask;
    }

    /// <summary>The file of a package.</summary>
    public string PathOf(string package) => Path.Combine(Folder, $"{package}.{Version}.nupkg");

    /// <summary>The text of a file in a package.</summary>
    public string Read(string package, string file)
    {
        using var archive = ZipFile.OpenRead(PathOf(package));
        using var reader = new StreamReader(archive.GetEntry(file)!.Open());
        return reader.ReadToEnd();
    }

    /// <summary>The paths of the files in a package.</summary>
    public string[] FilesOf(string package)
    {
        using var archive = ZipFile.OpenRead(PathOf(package));
        return [.. archive.Entries.Select(entry => entry.FullName)];
    }

    /// <summary>The version range of each package that a package requires.</summary>
    public IReadOnlyDictionary<string, string> DependenciesOf(string package) => XDocument.Parse(Read(package, $"{package}.nuspec"))
        .Descendants().Where(element => element.Name.LocalName == "dependency")
        .ToDictionary(element => element.Attribute("id")!.Value, element => element.Attribute("version")!.Value, StringComparer.Ordinal);

    /// <summary>Asserts that a package has its metadata, and returns its description.</summary>
    public string DescriptionOf(string package)
    {
        var manifest = XDocument.Parse(Read(package, $"{package}.nuspec")).Root!.Elements().Single();
        Assert.Equal(package, Value("id"));
        Assert.NotEqual("Package Description", Value("description"));
        Assert.Equal("MIT", Value("license"));
        Assert.NotEmpty(Read(package, Value("readme")));
        Assert.DoesNotContain("file:", manifest.ToString(), StringComparison.Ordinal);
        return Value("description");

        string Value(string name) => manifest.Element(manifest.Name.Namespace + name)!.Value;
    }

    /// <summary>The user's shell, which unpacks packages of this build into the user's folder.</summary>
    internal Shell Shell(params (string Name, string Value)[] environment) =>
        new(UserFolder, environment.Append(("NUGET_PACKAGES", Path.Combine(UserFolder, "unpacked"))).ToDictionary(StringComparer.Ordinal));
}
