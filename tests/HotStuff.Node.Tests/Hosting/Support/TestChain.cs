using HotStuff.Crypto;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting.Tests.Support;

/// <summary>The files of a chain on this machine, and hosts for its replicas.</summary>
internal sealed class TestChain : IDisposable
{
    /// <summary>The timeout for any operation, generous enough for a busy machine.</summary>
    public static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("hotstuff-test-");

    public TestChain(int replicas = 1, ChainOptions? options = null)
    {
        (Genesis, var keys) = KeyGenerator.Create("counter", replicas, options, PortPlan.From(FreePorts.BasePort(replicas)).Local);
        Genesis.Save(File("genesis.json"));
        foreach (var key in keys)
            ReplicaKeyFile.Save(KeyFile(key.Replica.Index), key);
    }

    public Genesis Genesis { get; }

    public string File(string name) => Path.Combine(_directory.FullName, name);

    public string KeyFile(int replica) => File($"replica-{replica}.key");

    /// <summary>The settings of a replica's <c>appsettings.json</c>, without the ports for operators and browsers.</summary>
    public Dictionary<string, string?> Settings(int replica = 0) => new(StringComparer.OrdinalIgnoreCase)
    {
        ["HotStuff:GenesisFile"] = File("genesis.json"),
        ["HotStuff:KeyFile"] = KeyFile(replica),
        ["HotStuff:DataDirectory"] = File($"data-{replica}"),
        ["HotStuff:Durability"] = "os",
        ["HotStuff:Ops:Enabled"] = "off",
        ["HotStuff:Http:Enabled"] = "off",
        ["HotStuff:Commands:Enabled"] = "off",
    };

    /// <summary>A host as an application builds one: with a replica and a client.</summary>
    public IHost Host(
        IEnumerable<KeyValuePair<string, string?>>? settings = null,
        Action<IServiceCollection>? services = null,
        Action<HotStuffReplicaOptions>? configure = null)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateApplicationBuilder(
            new HostApplicationBuilderSettings { ContentRootPath = _directory.FullName, DisableDefaults = true });
        builder.Configuration.AddInMemoryCollection(settings ?? Settings());
        builder.Services.AddLogging(logging => logging.ClearProviders());
        builder.Services.AddSingleton<LogLines>();
        builder.Services.AddSingleton<ILoggerProvider>(provider => provider.GetRequiredService<LogLines>());
        builder.Services.AddHotStuffReplica<Counter>(configure);
        builder.Services.AddHotStuffClient();
        services?.Invoke(builder.Services);
        return builder.Build();
    }

    public void Dispose() => _directory.Delete(recursive: true);
}
