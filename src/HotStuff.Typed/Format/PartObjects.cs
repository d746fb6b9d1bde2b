using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>
/// Finds the objects with a <see cref="NeedsPartAttribute"/> in a record. It watches the serializer, so it finds exactly those that are
/// stored, in every collection and subtype.
/// </summary>
internal static class PartObjects
{
    private static readonly ConcurrentDictionary<Type, bool> HasPlace = new();

    [ThreadStatic]
    private static List<object>? _found;

    /// <summary>A type's own converter hides its members, and may still write such an object.</summary>
    public static bool MayBeIn(Type record) => HasPlace.GetOrAdd(record, root => RecordTypes.Within([root], TypedJson.Latest)
        .Exists(type => IsOfPart(type) || (!type.IsEnum && type.IsDefined(typeof(JsonConverterAttribute), inherit: false))));

    public static void Watch(JsonTypeInfo type)
    {
        if (IsOfPart(type.Type))
            type.OnSerializing += value => _found?.Add(value);
    }

    /// <summary>Writes a record's JSON, and adds its objects to a list, if there is one.</summary>
    public static byte[] Write(object? record, JsonTypeInfo type, JsonText text, List<object>? found)
    {
        (var outer, _found) = (_found, found);
        try
        {
            return TypedJson.Write(record, type, text);
        }
        finally
        {
            _found = outer;
        }
    }

    private static bool IsOfPart(Type type) => type.IsDefined(typeof(NeedsPartAttribute), inherit: false);
}
