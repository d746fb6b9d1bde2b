using System.Text.Json;
using System.Text.Json.Serialization;

namespace HotStuff.Benchmarks;

/// <summary>Reads definitions of experiments; benchmarks/experiments/README.md describes the format.</summary>
internal static class ExperimentFile
{
    private const int MaxRepeats = 1000;

    private static readonly JsonSerializerOptions Format = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        ReadCommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
    };

    /// <exception cref="ProblemException">The file is unreadable or invalid.</exception>
    public static ExperimentDefinition Load(string path)
    {
        try
        {
            return Parse(BoundedFile.TextOf(BoundedFile.Read(path)), path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            throw ProblemException.Usage($"{path} cannot be read: {e.Message}");
        }
    }

    /// <exception cref="ProblemException">The definition is invalid; the message names <paramref name="path"/>.</exception>
    public static ExperimentDefinition Parse(string text, string path)
    {
        Document document;
        try
        {
            document = JsonSerializer.Deserialize<Document>(text, Format) ?? throw new JsonException("it is null");
        }
        catch (JsonException e)
        {
            throw ProblemException.Usage($"{path} is not a definition of an experiment: {e.Message.Split('\n')[0]}");
        }

        if (!IsFileName(document.Name))
            throw ProblemException.Usage($"{path}: name is '{document.Name}'; allowed: letters, digits, '-' and '_'");
        if (document.Repeats is < 1 or > MaxRepeats)
            throw ProblemException.Usage($"{path}: repeats is {document.Repeats}; allowed: 1 to {MaxRepeats}");
        var axes = document.Axes.Select(axis => AxisOf(axis.Key, axis.Value, path)).ToArray();
        if (axes.FirstOrDefault(axis => axis.Values.Count == 0) is { } empty)
            throw ProblemException.Usage($"{path}: axis {empty.Name} has no values");
        if (axes.FirstOrDefault(axis => axis.Values.DistinctBy(value => value.Label).Count() < axis.Values.Count) is { } ambiguous)
            throw ProblemException.Usage($"{path}: axis {ambiguous.Name} has two values of the same label");
        var definition = new ExperimentDefinition(
            document.Name, document.Description, OptionsOf(document.Options, path), axes, document.Repeats, document.Charts)
        {
            Figures = Array.ConvertAll(document.Figures, name => Metric.Find(name)
                ?? throw ProblemException.Usage($"{path}: figures has '{name}'; allowed: {Metric.Names}")),
        };
        foreach (var chart in definition.Charts)
            Check(chart, definition, path);
        return definition;
    }

    private static void Check(ChartDefinition chart, ExperimentDefinition definition, string path)
    {
        var axes = definition.Axes.Select(axis => axis.Name).ToArray();
        // x may also be one option of a grouped axis.
        var numbers = axes.Concat(
            definition.Axes.SelectMany(axis => axis.Values).SelectMany(value => value.Options).Select(option => option.Name));
        if (!Chart.Kinds.ContainsKey(chart.Kind))
            throw Refused("kind", chart.Kind, string.Join(", ", Chart.Kinds.Keys));
        if (!IsFileName(chart.File))
            throw Refused("file", chart.File, "letters, digits, '-' and '_'");
        if (chart.Series.Concat(chart.Where.Keys).FirstOrDefault(name => !axes.Contains(name, StringComparer.Ordinal)) is { } unknown)
            throw Refused("series", unknown, axes.Length == 0 ? "nothing, as there are no axes" : string.Join(", ", axes));
        if (chart.Y is { } y && Metric.Find(y) is null)
            throw Refused("y", y, Metric.Names);
        if (chart.X is { } x && Metric.Find(x) is null && !numbers.Contains(x, StringComparer.Ordinal))
            throw Refused("x", x, $"an axis or an option of one, or one of {Metric.Names}");
        if (chart.Kind is "lines" or "bars" or "scaling" && (chart.X is null || (chart.Y is null && chart.Kind != "scaling")))
            throw ProblemException.Usage($"{path}: chart {chart.File} of kind {chart.Kind} needs x and y");

        ProblemException Refused(string key, string given, string allowed) =>
            ProblemException.Usage($"{path}: chart {chart.File}: {key} is '{given}'; allowed: {allowed}");
    }

    private static Axis AxisOf(string name, JsonElement[] elements, string path)
    {
        List<AxisValue> values = [];
        foreach (var element in elements)
        {
            var baseline = element.ValueKind == JsonValueKind.Object && element.TryGetProperty("baseline", out var label)
                ? Find(TextOf(label, "baseline", path))
                : null;
            values.Add(ValueOf(name, element, path) with { Baseline = baseline });
        }

        return new Axis(name, values);

        AxisValue Find(string wanted) => values.Find(value => value.Label == wanted && value.Baseline is null)
            ?? throw ProblemException.Usage(
                $"{path}: baseline is '{wanted}'; allowed: the label of an earlier value of axis {name} that has no baseline itself");
    }

    private static AxisValue ValueOf(string axis, JsonElement value, string path)
    {
        if (value.ValueKind != JsonValueKind.Object)
            return new AxisValue(TextOf(value, axis, path), [OptionOf(axis, value, path)]);
        var options = value.EnumerateObject().Where(property => property.Name is not ("label" or "baseline"))
            .Select(property => OptionOf(property.Name, property.Value, path)).ToArray();
        return new AxisValue(
            value.TryGetProperty("label", out var label)
                ? TextOf(label, axis, path)
                : string.Join(' ', options.Select(option => $"{option.Name}={option.Value}")),
            options);
    }

    private static IReadOnlyList<BenchOption> OptionsOf(Dictionary<string, JsonElement> options, string path) =>
    [
        .. options.Where(option => option.Value.ValueKind != JsonValueKind.False)
            .Select(option => OptionOf(option.Key, option.Value, path))
    ];

    private static BenchOption OptionOf(string name, JsonElement value, string path) =>
        new(name, value.ValueKind == JsonValueKind.True ? null : TextOf(value, name, path));

    private static string TextOf(JsonElement value, string name, string path) => value.ValueKind switch
    {
        JsonValueKind.String => value.GetString()!,
        JsonValueKind.Number => value.GetRawText(),
        JsonValueKind.True => "yes",
        _ => throw ProblemException.Usage($"{path}: {name} is {value.GetRawText()}; allowed: a number, a text, or true for a flag"),
    };

    private static bool IsFileName(string name) => name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    private sealed record Document
    {
        public required string Name { get; init; }

        public required string Description { get; init; }

        public Dictionary<string, JsonElement> Options { get; init; } = [];

        public Dictionary<string, JsonElement[]> Axes { get; init; } = [];

        public int Repeats { get; init; } = 1;

        public string[] Figures { get; init; } = ["throughput_rps", "p50_ms", "p99_ms"];

        public ChartDefinition[] Charts { get; init; } = [];
    }
}
