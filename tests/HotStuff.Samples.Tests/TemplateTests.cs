namespace HotStuff.Samples.Tests;

[Trait("Run", "long")]
public sealed class TemplateTests
{
    [Theory]
    [InlineData("StateMachine/Counter.csproj")]
    [InlineData("Service/Auctions/Auctions.csproj")]
    public async Task A_project_is_precompiled_only_when_it_is_published_for_one_platform(string project)
    {
        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(folder.File("Program.csproj"), Checkout.Read($"templates/HotStuff.Templates/{project}"));

        Assert.Equal("", await ReadyToRunAsync());
        Assert.Equal("true", await ReadyToRunAsync("--use-current-runtime"));
        Assert.Equal("true", await ReadyToRunAsync("-r", "linux-arm64"));

        async Task<string> ReadyToRunAsync(params string[] options)
        {
            using var evaluation = new SampleProcess("dotnet", folder.Path, ["build", "--no-restore", "-getProperty:PublishReadyToRun", .. options]);
            return (await evaluation.EndAsync()).Output.Trim();
        }
    }
}
