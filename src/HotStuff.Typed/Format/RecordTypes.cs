using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>Finds the types that records contain. Rejects types with lossy or machine-dependent JSON.</summary>
internal static class RecordTypes
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    // The iteration order of these types may depend on hash codes, which differ between processes.
    private static readonly Type[] Unordered =
    [
        typeof(ImmutableDictionary<,>), typeof(IImmutableDictionary<,>), typeof(ImmutableHashSet<>), typeof(IImmutableSet<>),
        typeof(ConcurrentDictionary<,>), typeof(ConcurrentBag<>), typeof(FrozenDictionary<,>), typeof(FrozenSet<>), typeof(Hashtable),
        typeof(IReadOnlyDictionary<,>), typeof(IDictionary<,>), typeof(IReadOnlySet<>), typeof(ISet<>),
    ];

    private static readonly Type[] SortedByCulture = [typeof(SortedDictionary<,>), typeof(SortedList<,>), typeof(SortedSet<>)];

    // ValueConverters sorts these types ordinally if their keys are plain strings.
    private static readonly Type[] SortedImmutable = [typeof(ImmutableSortedDictionary<,>), typeof(ImmutableSortedSet<>)];

    private static readonly Type[] Stacks =
        [typeof(Stack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>), typeof(ConcurrentStack<>)];

    /// <summary>Returns the roots and all types that they contain in a version, without duplicates.</summary>
    public static List<Type> Within(IEnumerable<Type> roots, int version) => Within(roots, version, follows: _ => true);

    /// <summary>The members of a record in a version, in JSON order.</summary>
    public static IEnumerable<JsonPropertyInfo> MembersOf(Type type, int version) =>
        TypedJson.In(version).GetTypeInfo(type).Properties.Where(member => member.Get is not null && TypedJson.SinceOf(member) <= version);

    public static IEnumerable<JsonDerivedType> DerivedFrom(Type type, int version) =>
        TypedJson.In(version).GetTypeInfo(type).PolymorphismOptions?.DerivedTypes ?? [];

    /// <summary>The subtype with a discriminator; the type itself if there is none.</summary>
    public static Type SubtypeNamed(string name, JsonTypeInfo type) => type.PolymorphismOptions?.DerivedTypes
        .FirstOrDefault(one => Convert.ToString(one.TypeDiscriminator, CultureInfo.InvariantCulture) == name).DerivedType ?? type.Type;

    /// <summary>The subtype that a value's discriminator names; the type itself if it has none.</summary>
    public static JsonTypeInfo SubtypeOf(JsonElement value, JsonTypeInfo type)
    {
        if (type.PolymorphismOptions is not { } subtypes || value.ValueKind != JsonValueKind.Object
            || !value.TryGetProperty(subtypes.TypeDiscriminatorPropertyName, out var tag))
        {
            return type;
        }

        var name = tag.ValueKind == JsonValueKind.Number ? tag.GetInt32().ToString(CultureInfo.InvariantCulture) : tag.ToString();
        return ContractOf(SubtypeNamed(name, type), type.Options);
    }

    public static JsonTypeInfo ContractOf(Type part, JsonSerializerOptions options) =>
        options.GetTypeInfo(Nullable.GetUnderlyingType(part) ?? part);

    // A collection with a converter of its own has no element type.
    public static Type? ElementTypeOf(JsonTypeInfo type) =>
        ValueConverters.SortsOrdinally(type.Type) ? type.Type.GenericTypeArguments[^1] : type.ElementType;

    /// <summary>Describes the first problem of a type, ignoring the types that it contains; null if there is none.</summary>
    public static string? Problem(Type type, int latestVersion) =>
        MachineDependence(type) ?? Unreadable(type) ?? VersionProblem(type, latestVersion) ?? LostField(type);

    /// <summary>The first loss of data in a type or its parts. It is the only problem of a value that no replica reads.</summary>
    /// <remarks>A member's own converter may store a type that has no usable JSON without it.</remarks>
    public static string? LossWithin(Type root)
    {
        var types = Within([root], TypedJson.Latest, follows: member => member.CustomConverter is null);
        return types.Select(type => (Unreadable(type) ?? LostField(type)) is { } loss ? PlaceOf(type) + loss : null).FirstText();

        string? PlaceOf(Type part) => (
            from owner in types.TakeWhile(type => type != part)
            where HasOwnFields(owner)
            from member in MembersOf(owner, TypedJson.Latest)
            where Within([member.PropertyType], TypedJson.Latest, follows: _ => false).Contains(part)
            select $"at {NameOf(owner)}.{((MemberInfo)member.AttributeProvider!).Name}, ").FirstOrDefault();
    }

    public static bool IsUnordered(Type type) => Unordered.Contains(KindOf(type));

    public static string NameOf(Type type) => NameOf(type, _ => null);

    /// <summary>Uses the other name of each type that has one.</summary>
    public static string NameOf(Type type, Func<Type, string?> other) => other(type)
        ?? (Nullable.GetUnderlyingType(type) is { } inner ? $"{NameOf(inner, other)}?"
        : type.IsArray ? $"{NameOf(type.GetElementType()!, other)}[]"
        : type.IsGenericType ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(of => NameOf(of, other)))}>"
        : type.Name);

    public static string? FirstText(this IEnumerable<string?> texts) => texts.OfType<string>().FirstOrDefault();

    private static List<Type> Within(IEnumerable<Type> roots, int version, Func<JsonPropertyInfo, bool> follows)
    {
        var found = roots.Distinct().ToList();
        for (var i = 0; i < found.Count; i++)
            found.AddRange([.. PartsOf(found[i], version, follows).Except(found)]);
        return found;
    }

    private static Type KindOf(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : type;

    private static string? MachineDependence(Type type)
    {
        if (IsUnordered(type) || (SortedByCulture.Contains(KindOf(type)) && HasText(type.GenericTypeArguments[0])))
            return $"{NameOf(type)} has another order on each replica: use ImmutableSortedDictionary or ImmutableSortedSet";
        if (SortedImmutable.Contains(KindOf(type)) && type.GenericTypeArguments[0].GenericTypeArguments.Any(HasText))
            return $"{NameOf(type)} is sorted by each machine's culture: use plain strings as keys, or a table";
        return type == typeof(DateTime) ? "DateTime is read in each machine's time zone: use DateTimeOffset or DateOnly" : null;
    }

    private static string? Unreadable(Type type)
    {
        if (Stacks.Contains(KindOf(type)))
            return $"{NameOf(type)} is read back in reverse: use ImmutableArray";
        if (type == typeof(object))
            return "a property of type object cannot be read back: give it its type";
        return OwnContractOf(type) switch
        {
            // Its cases would escape these checks.
            { Kind: JsonTypeInfoKind.Union } =>
                $"{NameOf(type)} is a union, whose JSON does not name its case: use an abstract record with [JsonDerivedType]",
            { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null, CreateObject: null, ConstructorAttributeProvider: null } =>
                $"{NameOf(type)} cannot be read back: give it one public constructor, or name its subtypes with [JsonDerivedType]",
            _ => null,
        };
    }

    private static JsonTypeInfo? OwnContractOf(Type type) =>
        type.IsEnum || Nullable.GetUnderlyingType(type) is not null ? null : TypedJson.In(TypedJson.Latest).GetTypeInfo(type);

    private static bool HasOwnFields(Type type) => OwnContractOf(type) is { Kind: JsonTypeInfoKind.Object } && !type.IsAbstract;

    private static string? VersionProblem(Type type, int latestVersion)
    {
        if (type.IsEnum)
            return TypedJson.ValuesOf(type, TypedJson.Latest).Select(value => Late(value.Name, TypedJson.SinceOf(value))).FirstText();
        if (Nullable.GetUnderlyingType(type) is not null)
            return null;
        var members = MembersOf(type, TypedJson.Latest).ToList();
        return members.Select(OfMember).Append(Late(null, TypedJson.SinceOf(type))).FirstText()
            ?? (HasOwnFields(type) ? IgnoredSince(type, members) : null);

        string? OfMember(JsonPropertyInfo member)
        {
            var (name, since) = (((MemberInfo)member.AttributeProvider!).Name, TypedJson.SinceOf(member));
            if (member.CustomConverter is not null)
                return $"{type.Name}.{name} has a [JsonConverter], which cannot be versioned: remove it; "
                    + "enums are already written as names";
            if (since == 1)
                return null;
            if (member.AssociatedParameter is not { IsMemberInitializer: false } parameter)
                return type.IsAbstract ? null : Misplaced(type, name);
            return parameter.HasDefaultValue || parameter.IsNullable
                ? Late(name, since)
                : $"{type.Name}.{name} has [Since], so older data lacks it: make it optional, with a default such as null";
        }

        string? Late(string? member, int since) => since > latestVersion
            ? $"{type.Name}{(member is null ? "" : $".{member}")} has [Since({since})]: override LatestVersion, which is {latestVersion}"
            : null;
    }

    private static bool HasText(Type type) => type == typeof(string) || type.GenericTypeArguments.Any(HasText);

    private static string Misplaced(Type type, string member) =>
        $"[Since] of {type.Name}.{member} belongs on a parameter of {type.Name}'s own constructor; a struct also needs [JsonConstructor]";

    private static IEnumerable<Type> WithBases(Type type) => type.BaseType is { } above ? WithBases(above).Prepend(type) : [type];

    private static JsonPropertyInfo? Named(List<JsonPropertyInfo> members, string? name) =>
        members.Find(member => ((MemberInfo)member.AttributeProvider!).Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    private static string? IgnoredSince(Type type, List<JsonPropertyInfo> members) => WithBases(type)
        .SelectMany(one => one.GetConstructors(Own)).SelectMany(constructor => constructor.GetParameters())
        .Where(parameter => TypedJson.SinceOf(parameter) > (Named(members, parameter.Name) is { } member ? TypedJson.SinceOf(member) : 1))
        .Select(parameter => Misplaced(type, parameter.Name!))
        .FirstOrDefault();

    private static string? LostField(Type type)
    {
        // Stored rows may have this type. Its owner's name is not part of its value.
        if (type == typeof(ChangeCaller) || !HasOwnFields(type))
            return null;
        var members = MembersOf(type, TypedJson.Latest).ToList();
        // The compiler names the field of a property <Name>k__BackingField.
        var fields = WithBases(type).SelectMany(one => one.GetFields(Own))
            .Select(one => one.Name.TrimStart('<', '_').Split('>')[0]).ToList();
        return fields.Count > members.Count && fields.Find(field => Named(members, field) is null) is { } lost
            ? $"{NameOf(type)}.{lost} would be lost: make it a parameter of a record, an init property, or computed with =>"
            : null;
    }

    private static IEnumerable<Type> PartsOf(Type type, int version, Func<JsonPropertyInfo, bool> follows)
    {
        if (Nullable.GetUnderlyingType(type) is { } inner)
            return [inner];
        var json = TypedJson.In(version).GetTypeInfo(type);
        return json.Kind switch
        {
            JsonTypeInfoKind.Object =>
            [
                .. MembersOf(type, version).Where(follows).Select(member => member.PropertyType),
                .. DerivedFrom(type, version).Select(derived => derived.DerivedType),
            ],
            JsonTypeInfoKind.None => type.GenericTypeArguments,
            _ => new[] { json.KeyType, json.ElementType }.OfType<Type>(),
        };
    }
}
