using System.CommandLine;
using System.CommandLine.Parsing;
using HotStuff.Cluster;

namespace HotStuff.CommandLine;

/// <summary>Creates options that parse like node settings. Their one-line errors state the given and allowed values.</summary>
internal static class NewOption
{
    private static readonly Kind<int> WholeNumber = new("N", "a whole number", Narrowed(Units.TryParseInteger));
    private static readonly Kind<int> Size = new("BYTES", "a size in bytes, or with KiB or MiB,", Narrowed(Units.TryParseBytes));

    private static readonly Kind<long> SizeLimit = new("BYTES", "none, or a size in bytes, or with KiB, MiB or GiB,", Units.TryParseBytes);

    private static readonly Kind<int> WholeMilliseconds = new(
        "DURATION", "whole milliseconds", (string text, out int value, out string? problem) =>
    {
        var found = Units.TryParseDuration(text, out var duration, out problem)
            && double.IsInteger(duration.TotalMilliseconds) && Math.Abs(duration.TotalMilliseconds) <= int.MaxValue;
        value = found ? (int)duration.TotalMilliseconds : default;
        return found;
    }, Unit: "ms");

    private static readonly Kind<double> SecondsOfTime = new(
        "DURATION", "a duration", (string text, out double value, out string? problem) =>
    {
        var found = Units.TryParseDuration(text, out var duration, out problem);
        value = duration.TotalSeconds;
        return found;
    }, Unit: "s");

    private static readonly Kind<double> CommandsPerSecond = new("R", "a number of commands per second", Units.TryParseNumber);

    private delegate bool TryParse<T>(string text, out T value, out string? problem);

    public static Option<int> Integer(string name, string description, int defaultValue, int min, int max) =>
        Number(name, description, defaultValue, min, max, WholeNumber);

    public static Option<int?> OptionalInteger(string name, string description, int min, int max) =>
        OptionalNumber(name, $"{description} ({min} to {max})", min, max, WholeNumber);

    public static Option<long?> OptionalHeight(string name, string description) =>
        OptionalNumber(name, description, 0, long.MaxValue, new Kind<long>("HEIGHT", "a whole number", Units.TryParseInteger));

    public static Option<int> Bytes(string name, string description, int defaultValue, int min, int max) =>
        Number(name, description, defaultValue, min, max, Size);

    public static Option<int?> OptionalBytes(string name, string description, int min, int max) =>
        OptionalNumber(name, $"{description} ({min} to {max})", min, max, Size);

    /// <summary>A size that the word <c>none</c> sets to 0.</summary>
    public static Option<long?> BytesOrNone(string name, string description, long min, long max) => new(name)
    {
        Description = description,
        HelpName = SizeLimit.HelpName,
        CustomParser = result => result.Tokens[0].Value == "none" ? 0 : ParseNumber(result, name, min, max, SizeLimit),
    };

    public static Option<int> Milliseconds(string name, string description, int defaultValue, int min, int max) =>
        Number(name, description, defaultValue, min, max, WholeMilliseconds);

    public static Option<int?> OptionalMilliseconds(string name, string description, int min, int max) =>
        OptionalNumber(name, $"{description} ({WholeMilliseconds.Range(min, max)})", min, max, WholeMilliseconds);

    public static Option<double> Seconds(string name, string description, double defaultValue, double min, double max) =>
        Number(name, description, defaultValue, min, max, SecondsOfTime);

    public static Option<double?> OptionalSeconds(string name, string description, double min, double max) =>
        OptionalNumber(name, description, min, max, SecondsOfTime);

    public static Option<double?> OptionalRate(string name, string description, double min, double max) =>
        OptionalNumber(name, description, min, max, CommandsPerSecond);

    public static Option<string> Choice(string name, string description, string defaultValue, params string[] allowed) => new(name)
    {
        Description = $"{description}: {string.Join(", ", allowed)}",
        HelpName = "NAME",
        DefaultValueFactory = _ => defaultValue,
        CustomParser = result => ParseChoice(result, name, allowed),
    };

    public static Option<string?> OptionalChoice(string name, string description, string helpName, params string[] allowed) => new(name)
    {
        Description = $"{description}: {string.Join(", ", allowed)}",
        HelpName = helpName,
        CustomParser = result => ParseChoice(result, name, allowed),
    };

    /// <summary>A comma-separated subset of the allowed words, or "all". Has no default.</summary>
    public static Option<string[]> Several(string name, string description, params string[] allowed) => new(name)
    {
        Description = $"{description}, separated by commas: {string.Join(", ", allowed)}; or all",
        HelpName = "LIST",
        CustomParser = result => ParseSeveral(result, name, allowed, "all"),
    };

