using HotStuff.Offline;

namespace HotStuff.Host.Tests;

public sealed class ServiceProgramTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    public ServiceProgramTests()
    {
        File.WriteAllText(Script, "#!/bin/sh\necho \"[$Shop__Database][$HotStuff__ConfigFile]\"\nexit 3\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(Script, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        File.WriteAllText(Settings, """{ "Shop": { "Name": "a" }, "Shop": { "Database": "b" }, "HotStuff": { "ConfigFile": "c" } }""");
    }

    private string Script => _folder.File("program");

    private string Settings => _folder.File("appsettings.json");

    public void Dispose() => _folder.Dispose();

    [PlatformFact(Needs.Unix)]
    public async Task An_offline_program_gets_a_nodes_settings_only_on_request_and_never_its_files()
    {
        Assert.EndsWith("[b][]", await FailureAsync(Settings), StringComparison.Ordinal);
        Assert.Matches(@"\[\]\[\];.*--settings", await FailureAsync(null));

        async Task<string> FailureAsync(string? settings) => (await Assert.ThrowsAsync<ProblemException>(
            () => ServiceProgram.Of(Script, settings)!.RunAsync(new DrillPlan("genesis.json", "backup"), CancellationToken.None))).Message;
    }

    [PlatformFact(Needs.Unix)]
    public async Task A_program_that_fails_after_it_has_begun_its_work_gets_no_hint_about_settings()
    {
        await File.WriteAllTextAsync(Script, $"#!/bin/sh\n: > \"{OfflinePlan.BegunFileOf($"${OfflinePlan.Variable}")}\"\necho Out of memory.\nexit 134\n");

        var problem = await Assert.ThrowsAsync<ProblemException>(
            () => new ServiceProgram(Script).RunAsync(new DrillPlan("genesis.json", "backup"), CancellationToken.None));

        Assert.EndsWith("(exit code 134): Out of memory.", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_start_under_up_reads_the_published_settings_as_a_host_does()
    {
        var program = new ServiceProgram(Script);
        Assert.Equal("b", program.StartInfoOfNode(_folder.Path).Environment["DOTNET_Shop__Database"]);

        File.WriteAllText(Settings, "{");

        Assert.StartsWith(Settings, Assert.ThrowsAny<HotStuffException>(() => program.StartInfoOfNode(_folder.Path)).Message, StringComparison.Ordinal);
    }
}
