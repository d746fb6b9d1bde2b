using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.PrivateValues;

/// <summary>Finds the private values in a record. Writing it as JSON reaches them in every collection and subtype.</summary>
internal static class ContainedValues
{
    private static readonly ConcurrentDictionary<Type, bool> MayContain = new();

    private static readonly JsonSerializerOptions Watching = new(TypedJson.In(TypedJson.Latest))
    {
        TypeInfoResolver = TypedJson.In(TypedJson.Latest).TypeInfoResolver!.WithAddedModifier(type =>
        {
            if (type.Type == typeof(PrivateValue))
                type.OnSerializing += value => _found!.Add((PrivateValue)value);
        }),
    };

    [ThreadStatic]
    private static List<PrivateValue>? _found;

    public static IReadOnlyList<PrivateValue> Of(object record)
    {
        if (!MayContain.GetOrAdd(record.GetType(), type => RecordTypes.Within([type], TypedJson.Latest).Contains(typeof(PrivateValue))))
            return [];
        var found = _found = [];
        JsonSerializer.Serialize(Stream.Null, record, record.GetType(), Watching);
        _found = null;
        return found;
    }
}
