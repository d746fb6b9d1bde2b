using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace HotStuff.Packages.Tests;

/// <summary>The packages, as users get them.</summary>
[Collection(nameof(PackageFolder))]
[Trait("Run", "long")]
public sealed partial class PackageTests(PackageFolder folder)
{
    [Fact]
    public void Every_library_is_a_package_with_its_own_description()
    {
        var libraries = Checkout.Projects.Keys
            .Except(["HotStuff.Host", "HotStuff.CommandLine", "HotStuff.Laboratory", "HotStuff.Analyzers"])
            .Append("hotstuff")
            .Concat(PlatformPackages().Values)
            .Append("HotStuff.Templates");

        Assert.Equal(libraries.ToHashSet(), folder.Packages.ToHashSet());
        Assert.Distinct(folder.Packages.Select(folder.DescriptionOf));
    }

    [Theory]
    [InlineData("linux-x64", "linux-x64/librocksdb.so", "linux-x64/libsodium.so")]
    [InlineData("linux-arm64", "linux-arm64/librocksdb.so", "linux-arm64/libsodium.so")]
    [InlineData(
        "linux-musl-x64", "linux-x64/librocksdb.so", "linux-x64/librocksdb-musl.so",
        "linux-musl-x64/libsodium.so")]
    [InlineData(
        "linux-musl-arm64", "linux-arm64/librocksdb.so", "linux-arm64/librocksdb-musl.so",
        "linux-musl-arm64/libsodium.so")]
    [InlineData("osx-x64", "osx-x64/librocksdb.dylib", "osx-x64/libsodium.dylib")]
    [InlineData("osx-arm64", "osx-arm64/librocksdb.dylib", "osx-arm64/libsodium.dylib")]
    [InlineData("win-x64", "win-x64/rocksdb.dll", "win-x64/libsodium.dll")]
    [InlineData("any")]
    public void Each_platform_gets_the_program_with_exactly_its_own_native_libraries(string platform, params string[] libraries)
    {
        var files = folder.FilesOf(PlatformPackages()[platform]);

        var native = files.Select(file => file.Split('/')).Where(path => path is [.., "native", _]).Select(path => $"{path[^3]}/{path[^1]}");

        Assert.Contains("tools/net11.0/any/hotstuff.dll", files);
        Assert.Equal(libraries.Order(StringComparer.Ordinal), native.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void The_installed_tool_is_precompiled_in_a_release_build()
    {
        var installed = Directory.GetFiles(Path.GetDirectoryName(folder.Program)!, "HotStuff.Cluster.dll", SearchOption.AllDirectories);

        Assert.True(PrecompiledLibraryTests.IsPrecompiled(Assert.Single(installed)));
    }

    [Fact]
    public void Our_packages_require_exactly_their_own_version_of_each_other()
    {
        var own = folder.Packages.SelectMany(folder.DependenciesOf).Where(dependency => folder.Packages.Contains(dependency.Key));

        Assert.Equal([$"[{folder.Version}]"], own.Select(dependency => dependency.Value).Distinct());
    }

    [Fact]
    public void A_library_does_not_raise_the_versions_of_its_indirect_dependencies() => Assert.Equal(
        ["Akka.Coordination", "Akka.Persistence.Hosting", "Akka.Persistence.Query", "HotStuff.Client"],
        folder.DependenciesOf("HotStuff.Persistence").Keys.Order(StringComparer.Ordinal));

    [Theory]
    [InlineData("console")]
    [InlineData("webapi")]
    [InlineData("worker")]
    public async Task The_libraries_can_be_added_to_a_new_project_of_the_SDK(string template)
    {
        var shell = folder.Shell();
        await shell.RunAsync("dotnet", "new", template, "-o", template, "--no-restore", "--no-update-check");

        foreach (var package in (string[])["HotStuff.Hosting", "HotStuff.Persistence", "HotStuff.PrivateValues"])
            await shell.RunAsync("dotnet", "add", template, "package", package, "--version", folder.Version, "--no-restore");

        // NuGet reports downgrades and version conflicts as NU16xx, and MSBuild reports conflicts of assemblies as MSB3277.
        Assert.DoesNotMatch("NU160[58]|MSB3277", await shell.RunAsync("dotnet", "build", template));
    }

    [Fact]
    public void The_only_build_file_that_packages_import_is_the_one_for_precompiled_libraries() => Assert.Equal(
        ["buildTransitive/HotStuff.Hosting.targets"],
        folder.Packages.SelectMany(folder.FilesOf).Where(file => file.StartsWith("build", StringComparison.Ordinal)));

    [Fact]
    public async Task The_program_of_the_readme_runs_a_replica_with_the_default_runtime_settings()
    {
        var project = Directory.CreateDirectory(Path.Combine(folder.UserFolder, "application")).FullName;
        await File.WriteAllTextAsync(Path.Combine(project, "Application.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <!-- Projects for 0.4.0 may have this property. -->
                <HotStuffRuntimeSettings>true</HotStuffRuntimeSettings>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="HotStuff.Cluster" Version="{folder.Version}" />
              </ItemGroup>
            </Project>
            """);
        var program = Code().Match(folder.Read("HotStuff.Cluster", "README.md")).Groups["code"].Value;
        await File.WriteAllTextAsync(Path.Combine(project, "Program.cs"), program);
        var shell = folder.Shell(("HOTSTUFF__DURABILITY", "os"), ("DOTNET_PROCESSOR_COUNT", "1"));
        await shell.RunAsync(folder.Program, "keygen", "--replicas", "1", "--base-port", $"{FreePorts.BasePort(1)}");
        await shell.RunAsync("dotnet", "build", "application", "-o", "application/built");

        Assert.Contains("visits: 1", await shell.RunAsync("dotnet", "application/built/Application.dll"), StringComparison.Ordinal);
        Assert.Contains("visits: 2", await shell.RunAsync("dotnet", "application/built/Application.dll"), StringComparison.Ordinal);
        Assert.DoesNotMatch("GC|Tiered|ThreadPool", await File.ReadAllTextAsync($"{project}/built/Application.runtimeconfig.json"));
    }

    [Theory]
    [InlineData("typed")]
    [InlineData("bytes", "--bytes")]
    public async Task A_project_made_from_the_template_builds_and_runs(string kind, params string[] options)
    {
        // No class can have this name, and the program uses Host for something else.
        var name = $"my-{kind}.Host";
        var shell = folder.Shell();
        var hive = await InstallTemplatesAsync(kind);
        await shell.RunAsync("dotnet", ["new", "hotstuff-statemachine", "-o", name, .. options, .. hive]);
        // A reader of docs/build/embedding.md may copy these files into the template.
        foreach (var file in (string[])["Commands.cs", "Ledger.cs", "LedgerSnapshot.cs", "BankClient.cs"])
            File.Copy(Path.Combine(Checkout.Root, "samples/Bank", file), Path.Combine(folder.UserFolder, name, file));
        await shell.RunAsync("dotnet", "build", name);
        await shell.RunAsync(folder.Program, "keygen", "--replicas", "1", "--base-port", $"{FreePorts.BasePort(1)}", "--out", name);

        var project = Path.Combine(folder.UserFolder, name);
        var program = Path.Combine(project, "bin/Debug/net11.0", OperatingSystem.IsWindows() ? $"{name}.exe" : name);
        using var counter = new SampleProcess(program, project, "--HotStuff:KeyFile=replica-0.key");

        Assert.Contains(kind == "bytes" ? ": IStateMachine" : ": TypedStateMachine", await File.ReadAllTextAsync($"{project}/Program.cs"), StringComparison.Ordinal);
        Assert.Equal($"my-{kind}.host: 1", await counter.LineWithAsync($"my-{kind}.host: "));
        Assert.Equal(0, (await counter.InterruptAsync()).ExitCode);
        AssertIsTuned(project, name);
    }

    [Fact]
    public async Task The_tutorial_can_be_followed_and_gives_the_output_that_it_shows()
    {
        var hive = await InstallTemplatesAsync("tutorial");
        var start = Directory.CreateDirectory(Path.Combine(folder.UserFolder, "tutorial")).FullName;
        // Base ports end with 0, so the replica's number can follow as the last digit.
        var port = FreePorts.BasePort();
        var page = Checkout.Read("docs/start/tutorial.md")
            .Replace("127.0.0.1:510", $"127.0.0.1:{port / 10}", StringComparison.Ordinal)
            .Replace("hotstuff up --program", $"hotstuff up --base-port {port} --program", StringComparison.Ordinal)
            .Replace("dotnet new hotstuff-service", $"dotnet new hotstuff-service {hive[0]} '{hive[1]}'", StringComparison.Ordinal);
        var path = folder.ToolFolder + Path.PathSeparator + Environment.GetEnvironmentVariable("PATH");
        // With the variable CI, the template's tests would not write the contract.
        using var terminal = folder.Shell(("PATH", path), ("CI", "")).OpenTerminal();
        await terminal.TypeAsync($"cd '{start}'");

        try
        {
            await Tutorial.FollowAsync(page, terminal);
        }
        finally
        {
            // The owners' programs would outlive the terminal.
            await Tool.RunAsync("down", "--dir", Path.Combine(start, "local"));
        }
    }

    [Fact]
    public void Packing_changes_only_the_version_in_the_Dockerfile_of_the_template() => Assert.Equal(
        Checkout.Read("templates/HotStuff.Templates/Service/Dockerfile").Replace("VERSION", folder.Version, StringComparison.Ordinal),
        folder.Read("HotStuff.Templates", "content/Service/Dockerfile"));

    [Fact]
    public async Task A_service_with_users_has_the_analyzer_and_a_document_and_passes_its_tests_in_a_deterministic_build()
    {
        var shell = folder.Shell();
        var hive = await InstallTemplatesAsync("service");
        await shell.RunAsync("dotnet", ["new", "hotstuff-service", "--jwt", "-o", "Acme.Sales", .. hive]);
        await shell.RunAsync("dotnet", "add", "Acme.Sales/Acme.Sales", "package", "Microsoft.Extensions.ApiDescription.Server", "--version", "11.0.1", "--no-restore");
        // Stands for a Git checkout, whose path the compiler replaces.
        await File.WriteAllTextAsync(
            $"{folder.UserFolder}/Acme.Sales/Directory.Build.props", """<Project><ItemGroup><SourceRoot Include="$(MSBuildThisFileDirectory)" /></ItemGroup></Project>""");
        await File.AppendAllTextAsync(
            Path.Combine(folder.UserFolder, "Acme.Sales/Acme.Sales/AuctionHouse.cs"),
            "public sealed class Careless : TypedStateMachine { public int Depth(int n) => n == 0 ? 0 : Depth(n - 1); }");

        var output = await shell.RunAsync("dotnet", "test", "Acme.Sales", "-p:ContinuousIntegrationBuild=true", "--filter", "JwtApiTests|Released_versions");

        Assert.Matches("Failed: +0, Passed: +3,", output);
        Assert.Contains("Idempotency-Key", await File.ReadAllTextAsync($"{folder.UserFolder}/Acme.Sales/Acme.Sales/obj/Acme.Sales.json"), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles($"{folder.UserFolder}/Acme.Sales", "genesis.json", SearchOption.AllDirectories));
        Assert.Contains("Acme.Sales.Tests.dll", output, StringComparison.Ordinal);
        Assert.Contains("warning HS0018", output, StringComparison.Ordinal);
        Assert.Contains($"--version {folder.Version} ", await File.ReadAllTextAsync($"{folder.UserFolder}/Acme.Sales/Dockerfile"), StringComparison.Ordinal);
        AssertIsTuned($"{folder.UserFolder}/Acme.Sales/Acme.Sales", "Acme.Sales");
    }

    [Fact]
    public async Task The_installed_program_runs_a_cluster()
    {
        var output = await folder.Shell().RunAsync(folder.Program, "demo", "--requests", "500", "--base-port", $"{FreePorts.BasePort()}");

        Assert.Contains("All 3 honest replicas have the same state", output, StringComparison.Ordinal);
    }

    private static void AssertIsTuned(string project, string name)
    {
        var settings = File.ReadAllText($"{project}/bin/Debug/net11.0/{name}.runtimeconfig.json");
        Assert.Contains("\"System.GC.Server\": false", settings, StringComparison.Ordinal);
        // A minimum in this file would also apply to a machine with more cores, and code could not raise it.
        Assert.DoesNotContain("MinThreads", settings, StringComparison.Ordinal);
        Assert.Equal(Checkout.Read("src/HotStuff.Host/RuntimeSettings.cs"), File.ReadAllText($"{project}/RuntimeSettings.cs"));
    }

    /// <summary>Installs the templates apart from the user's own, and returns the option with which dotnet new finds them.</summary>
    private async Task<string[]> InstallTemplatesAsync(string name)
    {
        string[] hive = ["--debug:custom-hive", Path.Combine(folder.UserFolder, $"hive-{name}")];
        await folder.Shell().RunAsync("dotnet", ["new", "install", folder.PathOf("HotStuff.Templates"), .. hive]);
        return hive;
    }

    /// <summary>For each platform, the package that dotnet tool install selects.</summary>
    private Dictionary<string, string> PlatformPackages() =>
        XDocument.Parse(folder.Read("hotstuff", "tools/net11.0/any/DotnetToolSettings.xml")).Descendants("RuntimeIdentifierPackage")
            .ToDictionary(package => package.Attribute("RuntimeIdentifier")!.Value, package => package.Attribute("Id")!.Value, StringComparer.Ordinal);

    [GeneratedRegex("```csharp\n(?<code>.*?)```", RegexOptions.Singleline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Code();
}
