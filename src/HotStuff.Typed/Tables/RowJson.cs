using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>The JSON of a table's rows in one version of the rules.</summary>
internal sealed class RowJson<TRow>
{
    private static readonly ConcurrentDictionary<JsonRules, RowJson<TRow>> Known = new();

    private RowJson(JsonRules rules) => (Rules, Type) = (rules, TypeIn(TypedJson.In(rules)));

    public JsonRules Rules { get; }

    public JsonTypeInfo<TRow> Type { get; }

    public StoredType Stored => field ??= StoredType.Of(typeof(TRow), Rules);

    private JsonTypeInfo<TRow> Reading => field ??= TypeIn(TypedJson.ForReadingIn(Rules));

    public static RowJson<TRow> In(JsonRules rules) => Known.GetOrAdd(rules, key => new RowJson<TRow>(key));

    public TRow Read(byte[] json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, Reading)!;
        }
        catch (Exception exception) when (!RuleFailures.IsOfMachine(exception))
        {
            // The rules can see the exception, which has another text if the record was blank.
            return JsonSerializer.Deserialize(json, Type)!;
        }
    }

    /// <summary>Null if there is no row, or if it cannot be read.</summary>
    /// <remarks>
    /// A constructor can reject a row of an earlier version or format. No index has such a row, and it must not stop the replicas.
    /// </remarks>
    public object? TryRead(byte[]? json)
    {
        try
        {
            return json is null ? null : (object?)Read(json);
        }
        catch (Exception exception) when (!RuleFailures.IsOfMachine(exception))
        {
            return null;
        }
    }

    private static JsonTypeInfo<TRow> TypeIn(JsonSerializerOptions options) => options.GetTypeInfo<TRow>();
}
