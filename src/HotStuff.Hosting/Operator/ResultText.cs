using System.Text.Json;
using System.Text.Json.Nodes;

namespace HotStuff.Operator;

/// <summary>Formats untrusted results as lines without control characters.</summary>
internal static class ResultText
{
    private const int HashDigits = 64;
    private const int ShownDigits = 8;
    private const int RemarkColumn = 32;

    /// <summary>Formats a result. Data that do not match its shape are omitted.</summary>
    public static IEnumerable<string> Lines(CommandResult result)
    {
        var lines = result.Shape switch
        {
            ResultShape.Lines => WithRemarks(Items(result.Data).Select(Shown), result.Remarks ?? []),
            ResultShape.Fields => Aligned(
                [.. Properties(result.Data).Where(field => !IsUnnamedMember(field)).Select(field =>
                    (IReadOnlyList<Cell>)[new Cell(Words(field.Key)), new Cell(Shown(field.Value))])]),
            ResultShape.Table => Table(result.Data),
            ResultShape.Page => PageText.Lines(result.Data, result.Summarized ?? []),
            _ => Items(result.Data).Select(row => string.Join(" | ", Properties(row).Select(field => Shown(field.Value)))),
        };
        return result.Note is { } note ? lines.Append(Clean(note)) : lines;
    }

    /// <summary>Neutralizes control characters, which could manipulate a terminal.</summary>
    public static string Clean(string text) => PlainText.Of(text);

    private static IEnumerable<string> WithRemarks(IEnumerable<string> lines, IReadOnlyList<string?> remarks) =>
        lines.Select((line, index) => remarks.ElementAtOrDefault(index) is { } remark ? $"{line,-RemarkColumn}  {Clean(remark)}" : line);

    private static IEnumerable<string> Table(JsonNode data)
    {
        var rows = Items(data).Select(row => Properties(row).ToArray()).ToArray();
        if (rows.Length == 0)
            return [];
        if (rows.All(row => row.Any(IsUnnamedMember)))
            rows = [.. rows.Select(row => row.Where(field => !IsUnnamedMember(field)).ToArray())];
        IReadOnlyList<Cell> names = [.. rows[0].Select(field => new Cell(Words(field.Key)))];
        return Aligned(
            [names, .. rows.Select(row =>
                (IReadOnlyList<Cell>)[.. row.Select(field => new Cell(Shown(field.Value), IsNumber(field.Value)))])]);
    }

    private static IEnumerable<string> Aligned(IReadOnlyList<IReadOnlyList<Cell>> rows)
    {
        if (rows.Count == 0)
            yield break;
        var widths = Enumerable.Range(0, rows.Max(row => row.Count))
            .Select(column => rows.Max(row => column < row.Count ? row[column].Text.Length : 0))
            .ToArray();
        foreach (var row in rows)
            yield return string.Join("  ", row.Select((cell, column) =>
                cell.IsRight ? cell.Text.PadLeft(widths[column]) : cell.Text.PadRight(widths[column]))).TrimEnd();
    }

    // A chain with one owner has no names, and would show a column of dashes.
    private static bool IsUnnamedMember(KeyValuePair<string, JsonNode?> field) => field is { Key: "member" or "leaderMember", Value: null };

    private static JsonArray Items(JsonNode? node) => node as JsonArray ?? [];

    private static JsonObject Properties(JsonNode? node) => node as JsonObject ?? [];

    private static bool IsNumber(JsonNode? value) => value?.GetValueKind() == JsonValueKind.Number;

    private static string Shown(JsonNode? value) => value switch
    {
        null => "-",
        JsonArray array => $"[{string.Join(',', array.Select(Shown))}]",
        _ => value.GetValueKind() switch
        {
            JsonValueKind.True => "yes",
            JsonValueKind.False => "no",
            JsonValueKind.String => Short(Clean(value.GetValue<string>())),
            _ => Clean(value.ToJsonString()),
        },
    };

    /// <summary>Abbreviates hashes as logs do.</summary>
    private static string Short(string text) =>
        text.Length == HashDigits && text.All(char.IsAsciiHexDigitLower) ? text[..ShownDigits] : text;

    /// <summary>Splits a camel-case name.</summary>
    internal static string Words(string name) =>
        Clean(string.Concat(name.Select(letter => char.IsAsciiLetterUpper(letter) ? $" {char.ToLowerInvariant(letter)}" : $"{letter}")));

    private readonly record struct Cell(string Text, bool IsRight = false);
}
