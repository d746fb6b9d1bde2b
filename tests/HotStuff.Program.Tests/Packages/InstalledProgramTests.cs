namespace HotStuff.Packages.Tests;

/// <summary>The program, from its packages to a running replica.</summary>
[Collection(nameof(PackageFolder))]
[Trait("Run", "long")]
public sealed class InstalledProgramTests(PackageFolder folder)
{
    [Fact]
    public async Task The_program_is_installed_from_its_package_and_runs_a_replica()
    {
        string[] demo = ["demo", "--replicas", "1", "--kill", "none", "--requests", "10", "--base-port", $"{FreePorts.BasePort(1)}"];
        Assert.Contains("have the same state", await folder.Shell().RunAsync(folder.Program, demo), StringComparison.Ordinal);
    }

    [Fact]
    public void The_installed_program_has_no_native_libraries_of_other_platforms()
    {
        var platform = BuildFacts.Platform;
        string[] usable = [platform, platform.Replace("-musl", "", StringComparison.Ordinal), platform.Split('-')[0]];

        var installed = new DirectoryInfo(folder.ToolFolder).GetDirectories("native", SearchOption.AllDirectories);

        Assert.NotEmpty(installed);
        Assert.All(installed, native => Assert.Contains(native.Parent!.Name, usable));
    }
}
