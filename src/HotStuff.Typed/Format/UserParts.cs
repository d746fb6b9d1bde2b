using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>
/// Finds each <see cref="IUserRequest"/> of a request, at any depth. It watches the deserializer, so it finds exactly those that the rules
/// get, in every collection and subtype.
/// </summary>
internal static class UserParts
{
    private static readonly ConcurrentDictionary<Type, Type[]> Nested = new();
    private static readonly ConcurrentDictionary<Type, int> Since = new();
    private static readonly PropertyInfo User = typeof(IUserRequest).GetProperty(nameof(IUserRequest.User))!;

    [ThreadStatic]
    private static Action<IUserRequest>? _visit;

    /// <summary>The types of the user requests that a request may contain.</summary>
    public static Type[] TypesIn(Type request) => Nested.GetOrAdd(request, static root =>
    {
        var parts = RecordTypes.ElementTypeOf(TypedJson.In(TypedJson.Latest).GetTypeInfo(root)) is { } element
            ? [element]
            : RecordTypes.MembersOf(root, TypedJson.Latest).Select(member => member.PropertyType);
        return [.. RecordTypes.Within(parts, TypedJson.Latest).Where(IsUserRequest)];
    });

    /// <summary>Null unless the request has a part that the deserializer would not show.</summary>
    public static string? Problem(Type request) => Array.Find(TypesIn(request), part => !IsWatched(part)) is { } hidden
        ? $"{hidden.Name} is an IUserRequest within {request.Name}, so it must be a plain record, without a [JsonConverter]"
        : null;

    /// <summary>The version of the rules that has added the property.</summary>
    public static int SinceOf(IUserRequest part) => Since.GetOrAdd(part.GetType(), static type => RecordTypes
        .MembersOf(type, TypedJson.Latest).Where(member => member.AttributeProvider is MemberInfo { Name: nameof(IUserRequest.User) })
        .Select(TypedJson.SinceOf).FirstOrDefault(1));

    public static void SetUser(IUserRequest part, string? name) =>
        User.SetValue(part, name, BindingFlags.DoNotWrapExceptions, binder: null, index: null, culture: null);

    public static void Watch(JsonTypeInfo type)
    {
        if (IsUserRequest(type.Type))
            type.OnDeserialized += part => _visit?.Invoke((IUserRequest)part);
    }

    /// <summary>Deserializes a request, and visits each user request before the record that contains it is constructed.</summary>
    public static object? Read(ReadOnlySpan<byte> json, JsonTypeInfo type, Action<IUserRequest> visit)
    {
        (var outer, _visit) = (_visit, visit);
        try
        {
            var request = JsonSerializer.Deserialize(json, type);
            if (request is IUserRequest whole && type.Kind != JsonTypeInfoKind.Object)
                visit(whole);
            return request;
        }
        finally
        {
            _visit = outer;
        }
    }

    private static bool IsUserRequest(Type type) => type.IsAssignableTo(typeof(IUserRequest));

    private static bool IsWatched(Type type) => TypedJson.In(TypedJson.Latest).GetTypeInfo(type).Kind == JsonTypeInfoKind.Object;
}
