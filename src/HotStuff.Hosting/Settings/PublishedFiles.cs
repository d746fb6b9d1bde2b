using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.FileProviders;
using Microsoft.Extensions.Hosting;

[assembly: HostingStartup(typeof(HotStuff.Hosting.PublishedFiles))]

namespace HotStuff.Hosting;

/// <summary>Gives a program that runs in a node's folder the settings and files of its own folder. The node's take precedence.</summary>
/// <remarks>
/// The node's appsettings.json asks for it, by naming this assembly. So existing deployments get no settings that they have never had, and
/// programs that lack this class still start.
/// </remarks>
internal sealed class PublishedFiles : IHostingStartup
{
    public const string Key = "HostingStartupAssemblies";
    public const string Assembly = "HotStuff.Hosting";

    /// <summary>Runs within <c>WebApplication.CreateBuilder</c>, before the program reads any setting.</summary>
    public void Configure(IWebHostBuilder builder) => builder.ConfigureAppConfiguration((host, settings) =>
    {
        settings.Sources.Insert(0, new MemoryConfigurationSource { InitialData = SettingsFor(host.HostingEnvironment) });
        AddFiles(host.HostingEnvironment);
    }).ConfigureServices(services => services.AddSingleton(this));

    /// <summary>For the other builders, which run no hosting startup.</summary>
    public static void AddIfAsked(IServiceCollection services)
    {
        if (Find<PublishedFiles>() is not null || Find<HostBuilderContext>() is not { } host
            || host.Configuration[Key]?.Split(';', StringSplitOptions.TrimEntries).Contains(Assembly, StringComparer.Ordinal) != true)
        {
            return;
        }

        // Inserting a source would reload the others, and lose the values that the program has set by now.
        foreach (var (key, value) in SettingsFor(host.HostingEnvironment))
            host.Configuration[key] ??= value;
        AddFiles(Find<IWebHostEnvironment>() ?? host.HostingEnvironment);

        T? Find<T>() => services.Select(service => service.ImplementationInstance).OfType<T>().LastOrDefault();
    }

    private static Dictionary<string, string?> SettingsFor(IHostEnvironment host) =>
        AppSettings.PublishedIn(AppContext.BaseDirectory, host.EnvironmentName);

    private static void AddFiles(IHostEnvironment host)
    {
        host.ContentRootFileProvider = Over(host.ContentRootFileProvider, AppContext.BaseDirectory);
        var pages = Path.Combine(AppContext.BaseDirectory, "wwwroot");
        if (host is IWebHostEnvironment web && Directory.Exists(pages))
            (web.WebRootPath, web.WebRootFileProvider) = (web.WebRootPath ?? pages, Over(web.WebRootFileProvider, pages));
    }

    private static CompositeFileProvider Over(IFileProvider own, string folder) => new(own, new PhysicalFileProvider(folder));
}
