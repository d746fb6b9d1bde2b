using System.Buffers.Binary;
using System.Text.Json.Nodes;

namespace HotStuff.StateMachine;

/// <summary>Decodes the commands of the key-value store. <see cref="KeyValueCommand"/> describes their encoding.</summary>
internal sealed class KeyValueViews(KeyValueStore store) : EntryViews(store, ((IStoredMachine)store).Store)
{
    // A client can put any key, so no state is foreign for certain.
    public override StateOrigin? Origin =>
        ChargedStore!.Entries is var entries && HasKeyFrom(entries, []) && !LooksTyped(entries) ? StateOrigin.Own : StateOrigin.Uncertain;

    public override (string? Name, JsonNode? Arguments) Decode(ReadOnlySpan<byte> command) => command switch
    {
        [] => ("noop", null),
        [(byte)KeyValueOperation.Noop, .. var payload] => ("noop", Shown.Text(payload)),
        [(byte)KeyValueOperation.Get, .. var key] => ("get", new JsonObject { ["key"] = Shown.Text(key) }),
        [(byte)KeyValueOperation.Delete, .. var key] => ("delete", new JsonObject { ["key"] = Shown.Text(key) }),
        [(byte)KeyValueOperation.Put, .. var rest] when Fields(rest, "key", "value") is { } put => ("put", put),
        [(byte)KeyValueOperation.CompareAndSwap, 0, .. var rest] when Fields(rest, "key", "value") is { } put => ("put-if-absent", put),
        [(byte)KeyValueOperation.CompareAndSwap, 1, .. var rest] when Fields(rest, "key", "expected", "value") is { } swap => ("cas", swap),
        [(byte)KeyValueOperation.Increment, .. { Length: >= 8 } rest] =>
            ("incr", new JsonObject { ["key"] = Shown.Text(rest[8..]), ["delta"] = BinaryPrimitives.ReadInt64BigEndian(rest) }),
        [(byte)KeyValueOperation.Scan, .. { Length: >= 4 } rest] when Fields(rest[4..], "from", "before") is { } scan =>
            ("scan", WithLimit(scan, BinaryPrimitives.ReadInt32BigEndian(rest))),
        _ => base.Decode(command),
    };

    // An absent key and a lost compare-and-swap are ordinary results.
    public override RefusalReason? RefusalIn(ReadOnlySpan<byte> result) =>
        result is [>= (byte)KeyValueStatus.NotANumber and <= (byte)KeyValueStatus.QuotaExceeded]
            ? new RefusalReason("refused", ((KeyValueStatus)result[0]).ToString(), Detail: null)
            : null;

    /// <summary>Reads fields with a length, and a last field without one; null if the bytes are malformed.</summary>
    private static JsonObject? Fields(ReadOnlySpan<byte> bytes, params ReadOnlySpan<string> names)
    {
        var fields = new JsonObject();
        foreach (var name in names[..^1])
        {
            if (!KeyValueFields.TryRead(ref bytes, out var field))
                return null;
            fields[name] = Shown.Text(field);
        }

        fields[names[^1]] = Shown.Text(bytes);
        return fields;
    }

    private static JsonObject WithLimit(JsonObject scan, int limit)
    {
        scan["limit"] = limit;
        return scan;
    }
}
