using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml;

namespace HotStuff.Cluster;

/// <summary>
/// Parses numbers, durations and sizes with HOCON's units: <c>2 seconds</c>, <c>1m30s</c>, <c>512m</c>, <c>1 GB</c>,
/// <c>100_000</c>.
/// </summary>
/// <remarks>On failure, <c>problem</c> describes an ambiguity, or a missing or unknown unit. It is null for other invalid text.</remarks>
internal static partial class Units
{
    private const string TimeUnits = "ns, us, ms, s, m, h or d";
    private const string SizeUnits = "B, kB, KiB, MB, MiB, GB or GiB";

    // In TimeSpan ticks, so that sums are exact.
    private static readonly Dictionary<string, double> Times = Table(
        (0.01, "ns nano nanos nanosecond nanoseconds"),
        (10, "us µs micro micros microsecond microseconds"),
        (TimeSpan.TicksPerMillisecond, "ms msec msecs milli millis millisecond milliseconds"),
        (TimeSpan.TicksPerSecond, "s sec secs second seconds"),
        (TimeSpan.TicksPerMinute, "m min mins minute minutes"),
        (TimeSpan.TicksPerHour, "h hr hrs hour hours"),
        (TimeSpan.TicksPerDay, "d day days"));

    // A single letter is a power of 1024, as in Java's options. With a B it is a power of 1000 (MB), unless there is an i (MiB).
    private static readonly Dictionary<string, double> Sizes = Table(
        (1, "B byte bytes"),
        (1e3, "kB kilobyte kilobytes"),
        (1e6, "MB megabyte megabytes"),
        (1e9, "GB gigabyte gigabytes"),
        (1e12, "TB terabyte terabytes"),
        (1L << 10, "K Ki KiB kibibyte kibibytes"),
        (1L << 20, "M Mi MiB mebibyte mebibytes"),
        (1L << 30, "G Gi GiB gibibyte gibibytes"),
        (1L << 40, "T Ti TiB tebibyte tebibytes"));

    /// <summary>Parses a duration constant, not user input.</summary>
    public static TimeSpan Duration(string text) =>
        TryParseDuration(text, out var duration, out _)
            ? duration
            : throw new ArgumentException($"'{text}' is not a duration", nameof(text));

    /// <summary>Parses a size constant, not user input.</summary>
    public static long Bytes(string text) =>
        TryParseBytes(text, out var bytes, out _) ? bytes : throw new ArgumentException($"'{text}' is not a size", nameof(text));

    /// <summary>Parses a duration. Only 0 needs no unit, unless the text's format defines a <paramref name="unit"/>.</summary>
    public static bool TryParseDuration(string text, out TimeSpan duration, out string? problem, string? unit = null)
    {
        text = WithoutQuotes(text);
        if (TryParseClock(text, out duration))
        {
            problem = null;
            return true;
        }

        var found = TryParse(text, Times, unit, TimeUnits, out var ticks, out problem) && Math.Abs(ticks) < TimeSpan.MaxValue.Ticks;
        duration = found ? TimeSpan.FromTicks((long)Math.Round(ticks)) : default;
        return found;
    }

    /// <summary>Parses a size; the default unit is bytes.</summary>
    public static bool TryParseBytes(string text, out long bytes, out string? problem)
    {
        var found = TryParse(WithoutQuotes(text), Sizes, "B", SizeUnits, out var size, out problem) && Math.Abs(size) < long.MaxValue;
        bytes = found ? (long)size : default;
        return found;
    }

    /// <summary>Parses a number or a percentage.</summary>
    public static bool TryParseFraction(string text, out double share, out string? problem)
    {
        text = WithoutQuotes(text);
        var isPercentage = text.EndsWith('%');
        var found = TryParseNumber(isPercentage ? text[..^1] : text, out share, out problem);
        share /= isPercentage ? 100 : 1;
        return found;
    }

    public static bool TryParseNumber(string text, out double number, out string? problem)
    {
        text = WithClearCommas(WithoutQuotes(text));
        number = default;
        problem = CommaProblem(text);
        return Quantity().Match(text) is { Success: true } match
            && match.Length == text.Length
            && match.Groups["unit"].Length == 0
            && TryParse(match, out number);
    }

    /// <summary>Parses an integer. It rejects 100.000, which depends on the locale.</summary>
    public static bool TryParseInteger(string text, out long number, out string? problem)
    {
        var found = TryParseNumber(text, out var value, out problem) && double.IsInteger(value) && Math.Abs(value) < 1L << 53;
        if (found && PointBeforeThousands().IsMatch(text))
        {
            problem = "whose dot could be a thousands separator";
            found = false;
        }

        number = found ? (long)value : default;
        return found;
    }

