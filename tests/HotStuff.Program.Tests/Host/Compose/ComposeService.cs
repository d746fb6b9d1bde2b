using YamlDotNet.Core;
using YamlDotNet.Serialization;
using YamlDotNet.Serialization.NamingConventions;

namespace HotStuff.Host.Tests.Compose;

/// <summary>A service of a Compose file.</summary>
public sealed record ComposeService
{
    public IList<string> Entrypoint { get; init; } = ["hotstuff"];

    public IList<string> Command { get; init; } = [];

    public IDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    public IList<string> Volumes { get; init; } = [];

    public IList<string> Ports { get; init; } = [];

    public IList<string> Profiles { get; init; } = [];

    public string? Image { get; init; }

    public object? Build { get; init; }

    public bool Init { get; init; }

    public string WorkingDir { get; init; } = "/";

    public string Restart { get; init; } = "no";

    /// <summary>The services of a file in the repository, by name.</summary>
    public static IReadOnlyDictionary<string, ComposeService> AllIn(string file)
    {
        var yaml = new DeserializerBuilder().WithNamingConvention(UnderscoredNamingConvention.Instance).IgnoreUnmatchedProperties().Build();
        using var text = new StringReader(Checkout.Read(file));
        // The first pass resolves the anchors, which are defined outside of the services.
        var services = yaml.Deserialize<Dictionary<string, object>>(new MergingParser(new Parser(text)))["services"];
        return yaml.Deserialize<Dictionary<string, ComposeService>>(new SerializerBuilder().DisableAliases().Build().Serialize(services));
    }
}
