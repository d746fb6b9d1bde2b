using System.Collections;
using Microsoft.Extensions.Configuration;

namespace HotStuff.Hosting;

/// <summary>A setting with its key as written, and its name for messages.</summary>
internal readonly record struct WrittenSetting(string Spelling, string Value, string Name);

/// <summary>Reads settings from a section of a host's configuration.</summary>
internal static class ConfiguredKeys
{
    /// <summary>Lists settings in ascending precedence, since sources may spell the same key differently.</summary>
    public static IEnumerable<WrittenSetting> In(IConfiguration configuration, string section, IDictionary environment)
    {
        var providers = (configuration as IConfigurationRoot)?.Providers.ToList() ?? [];
        var values = configuration.GetSection(section).AsEnumerable()
            .Where(entry => entry.Value is not null && entry.Key.Length > section.Length)
            .Select(entry => new NamedValue(
                entry.Key, entry.Value!, providers.FindLastIndex(provider => provider.TryGet(entry.Key, out _))))
            // WebApplicationFactory passes each section above a setting as an empty value.
            .Where(one => one is not { Value: "", Source: >= 0 } || !providers[one.Source].GetChildKeys([], one.Name).Any());
        return WrittenLists.Join(values, StringComparer.OrdinalIgnoreCase)
            .OrderBy(setting => setting.Source)
            .Select(setting => new WrittenSetting(
                setting.Name[(section.Length + 1)..], setting.Value, VariableOf(setting.Name, setting.Value, environment) ?? setting.Name));
    }

    /// <summary>The environment variable behind a setting, or null.</summary>
    private static string? VariableOf(string path, string value, IDictionary environment) =>
        environment.Keys.OfType<string>().FirstOrDefault(name => environment[name] as string == value
            && name.Replace("__", ":", StringComparison.Ordinal).Equals(path, StringComparison.OrdinalIgnoreCase));
}
