using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace HotStuff.Operator;

/// <summary>A command's answer.</summary>
public abstract record CommandAnswer;

/// <summary>Lines streamed until the operator stops them.</summary>
/// <param name="Lines">The lines.</param>
internal sealed record LineStream(IAsyncEnumerable<string> Lines) : CommandAnswer;

/// <summary>Display format of a result.</summary>
public enum ResultShape
{
    /// <summary>An array of strings, one per line.</summary>
    Lines,

    /// <summary>An object, with one property per line.</summary>
    Fields,

    /// <summary>An array of uniform objects, in columns with headers.</summary>
    Table,

    /// <summary>An array of objects without headers: <c>a | b | c</c>.</summary>
    Rows,

    /// <summary>An object with an array <c>items</c>, which is shown in columns with headers.</summary>
    Page,
}

/// <summary>JSON data with its display format.</summary>
public sealed record CommandResult : CommandAnswer
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        // Escape as little as possible, to keep chain names and log lines readable.
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>The display format.</summary>
    public required ResultShape Shape { get; init; }

    /// <summary>Data matching the shape.</summary>
    public required JsonNode Data { get; init; }

    /// <summary>Optional line shown after the data.</summary>
    public string? Note { get; init; }

    /// <summary>Text to show beside some of the lines, by position. It is not part of the data that scripts read as JSON.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<string?>? Remarks { get; init; }

    /// <summary>The columns of a page whose long values the text summarizes. The data stays whole.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<string>? Summarized { get; init; }

    /// <summary>Optional action to run after the answer is sent.</summary>
    [JsonIgnore]
    public Action? Afterwards { get; init; }

    /// <summary>One line.</summary>
    public static CommandResult Line(string line) => Lines([line]);

    /// <summary>Several lines.</summary>
    public static CommandResult Lines(IEnumerable<string> lines, string? note = null) =>
        new() { Shape = ResultShape.Lines, Data = Encode(lines.ToArray()), Note = note };

    /// <summary>An object's properties.</summary>
    public static CommandResult Fields<T>(T data, string? note = null)
        where T : class => new() { Shape = ResultShape.Fields, Data = Encode(data), Note = note };

    /// <summary>A table with one row per object.</summary>
    public static CommandResult Table<T>(IEnumerable<T> rows, string? note = null) =>
        new() { Shape = ResultShape.Table, Data = Encode(rows.ToArray()), Note = note };

    /// <summary>One line per object: <c>a | b | c</c>.</summary>
    public static CommandResult Rows<T>(IEnumerable<T> rows, string? note = null) =>
        new() { Shape = ResultShape.Rows, Data = Encode(rows.ToArray()), Note = note };

    private static JsonNode Encode<T>(T value) => JsonSerializer.SerializeToNode(value, Options)!;
}

/// <summary>A failed command. The one-line message names the given and the allowed input.</summary>
public sealed class CommandProblemException : HotStuffException
{
    /// <summary>Creates the exception.</summary>
    public CommandProblemException(string message, bool isUsage = false)
        : base(message)
    {
        IsUsage = isUsage;
    }

    /// <summary>Whether the syntax was wrong, rather than the execution failing.</summary>
    public bool IsUsage { get; }

    internal static CommandProblemException Usage(string message) => new(message, isUsage: true);
}