    /// <summary>Removes the quotes that environment files leave around a value.</summary>
    public static string WithoutQuotes(string text)
    {
        text = text.Trim();
        return text.Length > 1 && text[0] is '"' or '\'' && text[^1] == text[0] ? text[1..^1].Trim() : text;
    }

    /// <summary>One number with its unit, or several that add up, each with a unit: 1m30s.</summary>
    private static bool TryParse(
        string text, Dictionary<string, double> units, string? unit, string allowed, out double sum, out string? problem)
    {
        sum = 0;
        text = WithClearCommas(text);
        problem = CommaProblem(text);
        var matches = Quantity().Matches(text);
        if (matches.Count == 0 || matches.Sum(match => match.Length) != text.Length)
            return false;
        foreach (Match match in matches)
        {
            var given = match.Groups["unit"].Value;
            if (!TryParse(match, out var number) || (given.Length == 0 && matches.Count > 1))
                return false;
            if ((given.Length == 0 ? unit : given) is not { } name)
            {
                problem = number == 0 ? null : $"which needs a unit: {allowed}";
                return problem is null;
            }

            if (!units.TryGetValue(name, out var factor))
            {
                problem = $"whose unit is not one of {allowed}";
                return false;
            }

            sum += number * factor;
        }

        return true;
    }

    private static bool TryParse(Match quantity, out double number)
    {
        var digits = string.Concat(quantity.Groups["number"].Value.Where(c => c != '_' && !char.IsWhiteSpace(c)));
        return double.TryParse(digits, NumberStyles.Float, CultureInfo.InvariantCulture, out number);
    }

    /// <summary>Hours, minutes and seconds with colons, as .NET writes them, and ISO 8601 (PT30S).</summary>
    private static bool TryParseClock(string text, out TimeSpan duration)
    {
        // TimeSpan.Parse would read 24:00:00 as 24 days, so it gets only the minutes and seconds.
        if (Clock().Match(text) is { Success: true } clock)
        {
            var isValid = TimeSpan.TryParse($"0{clock.Groups["rest"].Value}", CultureInfo.InvariantCulture, out duration);
            duration += TimeSpan.FromHours(int.Parse(clock.Groups["hours"].ValueSpan, CultureInfo.InvariantCulture));
            return isValid;
        }

        duration = default;
        if (!text.StartsWith("PT", StringComparison.Ordinal))
            return false;
        try
        {
            duration = XmlConvert.ToTimeSpan(text);
            return true;
        }
        catch (Exception exception) when (exception is FormatException or OverflowException)
        {
            return false;
        }
    }

    /// <summary>
    /// Resolves unambiguous commas: 0,5 and 1,25 can only be decimals, and 1,000,000 only a million. 1,500 could be either.
    /// </summary>
    private static string WithClearCommas(string text) =>
        FractionComma().Replace(Thousands().Replace(text, number => number.Value.Replace(",", "", StringComparison.Ordinal)), ".");

    private static string? CommaProblem(string text) =>
        text.Contains(',', StringComparison.Ordinal) ? "whose comma could be a decimal or a thousands separator" : null;

    private static Dictionary<string, double> Table(params (double Factor, string Names)[] units) => units
        .SelectMany(unit => unit.Names.Split(' '), (unit, name) => (name, unit.Factor))
        .ToDictionary(unit => unit.name, unit => unit.Factor, StringComparer.OrdinalIgnoreCase);

    // Only the operator's own text is matched. A timeout would count wall time, and crash a start on a busy machine.
    [GeneratedRegex(
        """
        \G\s*(?=[+-]?\.?\d)
        (?<number>[+-]?
          (\d{1,3}([\u0020\u00a0\u202f]\d{3})+(?!\d) | \d+(_\d+)*)?
          (\.\d+)?
          ((?<=\d)[eE][+-]?\d+)?)
        \s*(?<unit>\p{L}*)
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace | RegexOptions.CultureInvariant,
        Timeout.Infinite)]
    private static partial Regex Quantity();

    [GeneratedRegex(
        @"(?<![\d,])\d{1,3}(,\d{3}){2,}(?![\d,])", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex Thousands();

    [GeneratedRegex(
        @"(?<=(?<![\d,])0),(?=\d+(?![\d,]))|(?<=\d),(?=(\d{1,2}|\d{4,})(?![\d,]))", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex FractionComma();

    [GeneratedRegex(@"\.\d{3}(?!\d)", RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex PointBeforeThousands();

    [GeneratedRegex(@"^(?<hours>[0-9]{1,8})(?<rest>:\d\d?:\d\d?(\.\d+)?)$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Clock();
}
