using System.Reflection.PortableExecutable;

namespace HotStuff.Packages.Tests;

/// <summary>A program that is only built loads precompiled copies of the libraries.</summary>
[Collection(nameof(PackageFolder))]
[Trait("Run", "long")]
public sealed class PrecompiledLibraryTests(PackageFolder folder)
{
    [Fact]
    public async Task A_built_program_loads_precompiled_libraries_except_those_of_which_it_uses_another_version()
    {
        var project = Directory.CreateDirectory(Path.Combine(folder.UserFolder, "precompiled")).FullName;
        await File.WriteAllTextAsync(Path.Combine(project, "Loaded.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="HotStuff.TestKit" Version="{folder.Version}" />
                <PackageReference Include="Google.Protobuf" Version="3.29.3" NoWarn="NU1605" />
              </ItemGroup>
            </Project>
            """);
        await File.WriteAllTextAsync(Path.Combine(project, "Program.cs"), """
            foreach (var name in args)
                System.Console.WriteLine(System.Reflection.Assembly.Load(name).Location);
            """);
        var shell = folder.Shell();
        await shell.RunAsync("dotnet", "build", project, "-o", $"{project}/built");

        var loaded = await shell.RunAsync("dotnet", $"{project}/built/Loaded.dll", "HotStuff.Cluster", "Akka", "Google.Protobuf");

        Assert.Equal([true, true, false], loaded.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(IsPrecompiled));
        // Other platforms cannot load a precompiled file.
        Assert.False(IsPrecompiled($"{project}/built/Akka.dll"));
        Assert.DoesNotMatch("GC|Tiered|ThreadPool", await File.ReadAllTextAsync($"{project}/built/Loaded.runtimeconfig.json"));
    }

    internal static bool IsPrecompiled(string file)
    {
        using var assembly = new PEReader(File.OpenRead(file));
        return assembly.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size > 0;
    }
}
