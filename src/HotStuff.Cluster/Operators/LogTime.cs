using System.Globalization;

namespace HotStuff.Cluster;

/// <summary>Log timestamps, in UTC so that logs from different time zones are comparable.</summary>
internal static class LogTime
{
    public const string Format = "yyyy-MM-dd HH:mm:ss.fffZ";

    public static string Of(DateTimeOffset time) => time.UtcDateTime.ToString(Format, CultureInfo.InvariantCulture);
}
