using System.Globalization;
using System.Reflection;
using HotStuff.Cluster;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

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

    /// <summary>Warns about settings that probably mean something else than intended. Released hosts start with them.</summary>
    public static void Warn(IConfiguration configuration, ILogger log)
    {
        foreach (var setting in configuration.GetSection(Name).GetChildren())
        {
            if (setting.GetChildren().Any())
                log.SettingIgnored(setting.Path);
            var isDuration = EnvironmentKeys.Find(setting.Key, Properties.Keys) is { } name
                && Properties[name].PropertyType == typeof(TimeSpan?);
            if (isDuration && setting.Value is { } value && ImpliedUnitOf(value) is { } unit)
                log.DurationWithoutUnit(setting.Path, value, unit);
        }
    }

    private static string? ImpliedUnitOf(string duration)
    {
        if (IsDays(duration))
            return "days";
        if (Units.TryParseNumber(duration, out _, out _))
            return "ms";
        // .NET reads 1:30 as hours and minutes.
        return duration.Split(':') is [var hours, _] && !hours.Contains('.', StringComparison.Ordinal) ? "hours" : null;
    }

    /// <summary>.NET reads a whole number as days. That meaning is kept for compatibility with hosts of version 0.1.1.</summary>
    private static bool IsDays(string duration) =>
        !duration.Contains(':', StringComparison.Ordinal) && TimeSpan.TryParse(duration, CultureInfo.InvariantCulture, out _);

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
            return (!IsDays(value) && Units.TryParseDuration(value, out var time, out _))
                || TimeSpan.TryParse(value, CultureInfo.InvariantCulture, out time)
                ? time
                : throw Refused("a duration, such as 10 s");
        var words = Enum.GetNames(type);
        return Enum.Parse(type, Words.Find(value, words) ?? throw Refused(string.Join(", ", words)));

        SettingsException Refused(string allowed) => new($"{path} is '{value}'; allowed: {allowed}");
    }

    private static string Nearest(string key) =>
        Properties.Keys.MinBy(name => Spelling.Distance(name.ToUpperInvariant(), key.ToUpperInvariant()))!;
}
