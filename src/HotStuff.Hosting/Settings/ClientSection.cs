using System.Reflection;
using HotStuff.Cluster;
using Microsoft.Extensions.Configuration;

namespace HotStuff.Hosting;

/// <summary>Reads the client's configuration section, accepting units and any key spelling.</summary>
internal static class ClientSection
{
    public const string Name = "HotStuffClient";

    private static readonly Dictionary<string, PropertyInfo> Properties =
        typeof(HotStuffClientOptions).GetProperties().ToDictionary(property => property.Name, StringComparer.Ordinal);

    /// <exception cref="SettingsException">A key or value is invalid; the message quotes it as written.</exception>
    public static void Read(IConfiguration configuration, HotStuffClientOptions options)
    {
        foreach (var setting in configuration.GetSection(Name).GetChildren())
        {
            var name = EnvironmentKeys.Find(setting.Key, Properties.Keys)
                ?? throw new SettingsException($"{setting.Path}: there is no such setting; did you mean {Nearest(setting.Key)}?");
            if (setting.Value is { } value)
                Properties[name].SetValue(options, Read(Properties[name].PropertyType, value, setting.Path));
        }
    }

    /// <summary>
    /// Durations without a unit. .NET reads them as days. That meaning is kept for compatibility with hosts of data format 2.
    /// </summary>
    public static IEnumerable<IConfigurationSection> DurationsInDays(IConfiguration configuration) =>
        configuration.GetSection(Name).GetChildren().Where(setting => int.TryParse(setting.Value, provider: null, out _)
            && EnvironmentKeys.Find(setting.Key, Properties.Keys) is { } name && Properties[name].PropertyType == typeof(TimeSpan?));

    private static object Read(Type type, string value, string path)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type == typeof(string))
            return value;
        if (type == typeof(int))
            return Units.TryParseInteger(value, out var number, out _) && number is >= int.MinValue and <= int.MaxValue
                ? (int)number
                : throw Refused("a whole number");
        if (type == typeof(TimeSpan))
            return TimeSpan.TryParse(value, System.Globalization.CultureInfo.InvariantCulture, out var time)
                || Units.TryParseDuration(value, out time, out _)
                ? time
                : throw Refused("a duration, such as 10 s");
        var words = Enum.GetNames(type);
        return Enum.Parse(type, Words.Find(value, words) ?? throw Refused(string.Join(", ", words)));

        SettingsException Refused(string allowed) => new($"{path} is '{value}'; allowed: {allowed}");
    }

    private static string Nearest(string key) =>
        Properties.Keys.MinBy(name => Spelling.Distance(name.ToUpperInvariant(), key.ToUpperInvariant()))!;
}
