using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Hosting.Tests;

/// <summary>The folder of these tests stands for the published program. No other host has the environment of its settings.</summary>
public sealed class PublishedFilesTests : IDisposable
{
    private const string Published = """
        { "Shop": { "Name": "published" }, "Shop": { "Database": "published" }, "Urls": "http://127.0.0.1:1",
          "HotStuff": { "KeyFile": "developer.key" }, "HotStuffClient": { "GrantFile": "developer.grant", "Patience": "5 s" } }
        """;

    private readonly TemporaryDirectory _node = new();
    private readonly string _name = $"{Guid.NewGuid():N}";

    public PublishedFilesTests()
    {
        File.WriteAllText(SettingsFile, Published);
        Directory.CreateDirectory(Path.GetDirectoryName(PageFile)!);
        File.WriteAllText(PageFile, "");
    }

    private string SettingsFile => Path.Combine(AppContext.BaseDirectory, $"appsettings.{_name}.json");

    private string PageFile => Path.Combine(AppContext.BaseDirectory, "wwwroot", _name);

    private string[] Arguments => ["--environment", _name, "--contentRoot", _node.Path, "--hostBuilder:reloadConfigOnChange=false"];

    public void Dispose()
    {
        File.Delete(SettingsFile);
        File.Delete(PageFile);
        _node.Dispose();
    }

    [Fact]
    public void A_web_program_has_its_settings_and_files_from_its_first_line()
    {
        Provision(PublishedFiles.Assembly);

        var builder = WebApplication.CreateBuilder(Arguments);

        AssertHasPublished(builder);
        Assert.True(builder.Environment.WebRootFileProvider.GetFileInfo(_name).Exists);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Other_programs_have_them_once_they_add_a_replica_or_client(bool isSlim)
    {
        Provision(PublishedFiles.Assembly);
        IHostApplicationBuilder builder = isSlim ? WebApplication.CreateSlimBuilder(Arguments) : new HostApplicationBuilder(Arguments);

        builder.Services.AddTypedClient();

        AssertHasPublished(builder);
    }

    [Fact]
    public void An_existing_deployment_gets_no_new_settings()
    {
        Provision(startup: "");
        var builder = WebApplication.CreateBuilder(Arguments);

        builder.Services.AddTypedClient();

        Assert.Null(builder.Configuration["Shop:Name"]);
    }

    private void Provision(string startup) =>
        File.WriteAllText(_node.File("appsettings.json"), $$"""{ "{{PublishedFiles.Key}}": "{{startup}}", "Shop:Database": "node" }""");

    private void AssertHasPublished(IHostApplicationBuilder builder)
    {
        string[] keys = ["Shop:Name", "Shop:Database", "HotStuffClient:Patience", "HotStuffClient:GrantFile", "HotStuff:KeyFile", "Urls"];
        Assert.Equal(["published", "node", "5 s", null, null, null], keys.Select(key => builder.Configuration[key]));
        Assert.True(builder.Environment.ContentRootFileProvider.GetFileInfo($"wwwroot/{_name}").Exists);
    }
}
