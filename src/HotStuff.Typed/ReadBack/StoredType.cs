using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>A type as one version of the rules stores it. It tells which values need no <see cref="RoundTrip"/>.</summary>
/// <remarks>
/// Only a value that would pass the round trip may count as safe. Two builds of a service can differ in which values they read back, and
/// must still give the same responses.
/// </remarks>
internal sealed class StoredType
{
    private static readonly ConcurrentDictionary<(Type Type, JsonRules Rules), StoredType> Known = new();

    private static readonly Type[] Scalars =
    [
        typeof(string), typeof(decimal), typeof(Guid), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan),
        typeof(Int128), typeof(UInt128), typeof(Half),
    ];

    private readonly JsonRules _rules;

    // Whether the type itself is rebuilt exactly, if its parts are.
    private readonly bool _isPlain;

    // These are lazy, because a type may contain itself.
    private readonly Lazy<bool> _isAlwaysSafe;
    private readonly Lazy<(string Path, Func<object, object?> Get, StoredType Type)[]> _members;

    private StoredType(Type type, JsonRules rules)
    {
        _rules = rules;
        Json = TypedJson.In(rules).GetTypeInfo(type);
        IsScalar = IsScalarType(type);
        if (Json.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary || ValueConverters.SortsOrdinally(type))
            Collection = CollectionTraits.Supports(type) ? new CollectionTraits(Json) : null;
        Unstored = UnstoredState.Of(Json);
        _isPlain = IsScalar || type == typeof(byte[]) || type == typeof(ReadOnlyMemory<byte>)
            || (Collection?.IsPlain ?? (Json.Kind == JsonTypeInfoKind.Object && Unstored is null && PlainRecords.IsPlain(Json)));
        _isAlwaysSafe = new(
            () => RecordTypes.Within([type], rules.Version).Select(Other)
                .All(part => part is { _isPlain: true, Collection: null or { DependsOnValue: false } }),
            LazyThreadSafetyMode.PublicationOnly);
        _members = new(
            () =>
            [
                .. RecordTypes.MembersOf(type, rules.Version)
                    .Select(member => ($".{((MemberInfo)member.AttributeProvider!).Name}", member.Get!, Other(member.PropertyType))),
            ],
            LazyThreadSafetyMode.PublicationOnly);
    }

    public JsonTypeInfo Json { get; }

    public bool IsScalar { get; }

    public CollectionTraits? Collection { get; }

    public UnstoredState? Unstored { get; }

    public bool IsAlwaysSafe => _isAlwaysSafe.Value;

    public StoredType Element => field ??= Other(Collection!.Element);

    public bool HasUnorderedPart => Contained.Exists(RecordTypes.IsUnordered);

    private List<Type> Contained => field ??= RecordTypes.Within([Json.Type], _rules.Version);

    public static StoredType Of(Type type, JsonRules rules) =>
        Known.GetOrAdd((Nullable.GetUnderlyingType(type) ?? type, rules), key => new StoredType(key.Type, key.Rules));

    public static bool IsScalarType(Type type) => type.IsPrimitive || type.IsEnum || Scalars.Contains(type);

    public StoredType Other(Type type) => Of(type, _rules);

    /// <summary>Whether the type or one of its parts has a member with this name in JSON.</summary>
    public bool HasMemberNamed(string name) => Contained.Exists(part => Other(part).Json.Properties.Any(member => member.Name == name));

    /// <summary>The subtype that a record has.</summary>
    public StoredType Exactly(object value) =>
        Json.PolymorphismOptions?.DerivedTypes.Any(one => one.DerivedType == value.GetType()) == true ? Other(value.GetType()) : this;

    /// <summary>Whether a value is certain to be read back unchanged, provided that its text is valid.</summary>
    public bool IsSafe(object? value) => DoubtAbout(value) is null;

    /// <summary>The members of a record, or the elements of a collection.</summary>
    public IEnumerable<(string Path, object? Value, StoredType Type)> PartsOf(object value) => Collection is null
        ? Exactly(value)._members.Value.Select(member => (member.Path, member.Get(value), member.Type))
        : Collection.ElementsOf(value).Select(element => ("[]", element, Element));

    /// <summary>Names the first part of a value that is not safe, and says why. It runs none of the service's code.</summary>
    public string? DoubtAbout(object? value)
    {
        if (value is null || IsAlwaysSafe)
            return null;
        if (Collection is not null)
            return DoubtAboutElements(value, Collection);
        var exact = Exactly(value);
        if (!_isPlain || !exact._isPlain)
            return " has code, fields or JSON attributes whose effect only typed format 4 checks";
        foreach (var (path, get, type) in exact._members.Value)
        {
            if (!type.IsAlwaysSafe && type.DoubtAbout(get(value)) is { } doubt)
                return path + doubt;
        }

        return null;
    }

    private string? DoubtAboutElements(object value, CollectionTraits collection)
    {
        if (!_isPlain)
            return $" may not be read back as {RecordTypes.NameOf(Json.Type)}";
        if (!collection.IsOrdinary(value))
            return " may lose its comparer or its class";
        if (Element.IsAlwaysSafe)
            return null;
        if (!CollectionTraits.IsInert(value))
            return " has elements that only typed format 4 checks";
        return collection.ElementsOf(value).Select(Element.DoubtAbout).FirstText() is { } doubt ? $"[]{doubt}" : null;
    }
}
