using System.Buffers;
using System.Text;
using System.Text.Json;
using HotStuff.Typed;

namespace HotStuff.Hosting;

/// <summary>Consecutive changes as server-sent events. Immutable, so all streams write the same bytes.</summary>
internal sealed class EventPage
{
    private readonly ChangePosition[] _positions;
    private readonly int[] _ends;
    private readonly byte[] _text;

    /// <summary>Formats at least one change.</summary>
    public EventPage(List<Change> changes, FeedJson records)
    {
        _positions = [.. changes.Select(change => change.Position)];
        _ends = new int[changes.Count];
        var text = new ArrayBufferWriter<byte>();
        foreach (var (index, change) in changes.Index())
        {
            Encoding.UTF8.GetBytes($"event: {change.Name}\ndata: ", text);
            WriteData(change, records, text);
            Encoding.UTF8.GetBytes($"\nid: {change.Position}\n\n", text);
            _ends[index] = text.WrittenCount;
        }

        _text = text.WrittenSpan.ToArray();
    }

    public ChangePosition Last => _positions[^1];

    public ReadOnlyMemory<byte> Text => _text;

    /// <summary>The number of the change before the page.</summary>
    public long After => _positions[0].Number - 1;

    public static void WriteRows(Utf8JsonWriter json, IReadOnlyList<RowChange> rows, FeedJson records)
    {
        json.WriteStartArray("rows");
        foreach (var row in rows)
        {
            json.WriteStartObject();
            json.WriteString("table", row.Table);
            WriteJson(json, "key", row.Key.Span);
            if (!row.IsRemoved)
                WriteJson(json, "row", records.RowOf(row));
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    public ChangePosition PositionOf(long number) => _positions[number - After - 1];

    public ReadOnlyMemory<byte> TextAfter(long number) => number == After ? _text : _text.AsMemory(_ends[number - After - 1]);

    private static void WriteData(Change change, FeedJson records, IBufferWriter<byte> text)
    {
        using var json = new Utf8JsonWriter(text);
        json.WriteStartObject();
        json.WriteNumber("height", change.Height.Number);
        json.WriteString("time", change.Time);
        WriteJson(json, "command", records.CommandOf(change));
        WriteJson(json, "answer", records.AnswerOf(change));
        json.WriteNumber("number", change.Number);
        json.WriteString("position", change.Position.ToString());
        if (change.Version is { } version)
            json.WriteNumber("version", version);
        if (change.IsFromTimer)
            json.WriteBoolean("timer", true);
        if (change.Caller is { } caller)
        {
            json.WriteStartObject("caller");
            json.WriteString("authority", caller.Authority);
            json.WriteString("name", caller.Name);
            json.WriteString("ownerName", caller.OwnerName);
            json.WriteEndObject();
        }

        if (change.Rows is { } rows)
            WriteRows(json, rows, records);
        json.WriteEndObject();
    }

    private static void WriteJson(Utf8JsonWriter json, string name, ReadOnlySpan<byte> value)
    {
        // A client may put line breaks between the tokens of its command, and they would end the event's data.
        if (value.ContainsAny("\r\n"u8))
        {
            var oneLine = value.ToArray().AsSpan();
            oneLine.Replace((byte)'\r', (byte)' ');
            oneLine.Replace((byte)'\n', (byte)' ');
            value = oneLine;
        }

        json.WritePropertyName(name);
        json.WriteRawValue(value, skipInputValidation: true);
    }
}
