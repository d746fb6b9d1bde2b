using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>The elements of a collection, and what it has that JSON omits: its comparers and its class.</summary>
internal sealed class CollectionTraits
{
    private static readonly Type[] Memories = [typeof(Memory<>), typeof(ReadOnlyMemory<>)];

    private static readonly Type[] Sequences =
    [
        typeof(ImmutableArray<>), typeof(ImmutableList<>), typeof(ImmutableQueue<>), typeof(IImmutableList<>), typeof(IImmutableQueue<>),
        typeof(IEnumerable<>), typeof(IReadOnlyCollection<>), typeof(IReadOnlyList<>), typeof(IList<>), .. Memories,
    ];

    private static readonly Type[] Lists = [typeof(List<>), typeof(Queue<>), typeof(LinkedList<>), typeof(ICollection<>)];

    private static readonly Type[] Keyed =
    [
        typeof(ImmutableSortedSet<>), typeof(ImmutableSortedDictionary<,>), typeof(HashSet<>), typeof(Dictionary<,>), typeof(SortedSet<>),
        typeof(SortedDictionary<,>), typeof(SortedList<,>),
    ];

    private static readonly ConcurrentDictionary<Type, (PropertyInfo Property, object? Default)[]> Comparers = new();
    private static readonly ConcurrentDictionary<Type, (bool IsInert, bool IsHeld, bool IsKeyed)> Classes = new();

    private readonly Type _type;
    private readonly object? _uninitialized;

    public CollectionTraits(JsonTypeInfo json)
    {
        _type = json.Type;
        var kind = KindOf(_type);
        var parts = json.ElementType is null ? _type.GenericTypeArguments : [.. new[] { json.KeyType, json.ElementType }.OfType<Type>()];
        Element = parts is [var single] ? single : typeof(KeyValuePair<,>).MakeGenericType(parts);
        DependsOnValue = !_type.IsSZArray && !Sequences.Contains(kind);
        IsPlain = !DependsOnValue || Lists.Contains(kind) || (Keyed.Contains(kind) && StoredType.IsScalarType(parts[0]));
        IsUnordered = RecordTypes.IsUnordered(_type);
        _uninitialized = kind == typeof(ImmutableArray<>) ? TypedJson.ZeroOf(_type) : null;
    }

    public Type Element { get; }

    /// <summary>Whether every value that <see cref="IsOrdinary"/> is rebuilt from its elements.</summary>
    public bool IsPlain { get; }

    /// <summary>False if the type promises no more than its elements in their order.</summary>
    public bool DependsOnValue { get; }

    /// <summary>Whether the type promises no order of its elements. No row has such a type.</summary>
    public bool IsUnordered { get; }

    public static bool Supports(Type type) => type.IsAssignableTo(typeof(IEnumerable)) || Memories.Contains(KindOf(type));

    public static bool IsOwn(Type type) => !$"{type.Namespace}.".StartsWith("System.", StringComparison.Ordinal);

    /// <summary>Whether enumerating a value is certain to run none of the service's code.</summary>
    public static bool IsInert(object value) => ClassOf(value).IsInert;

    /// <summary>Whether a value holds its elements, instead of computing them.</summary>
    public static bool IsHeld(object value) => ClassOf(value).IsHeld;

    /// <summary>A query runs again if it is enumerated again, and may have effects such as those of <c>NewId</c>.</summary>
    public static bool IsLazy(object value, Type declared) => KindOf(declared) == typeof(IEnumerable<>) && !IsHeld(value);

    public bool IsOrdinary(object value) => !DependsOnValue || (!NeedsItsClass(value) && CustomComparersOf(value) is []);

    /// <summary>Whether a value behaves unlike the class that is read: a subclass, or a set behind an interface of lists.</summary>
    public bool NeedsItsClass(object value) =>
        DependsOnValue
        && (_type.IsInterface ? ClassOf(value).IsKeyed && !IsUnordered : value.GetType() != _type && IsOwn(value.GetType()));

    public bool HasSameComparers(object value, object copy) =>
        !DependsOnValue || CustomComparersOf(value).SequenceEqual(CustomComparersOf(copy));

    public IEnumerable<object?> ElementsOf(object value)
    {
        if (_uninitialized?.Equals(value) == true || IsLazy(value, _type))
            return [];
        var elements = (value as IEnumerable ?? (Array)_type.GetMethod("ToArray")!.Invoke(value, null)!).Cast<object?>();
        if (!ValueConverters.SortsOrdinally(_type) || CustomComparersOf(value) is not [])
            return elements;
        // The default order of strings differs between machines, and must not decide the comparison.
        var key = Element.GetProperty("Key");
        return elements.OrderBy(element => (string?)(key is null ? element : key.GetValue(element)), StringComparer.Ordinal);
    }

    private static Type KindOf(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : type;

    private static (bool IsInert, bool IsHeld, bool IsKeyed) ClassOf(object value) => Classes.GetOrAdd(value.GetType(), type =>
    {
        // The compiler generates the classes <>z__ReadOnly* for collection expressions.
        var isInert = type.IsArray || type.Name.StartsWith("<>z__ReadOnly", StringComparison.Ordinal)
            || Sequences.Concat(Lists).Concat(Keyed).Contains(KindOf(type));
        var contracts = Array.ConvertAll(type.GetInterfaces(), KindOf);
        var isKeyed = contracts.Contains(typeof(ISet<>)) || contracts.Contains(typeof(IDictionary<,>));
        return (isInert, isInert || isKeyed || contracts.Contains(typeof(ICollection)), isKeyed);
    });

    private static Type[] CustomComparersOf(object value)
    {
        Type[] found = [];
        foreach (var (property, usual) in Comparers.GetOrAdd(value.GetType(), ComparersIn))
        {
            if (property.GetValue(value) is { } comparer && comparer != usual && !ReferenceEquals(comparer, StringComparer.Ordinal))
                found = [.. found, comparer.GetType()];
        }

        return found;
    }

    private static (PropertyInfo Property, object? Default)[] ComparersIn(Type type) =>
    [
        .. from property in type.GetProperties(BindingFlags.Instance | BindingFlags.Public)
           where property is { Name: "Comparer" or "KeyComparer" or "ValueComparer", PropertyType.IsGenericType: true }
               && !IsOwn(property.DeclaringType!)
           orderby property.MetadataToken
           let kind = property.PropertyType.GetGenericTypeDefinition()
           let usual = kind == typeof(IComparer<>) ? typeof(Comparer<>) : typeof(EqualityComparer<>)
           select (property, usual.MakeGenericType(property.PropertyType.GenericTypeArguments).GetProperty("Default")!.GetValue(null)),
    ];
}
