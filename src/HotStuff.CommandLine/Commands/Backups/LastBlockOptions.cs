using System.CommandLine;
using System.Globalization;
using HotStuff.Consensus;
using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary>The options that end a restore before the newest block of its copies.</summary>
internal sealed class LastBlockOptions
{
    // A time without a zone would mean different blocks to owners in different places. Reports print the last format.
    private static readonly string[] TimeFormats =
        ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz", "yyyy-MM-dd HH:mm:ss.FFFFFFF 'UTC'"];

    private readonly Option<long?> _toHeight = NewOption.OptionalHeight("--to-height", "Gives up all blocks above this height");
    private readonly Option<string?> _toTime = NewOption.OptionalText(
        "--to-time", "Gives up all blocks after this time, such as 2026-03-02T14:05:00Z", "TIME");

    public Option[] All => [_toHeight, _toTime];

    public RestoreOptions Read(ParseResult arguments) => new()
    {
        ToHeight = arguments.GetValue(_toHeight) is { } height ? new Height(height) : null,
        ToTime = arguments.GetValue(_toTime) is { } time ? ParseTime(time) : null,
    };

    /// <summary>Null unless the text is a time with its zone.</summary>
    public static DateTimeOffset? TimeOf(string text) =>
        DateTimeOffset.TryParseExact(text, TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : null;

    private static DateTimeOffset ParseTime(string text) =>
        TimeOf(text) ?? throw ProblemException.Usage($"--to-time is '{text}'; allowed: a time with its zone, such as 2026-03-02T14:05:00Z");
}
