using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>
/// Makes the serializer set the members of a blank record, if its constructor would only assign them. Collecting a constructor's arguments
/// takes a quarter of the time that it needs to read a record.
/// </summary>
internal static class BlankRecords
{
    /// <summary>Returns options that are only for reading, because their contracts no longer show the constructors' parameters.</summary>
    public static JsonSerializerOptions Use(JsonSerializerOptions options)
    {
        var reading = new JsonSerializerOptions(options) { TypeInfoResolver = options.TypeInfoResolver!.WithAddedModifier(StartBlank) };
        reading.MakeReadOnly();
        return reading;
    }

    // UnstoredState skips the types of .NET, which it recognizes by their namespace.
    private static bool HasKnownFields(Type type) =>
        type == typeof(object) || (CollectionTraits.IsOwn(type) && HasKnownFields(type.BaseType!));

    private static void StartBlank(JsonTypeInfo json)
    {
        if (json is not { Kind: JsonTypeInfoKind.Object, Type.IsValueType: false, Properties.Count: > 0 }
            || json.Properties.Any(member => member.AssociatedParameter is null || member.Set is null)
            || !HasKnownFields(json.Type) || !PlainRecords.IsPlain(json) || UnstoredState.Of(json) is not null)
        {
            return;
        }

        var defaults = json.Properties.Select(member => (Set: member.Set!, Value: member.AssociatedParameter!.DefaultValue))
            .Where(member => member.Value is not null)
            .ToArray();
        json.CreateObject = () =>
        {
            var record = RuntimeHelpers.GetUninitializedObject(json.Type);
            foreach (var (set, value) in defaults)
                set(record, value);
            return record;
        };
    }
}
