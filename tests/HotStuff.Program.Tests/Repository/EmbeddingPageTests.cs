using System.Text.Json;
using System.Text.RegularExpressions;
using HotStuff.Client;
using HotStuff.Cluster;

namespace HotStuff.Repository.Tests;

/// <summary>The pages on services, hosts and clients agree with the samples and the libraries.</summary>
public sealed partial class EmbeddingPageTests
{
    private static readonly string Docs = Path.Combine(Checkout.Root, "docs", "build");
    private static readonly string Page = File.ReadAllText(Path.Combine(Docs, "embedding.md"));

    [Fact]
    public void Excerpts_from_samples_are_in_the_samples()
    {
        var excerpts = Excerpt().Matches(Page + File.ReadAllText(Path.Combine(Docs, "services.md")));

        Assert.NotEmpty(excerpts);
        Assert.All(excerpts, excerpt =>
        {
            var sample = SampleLink().Matches(excerpt.Groups["text"].Value)
                .SelectMany(link => File.ReadLines(Path.Combine(Docs, link.Groups["file"].Value)))
                .Select(line => line.Trim())
                .ToHashSet(StringComparer.Ordinal);
            Assert.All(excerpt.Groups["code"].Value.Split('\n'), line => Assert.Contains(line.Trim(), sample));
        });
    }

    [Fact]
    public void Every_failure_of_a_client_is_explained() =>
        Assert.All(
            Enum.GetNames<ClientFailure>().Except([nameof(ClientFailure.None)], StringComparer.Ordinal),
            failure => Assert.Matches($@"(?m)^\|[^|]*`{failure}`", Checkout.Read("docs/build/clients.md")));

    [Fact]
    public void Every_key_in_the_configuration_of_a_replica_is_a_setting()
    {
        using var configuration = JsonDocument.Parse(Json().Match(Page).Groups["json"].Value);
        var keys = KeysOf("hotstuff", configuration.RootElement.GetProperty("HotStuff")).ToArray();

        Assert.Contains("hotstuff.data-directory", keys);
        Assert.All(keys, key => Assert.Contains(key, NodeConfiguration.Keys));
    }

    private static IEnumerable<string> KeysOf(string path, JsonElement value) => value.ValueKind == JsonValueKind.Object
        ? value.EnumerateObject().SelectMany(key => KeysOf($"{path}.{JsonNamingPolicy.KebabCaseLower.ConvertName(key.Name)}", key.Value))
        : [path];

    [GeneratedRegex(
        @"^(?<text>[^\n]*\.\./samples/[^\n]*):\n\n```csharp\n(?<code>[^`]*)\n```",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex Excerpt();

    [GeneratedRegex(@"\]\((?<file>\.\./\.\./samples/[^)]+)\)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex SampleLink();

    [GeneratedRegex("```json\n(?<json>[^`]*)```", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Json();
}
