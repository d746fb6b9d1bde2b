using System.Text.Json;
using Microsoft.Extensions.Configuration;

namespace HotStuff.Hosting;

/// <summary>Reads an application's settings for use in another folder, without those that belong to one node.</summary>
internal static class AppSettings
{
    public const string FileName = "appsettings.json";

    private const int MaxBytes = 16 * 1024 * 1024;

    // A developer's files and ports must not replace those of a node. A host ignores the last three in a file, but not in a variable.
    private static readonly string[] OfOneNode =
        ["HotStuff", "Urls", "Http_Ports", "Https_Ports", "Kestrel:Endpoints", "ApplicationName", "ContentRoot", "Environment"];

    /// <summary>The settings in a program's folder.</summary>
    /// <exception cref="HotStuffException">A file is invalid.</exception>
    public static Dictionary<string, string?> PublishedIn(string folder, string environment) =>
        Read(new[] { FileName, $"appsettings.{environment}.json" }.Select(name => Path.Combine(folder, name)).Where(File.Exists));

    /// <summary>Later files override earlier ones.</summary>
    /// <exception cref="HotStuffException">A file is missing or invalid.</exception>
    public static Dictionary<string, string?> Read(params IEnumerable<string> files)
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var (key, value) in files.SelectMany(Parse).Where(setting => setting.Value is not null && !IsOfOneNode(setting.Key)))
            settings[key] = value;
        return settings;
    }

    private static IEnumerable<KeyValuePair<string, string?>> Parse(string file)
    {
        try
        {
            using var json = new MemoryStream(ConfigurationFile.Read(file, MaxBytes).ToArray());
            return new ConfigurationBuilder().AddJsonStream(json).Build().AsEnumerable();
        }
        catch (Exception problem) when (problem is JsonException or FormatException)
        {
            throw new SettingsException($"{file}: {problem.Message}", problem);
        }
    }

    private static bool IsOfOneNode(string key) => Array.Exists(OfOneNode, section => IsIn(section, key))
        || (IsIn(ClientSection.Name, key) && key.EndsWith("File", StringComparison.OrdinalIgnoreCase));

    private static bool IsIn(string section, string key) => $"{key}:".StartsWith($"{section}:", StringComparison.OrdinalIgnoreCase);
}
