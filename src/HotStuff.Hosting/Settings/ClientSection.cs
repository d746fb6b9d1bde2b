using System.Globalization;
using System.Reflection;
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
            if (setting.GetChildren().Any())
                throw new SettingsException($"{setting.Path} is a list or an object; allowed: one value");
            if (setting.Value is { } value)
                Properties[name].SetValue(options, Read(Properties[name].PropertyType, value, setting.Path));
        }
    }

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
            return Units.TryParseDuration(value, out var time, out _) || TryParseWithDays(value, out time)
                ? time
                : throw Refused("a duration with a unit, such as 10 s");
        var words = Enum.GetNames(type);
        return Enum.Parse(type, Words.Find(value, words) ?? throw Refused(string.Join(", ", words)));

        SettingsException Refused(string allowed) => new($"{path} is '{value}'; allowed: {allowed}");
    }

    // Only the full form: .NET reads 2 as days, and 1:30 as hours and minutes.
    private static bool TryParseWithDays(string value, out TimeSpan time) =>
        TimeSpan.TryParseExact(value, [@"d\.hh\:mm\:ss", @"d\.hh\:mm\:ss\.FFFFFFF"], CultureInfo.InvariantCulture, out time);

    private static string Nearest(string key) =>
        Properties.Keys.MinBy(name => Spelling.Distance(name.ToUpperInvariant(), key.ToUpperInvariant()))!;
}
