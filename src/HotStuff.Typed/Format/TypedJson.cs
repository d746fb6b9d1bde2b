using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>How JSON has text beyond ASCII, the special characters of HTML, and four doubles.</summary>
internal enum JsonText
{
    Utf8,

    /// <summary>As in typed formats 2 to 4. See <see cref="PinnedDoubles"/>.</summary>
    Utf8WithPinnedDoubles,

    /// <summary>As in typed format 1, which has those doubles too.</summary>
    Escaped,
}

/// <summary>What decides how a record is read.</summary>
/// <param name="Version">The version of the rules.</param>
/// <param name="FillsLists">Whether an absent list is empty. Before typed format 3 it is uninitialized, which rules can observe.</param>
/// <param name="MaxDepth">The levels of a response. Before typed format 5 it has no more than a row.</param>
internal readonly record struct JsonRules(int Version, bool FillsLists = true, int MaxDepth = TypedJson.MaxResponseDepth);

/// <summary>
/// The JSON format of records in each version of the rules. Members of later versions are treated as unknown, just as an older binary
/// treats them. These options determine the bytes of every user's state (docs/internals/typed-encoding.md).
/// </summary>
internal static class TypedJson
{
    /// <summary>The version that clients serialize with. They omit members of later versions that have their default value.</summary>
    public const int Latest = int.MaxValue;

    /// <summary>The levels of a row or a request.</summary>
    public const int MaxRowDepth = 64;

    /// <summary>Leaves room for a page or a record around the deepest row.</summary>
    public const int MaxResponseDepth = 2 * MaxRowDepth;

    private static readonly ConcurrentDictionary<JsonRules, JsonSerializerOptions> ByRules = new();

    private static readonly ConcurrentDictionary<JsonRules, JsonSerializerOptions> ReadingByRules = new();

