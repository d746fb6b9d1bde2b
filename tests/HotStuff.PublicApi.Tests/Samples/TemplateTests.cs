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
        await File.WriteAllTextAsync(folder.File("RuntimeSettings.props"), Checkout.Read("src/HotStuff.Host/RuntimeSettings.props"));

        Assert.Equal("", await ValueAsync("PublishReadyToRun"));
        Assert.Equal("true", await ValueAsync("PublishReadyToRun", "--use-current-runtime"));
        Assert.Equal("true", await ValueAsync("PublishReadyToRun", "-r", "linux-arm64"));
        Assert.Equal("true", await ValueAsync("PublishReadyToRunComposite", "--use-current-runtime", "--self-contained"));

        async Task<string> ValueAsync(string property, params string[] options)
        {
            using var evaluation = new SampleProcess("dotnet", folder.Path, ["build", "--no-restore", $"-getProperty:{property}", .. options]);
            return (await evaluation.EndAsync()).Output.Trim();
        }
    }
}
