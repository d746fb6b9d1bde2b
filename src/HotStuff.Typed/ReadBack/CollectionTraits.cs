using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>The elements of a collection, and what it has that JSON omits: comparers, and the members of a subclass.</summary>
internal sealed class CollectionTraits
{
    private static readonly Type[] Sequences =
    [
        typeof(ImmutableArray<>), typeof(ImmutableList<>), typeof(ImmutableQueue<>), typeof(IImmutableList<>), typeof(IImmutableQueue<>),
        typeof(IEnumerable<>), typeof(IReadOnlyCollection<>), typeof(IReadOnlyList<>), typeof(IList<>),
    ];

    private static readonly Type[] Lists = [typeof(List<>), typeof(Queue<>), typeof(LinkedList<>), typeof(ICollection<>)];

    private static readonly Type[] Keyed =
    [
        typeof(ImmutableSortedSet<>), typeof(ImmutableSortedDictionary<,>), typeof(HashSet<>), typeof(Dictionary<,>), typeof(SortedSet<>),
        typeof(SortedDictionary<,>), typeof(SortedList<,>),
    ];

    private static readonly ConcurrentDictionary<Type, (PropertyInfo Property, object? Default)[]> Comparers = new();

    private readonly Type _type;
    private readonly object? _uninitialized;

    public CollectionTraits(JsonTypeInfo json)
    {
        _type = json.Type;
        var kind = _type.IsGenericType ? _type.GetGenericTypeDefinition() : _type;
        var parts = json.ElementType is null ? _type.GenericTypeArguments : [.. new[] { json.KeyType, json.ElementType }.OfType<Type>()];
        Element = parts is [var single] ? single : typeof(KeyValuePair<,>).MakeGenericType(parts);
        DependsOnValue = !_type.IsSZArray && !Sequences.Contains(kind);
        IsPlain = !DependsOnValue || Lists.Contains(kind) || (Keyed.Contains(kind) && StoredType.IsScalarType(parts[0]));
        _uninitialized = kind == typeof(ImmutableArray<>) ? TypedJson.ZeroOf(_type) : null;
        foreach (var member in _type.GetMembers(BindingFlags.Instance | BindingFlags.Public).Where(one => IsOwn(one.DeclaringType!)))
        {
            if (member is FieldInfo field)
                OwnMembers.Add((field.Name, field.FieldType, field.GetValue));
            else if (member is PropertyInfo { GetMethod: { } get } property && get.GetParameters() is []
                && (property.CanWrite || get.IsDefined(typeof(CompilerGeneratedAttribute))))
                OwnMembers.Add((property.Name, property.PropertyType, property.GetValue));
        }
    }

    public Type Element { get; }

    /// <summary>Whether every value that <see cref="IsOrdinary"/> is rebuilt from its elements.</summary>
    public bool IsPlain { get; }

    /// <summary>False if the type promises no more than its elements in their order.</summary>
    public bool DependsOnValue { get; }

    public List<(string Name, Type Type, Func<object, object?> Get)> OwnMembers { get; } = [];

    /// <summary>A query runs again if it is enumerated again, and may have effects such as those of <c>NewId</c>.</summary>
    public static bool IsLazy(object value, Type declared) =>
        declared.IsGenericType && declared.GetGenericTypeDefinition() == typeof(IEnumerable<>) && value is not ICollection;

    public bool IsOrdinary(object value) => !DependsOnValue || (!IsSubclass(value) && CustomComparersOf(value) is []);

    public bool IsSubclass(object value) => DependsOnValue && !_type.IsInterface && value.GetType() != _type && IsOwn(value.GetType());

    public bool HasSameComparers(object value, object copy) =>
        !DependsOnValue || CustomComparersOf(value).SequenceEqual(CustomComparersOf(copy));

    public IEnumerable<object?> ElementsOf(object value)
    {
        if (_uninitialized?.Equals(value) == true || IsLazy(value, _type))
            return [];
        var elements = ((IEnumerable)value).Cast<object?>();
        if (!ValueConverters.SortsOrdinally(_type) || CustomComparersOf(value) is not [])
            return elements;
        // The default order of strings differs between machines, and must not decide the comparison.
        var key = Element.GetProperty("Key");
        return elements.OrderBy(element => (string?)(key is null ? element : key.GetValue(element)), StringComparer.Ordinal);
    }

    private static bool IsOwn(Type type) => !$"{type.Namespace}.".StartsWith("System.", StringComparison.Ordinal);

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