    private static readonly JsonSerializerOptions Lenient =
        BlankRecords.Use(new(In(Latest)) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip });

    public static JsonSerializerOptions In(int version) => In(new JsonRules(version));

    public static JsonSerializerOptions In(JsonRules rules) => ByRules.GetOrAdd(rules, Create);

    /// <inheritdoc cref="BlankRecords.Use"/>
    public static JsonSerializerOptions ForReadingIn(JsonRules rules) => ReadingByRules.GetOrAdd(rules, key => BlankRecords.Use(In(key)));

    public static byte[] Write(
        object? value, JsonTypeInfo type, JsonText text, int maxDepth = MaxRowDepth, ReadOnlySpan<byte> head = default)
    {
        if (text == JsonText.Escaped)
            return PinnedDoubles.Shorten([.. head, .. JsonSerializer.SerializeToUtf8Bytes(value, type)], head.Length, type);
        using var json = JsonBuffer.Rent(maxDepth);
        JsonSerializer.Serialize(json.Writer, value, type);
        byte[] written = [.. head, .. json.Written];
        return text == JsonText.Utf8 ? written : PinnedDoubles.Shorten(written, head.Length, type);
    }

    /// <summary>Makes a web API's options accept the values that replicas accept, and write them in the same form.</summary>
    /// <remarks>Quoted numbers, and names in another case or order, are allowed: callers rely on them, and they change no value.</remarks>
    public static void Align(JsonSerializerOptions web)
    {
        web.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
        web.AllowDuplicateProperties = false;
        web.AllowOutOfOrderMetadataProperties = true;
        web.RespectRequiredConstructorParameters = true;
        web.RespectNullableAnnotations = true;
        web.IncludeFields = true;
        web.Converters.Add(new ValueConverters(Latest));
        web.Converters.Add(new OffsetConverter());
        web.TypeInfoResolver = (web.TypeInfoResolver ?? new DefaultJsonTypeInfoResolver()).WithAddedModifier(RequireValues);
    }

    /// <summary>Makes a web API require the properties of a type that replicas require.</summary>
    public static void RequireValues(JsonTypeInfo type)
    {
        foreach (var member in type.Properties.Where(MayBeAbsent))
            member.IsRequired = false;
        // The host would fill in a zero, and the replicas would then see a complete request.
        foreach (var member in type.Properties.Where(IsSetAfterConstruction))
            member.IsRequired |= !member.IsSetNullable;
        StructParameters.Respect(type);
        AbsentLists.ReadAsEmpty(type, staysAbsent: true);
        AbsentLists.WriteAsEmpty(type);
        if (type.Kind == JsonTypeInfoKind.Object && type.Type.IsAssignableTo(typeof(IUserRequest)))
            type.OnDeserialized += RequireNoUser;
    }

    /// <summary>Deserializes for a client, which may be older than the rules, so unknown members are ignored.</summary>
    public static T ReadLeniently<T>(ReadOnlySpan<byte> json) => JsonSerializer.Deserialize<T>(json, Lenient)!;

    public static int SinceOf(ICustomAttributeProvider? member) =>
        member?.GetCustomAttributes(typeof(SinceAttribute), inherit: false) is [SinceAttribute since] ? since.Version : 1;

    public static int SinceOf(JsonPropertyInfo member) =>
        Math.Max(SinceOf(member.AttributeProvider), SinceOf(member.AssociatedParameter?.AttributeProvider));

    /// <summary>An enum's values in a version, in the order of their declaration.</summary>
    public static IEnumerable<FieldInfo> ValuesOf(Type type, int version) => type.GetFields(BindingFlags.Public | BindingFlags.Static)
        .Where(value => SinceOf(value) <= version)
        .OrderBy(value => value.MetadataToken);

    /// <summary>The value of a constructor's parameter when the JSON lacks it.</summary>
    public static object? DefaultOf(JsonParameterInfo parameter) => DefaultOf(parameter.ParameterType, parameter.DefaultValue);

    public static object? DefaultOf(Type parameter, object? declared)
    {
        var type = Nullable.GetUnderlyingType(parameter) ?? parameter;
        return declared is null ? ZeroOf(parameter) : type.IsEnum ? Enum.ToObject(type, declared) : declared;
    }

    public static object? ZeroOf(Type type) => type.IsValueType ? Activator.CreateInstance(type) : null;

    private static JsonSerializerOptions Create(JsonRules rules)
    {
        var options = new JsonSerializerOptions(JsonSerializerDefaults.Strict)
        {
            IncludeFields = true,
            MaxDepth = rules.MaxDepth,
            PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
            TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(type => Adjust(type, rules)),
            Converters = { new ValueConverters(rules.Version), new OffsetConverter(), new VersionConverter(), new FillableSets() },
        };
        options.MakeReadOnly();
        return options;
    }

    private static void Adjust(JsonTypeInfo type, JsonRules rules)
    {
        var version = rules.Version;
        foreach (var later in type.PolymorphismOptions?.DerivedTypes.Where(one => SinceOf(one.DerivedType) > version).ToList() ?? [])
            type.PolymorphismOptions!.DerivedTypes.Remove(later);
        if (type.PolymorphismOptions is { DerivedTypes.Count: 0 })
            type.PolymorphismOptions = null;
        if (type.Kind != JsonTypeInfoKind.Object)
            return;
        PartObjects.Watch(type);
        UserParts.Watch(type);
        if (type is { PolymorphismOptions: null, Type.IsSealed: false })
            type.OnSerializing += value => RequireExact(value, type.Type);
        foreach (var member in type.Properties.ToList())
        {
            // Computed properties are not data, so a new binary may add them.
            if (member.Set is null && member.AssociatedParameter is null)
                type.Properties.Remove(member);
            else if (SinceOf(member) > version)
                Hide(member);
            else
                LeaveOutDefault(member, version);
        }

        if (rules.FillsLists)
            AbsentLists.ReadAsEmpty(type, staysAbsent: version == Latest);
    }

    private static void RequireNoUser(object request)
    {
        if (request is IUserRequest { User: not null })
            throw new JsonException("The body must not set 'user', which comes from the request's authentication.");
    }

    private static void RequireExact(object value, Type declared)
    {
        if (value.GetType() != declared)
            throw new JsonException($"{value.GetType().Name} would be read back as {declared.Name}: name it with [JsonDerivedType].");
    }

    private static void Hide(JsonPropertyInfo member)
    {
        member.ShouldSerialize = (_, _) => false;
        member.IsRequired = false;
        member.CustomConverter = (JsonConverter)Activator.CreateInstance(typeof(Unknown<>).MakeGenericType(member.PropertyType))!;
    }

    /// <summary>
    /// Omits nulls, and the default values of members of later versions, so that the old rules accept a new client's commands.
    /// </summary>
    private static void LeaveOutDefault(JsonPropertyInfo member, int version)
    {
        if (!MayBeAbsent(member))
            return;
        var absent = DefaultOf(member.AssociatedParameter!);
        member.IsRequired = false;
        member.ShouldSerialize = version == Latest && AbsentLists.MarkerOf(member) is { } marker
            ? (_, value) => !Equals(value, absent) && !Equals(value, marker)
            : (_, value) => !Equals(value, absent);
    }

    private static bool IsSetAfterConstruction(JsonPropertyInfo member) =>
        member is { Set: not null, ShouldSerialize: null, IsExtensionData: false, AssociatedParameter: null };

    private static bool MayBeAbsent(JsonPropertyInfo member) => member.AssociatedParameter is { IsMemberInitializer: false } parameter
        && (SinceOf(member) != 1 || (DefaultOf(parameter) is null && parameter.IsNullable));

    private sealed class Unknown<T> : JsonConverter<T>
    {
        public override bool HandleNull => true;

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => throw new JsonException();

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => throw new JsonException();
    }
}