    /// <summary>Parses a comma-separated subset. <paramref name="others"/> lists "all" and optionally a word for none.</summary>
    public static string[] ParseSeveral(ArgumentResult result, string name, string[] allowed, string others)
    {
        var text = result.Tokens[0].Value;
        if (Words.Find(text, others.Split(", ")) is { } other)
            return other == "all" ? allowed : [];
        var words = HostNames.Split(text);
        if (words.FirstOrDefault(word => Words.Find(word, allowed) is null) is { } unknown)
            result.AddError($"{name} has '{unknown}'; allowed: {others}, or some of {string.Join(", ", allowed)}");
        return [.. words.Select(word => Words.Find(word, allowed) ?? word)];
    }

    public static Option<string> Text(string name, string description, string defaultValue, string helpName) =>
        Checked(new Option<string>(name) { Description = description, HelpName = helpName, DefaultValueFactory = _ => defaultValue });

    public static Option<string?> OptionalText(string name, string description, string helpName) =>
        Checked(new Option<string?>(name) { Description = description, HelpName = helpName });

    /// <summary>A file for <see cref="CommandFiles"/>, which may be <c>-</c>.</summary>
    public static Option<string?> FileOrPipe(string name, string description) =>
        Checked(new Option<string?>(name) { Description = description, HelpName = "FILE" }, allowsDash: true);

    /// <summary>An option that may be repeated, with one value each time.</summary>
    public static Option<string[]> RepeatableText(string name, string description, string helpName) =>
        Checked(new Option<string[]>(name) { Description = description, HelpName = helpName });

    public static Option<bool> Flag(string name, string description) => new(name) { Description = description };

    public static bool IsGiven(this ParseResult arguments, Option option) => arguments.GetResult(option) is { Implicit: false };

    /// <summary>The value on the command line, ignoring the option's default. The command need not have the option.</summary>
    public static T? GivenValue<T>(this ParseResult arguments, Option<T> option) =>
        arguments.IsGiven(option) ? arguments.GetValue(option) : default;

    /// <summary>Rejects paths that the shell did not expand, such as <c>--data=~/data</c>.</summary>
    private static Option<T> Checked<T>(Option<T> option, bool allowsDash = false)
    {
        if (option.HelpName is "FILE" or "DIR")
        {
            option.Validators.Add(result =>
            {
                foreach (var path in result.Tokens)
                {
                    if (!(allowsDash && path.Value == "-") && PathNames.Problem(path.Value) is { } problem)
                        result.AddError($"{option.Name} is '{path.Value}', {problem}; allowed: a literal path");
                }
            });
        }

        return option;
    }

    private static TryParse<int> Narrowed(TryParse<long> parse) => (string text, out int value, out string? problem) =>
    {
        var found = parse(text, out var number, out problem) && number is >= int.MinValue and <= int.MaxValue;
        value = found ? (int)number : default;
        return found;
    };

    private static string ParseChoice(ArgumentResult result, string name, string[] allowed)
    {
        var text = result.Tokens[0].Value;
        if (Words.Find(text, allowed) is { } word)
            return word;
        result.AddError($"{name} is '{text}'; allowed: {string.Join(", ", allowed)}");
        return text;
    }

    private static QuantityOption<T> Number<T>(string name, string description, T defaultValue, T min, T max, Kind<T> kind)
        where T : struct, IComparable<T> => new QuantityOption<T>(name, kind.Unit)
        {
            Description = $"{description} ({kind.Range(min, max)})",
            HelpName = kind.HelpName,
            DefaultValueFactory = _ => defaultValue,
            CustomParser = result => ParseNumber(result, name, min, max, kind) ?? default,
        };

    private static Option<T?> OptionalNumber<T>(string name, string description, T min, T max, Kind<T> kind)
        where T : struct, IComparable<T> => new(name)
        {
            Description = description,
            HelpName = kind.HelpName,
            CustomParser = result => ParseNumber(result, name, min, max, kind),
        };

    private static T? ParseNumber<T>(ArgumentResult result, string name, T min, T max, Kind<T> kind)
        where T : struct, IComparable<T>
    {
        var text = result.Tokens[0].Value;
        if (kind.TryParse(text, out var value, out var problem) && value.CompareTo(min) >= 0 && value.CompareTo(max) <= 0)
            return value;
        result.AddError(
            $"{name} is '{text}'{(problem is null ? "" : $", {problem}")}; allowed: {kind.Description} from {kind.Range(min, max)}");
        return null;
    }

    private sealed class QuantityOption<T>(string name, string unit) : Option<T>(name), IQuantityOption
    {
        public string Unit => unit;
    }

    /// <summary>A numeric unit: its help placeholder, its description in errors, and its parser.</summary>
    private sealed record Kind<T>(string HelpName, string Description, TryParse<T> TryParse, string Unit = "")
    {
        public string Range(T min, T max) => $"{min}{Unit} to {max}{Unit}";
    }
}
