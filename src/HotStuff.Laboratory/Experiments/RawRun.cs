using System.Globalization;
using System.Text.Json;

namespace HotStuff.Laboratory;

/// <summary>One run's result, as stored in <c>raw/</c>.</summary>
internal sealed record RawRun
{
    public required string Experiment { get; init; }

    /// <summary>Value labels by axis.</summary>
    public required IReadOnlyDictionary<string, string> Labels { get; init; }

    /// <summary>Counted from 1.</summary>
    public required int Repeat { get; init; }

    /// <summary>The arguments of <c>bench</c>.</summary>
    public required IReadOnlyList<string> Arguments { get; init; }

    public required DateTimeOffset MeasuredAt { get; init; }

    public required string Machine { get; init; }

    /// <summary>Null if the run succeeded.</summary>
    public string? Failure { get; init; }

    /// <summary>Null if the run aborted.</summary>
    public BenchReport? Report { get; init; }

    /// <summary>Null if the run aborted.</summary>
    public LatencyRecorder? Latencies { get; init; }

    /// <summary>The measurement window in equal time slots.</summary>
    public IReadOnlyList<TimelineRow> Slots { get; init; } = [];

    public double SlotSeconds { get; init; }

    /// <exception cref="ProblemException">The file is unreadable or malformed.</exception>
    public static RawRun Load(string path)
    {
        try
        {
            return JsonSerializer.Deserialize<RawRun>(File.ReadAllText(path), JsonReport.Format) ?? throw new JsonException("it is null");
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            throw new ProblemException($"{path} is not the result of a run ({e.Message.Split('\n')[0]}); remove it to run it again");
        }
    }

    /// <summary>Writes the file atomically.</summary>
    public void Save(string path)
    {
        var unfinished = path + ".tmp";
        File.WriteAllText(unfinished, JsonReport.ToText(this) + "\n");
        File.Move(unfinished, path, overwrite: true);
    }

    /// <summary>The numeric value of an option or axis, or null.</summary>
    public double? Number(string name)
    {
        var option = Arguments.SkipWhile(word => word != $"--{name}").Skip(1).FirstOrDefault();
        return double.TryParse(option ?? Labels.GetValueOrDefault(name), NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
    }

    public bool Has(IEnumerable<KeyValuePair<string, string>> labels) =>
        labels.All(label => Labels.GetValueOrDefault(label.Key) == label.Value);

    public string Series(IReadOnlyList<string> axes) =>
        string.Join(", ", axes.Select(axis => Label(axis, Labels.GetValueOrDefault(axis, "?"))));

    // A bare number would be ambiguous.
    private static string Label(string axis, string value) => value.Length > 0 && char.IsAsciiDigit(value[0]) ? $"{axis} {value}" : value;
}
