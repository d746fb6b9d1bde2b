using System.Globalization;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>Describes tables and records in one version of the rules, for a contract file or the <see cref="StoredContract"/>.</summary>
/// <remarks>
/// The stored lines are part of typed format 6, and the same for all builds that store the same bytes. So they number the service's types,
/// whose names may change.
/// </remarks>
internal sealed class ContractLines
{
    private readonly List<ITable> _tables;
    private readonly List<Type> _types;
    private readonly int _version;
    private readonly bool _isStored;

    public ContractLines(List<ITable> tables, IEnumerable<Type> records, int version, bool isStored)
    {
        (_tables, _version, _isStored) = (tables, version, isStored);
        var keys = tables.SelectMany(table => IndexesOf(table).Select(index => index.KeyFormat).Prepend(table.KeyFormat));
        _types = RecordTypes.Within([.. tables.Select(RowOf), .. records, .. keys.SelectMany(key => key.Enums)], version).FindAll(HasLine);
    }

    public IEnumerable<string> All => _tables.SelectMany(LinesOf).Concat(_types.Select(LineOf));

    private static Type RowOf(ITable table) => table.GetType().GenericTypeArguments[1];

    private static string Default(object? value) => value is IConvertible or Guid or TimeSpan ? $" = {Text(value)}" : "";

    private static string? Text(object? value) => Convert.ToString(value, CultureInfo.InvariantCulture);

    private static object? InitialValueOf(JsonPropertyInfo member)
    {
        try
        {
            var json = TypedJson.In(TypedJson.Latest).GetTypeInfo(member.DeclaringType);
            var constructor = json.ConstructorAttributeProvider as ConstructorInfo;
            var record = constructor?.Invoke([.. constructor.GetParameters().Select(one => TypedJson.ZeroOf(one.ParameterType))]);
            return record is null ? null : member.Get!(record);
        }
        catch (TargetInvocationException)
        {
            // The record's constructor rejects empty arguments, so the member's value cannot be found this way.
            return null;
        }
    }

    /// <summary>Describes the attributes that change the JSON in ways that the line would not otherwise show.</summary>
    private static string OptionsOf(ICustomAttributeProvider owner) => string.Concat(owner.GetCustomAttributes(inherit: true).Select(
        attribute => attribute switch
        {
            FlagsAttribute => " [flags]",
            JsonNumberHandlingAttribute numbers => $" [{numbers.Handling}]",
            JsonIgnoreAttribute ignore => $" [{ignore.Condition}]",
            JsonUnmappedMemberHandlingAttribute unknown => $" [{unknown.UnmappedMemberHandling}]",
            _ => "",
        }));

    private JsonTypeInfo JsonOf(Type type) => TypedJson.In(_version).GetTypeInfo(type);

    private IEnumerable<StoredIndex> IndexesOf(ITable table) =>
        table.Indexes.Where(index => index.Declaration.Since <= _version).OrderBy(index => index.Declaration.Name, StringComparer.Ordinal);

    /// <summary>The name of a collection class of the service does not show its elements.</summary>
    private bool HasLine(Type type) => type.IsEnum || (Nullable.GetUnderlyingType(type) is null && type != typeof(Nothing)
        && (JsonOf(type).Kind == JsonTypeInfoKind.Object
            || (_isStored && type is { IsArray: false, IsGenericType: false } && JsonOf(type).ElementType is not null)));

    private string? NumberOf(Type type) => _isStored && _types.IndexOf(type) is >= 0 and var index ? $"#{Text(index + 1)}" : null;

    private string NameOf(Type type) => RecordTypes.NameOf(type, NumberOf);

    private string ShortNameOf(Type type) => NumberOf(type) ?? type.Name;

    private IEnumerable<string> LinesOf(ITable table)
    {
        yield return $"table {table.Name}: {table.KeyFormat.Describe(ShortNameOf)} -> {NameOf(RowOf(table))}";
        foreach (var index in IndexesOf(table))
        {
            var (many, unique) = (index.Declaration.HasManyKeys ? "many " : "", index.Declaration.IsUnique ? " unique" : "");
            yield return $"index {index.Declaration.Name} of {table.Name}: {many}{index.KeyFormat.Describe(ShortNameOf)}{unique}";
        }
    }

    private string LineOf(Type type)
    {
        if (type.IsEnum)
        {
            var values = TypedJson.ValuesOf(type, _version).Select(value => $"{value.Name} = {Text(value.GetRawConstantValue())}");
            return $"type {ShortNameOf(type)}: {string.Join(", ", values)}{OptionsOf(type)}";
        }

        var json = JsonOf(type);
        if (json.ElementType is { } element)
            return $"type {NameOf(type)}: {(json.KeyType is { } key ? $"{NameOf(key)} -> " : "")}{NameOf(element)}";
        var members = RecordTypes.MembersOf(type, _version).Select(Describe);
        var subtypes = RecordTypes.DerivedFrom(type, _version)
            .Select(one => $" or {Text(one.TypeDiscriminator)} {ShortNameOf(one.DerivedType)}");
        var tag = json.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        return $"{(type.IsValueType ? "struct" : "type")} {NameOf(type)}({string.Join(", ", members)})"
            + $"{string.Concat(subtypes)}{(tag is null ? "" : $" by {tag}")}{OptionsOf(type)}";
    }

    private string Describe(JsonPropertyInfo member)
    {
        var options = OptionsOf(member.AttributeProvider!);
        // An initial value may differ between machines, and a stored row lacks the member only if an option has left it out.
        var showsInitialValue = !_isStored || options.Length > 0;
        return $"{member.Name}: {NameOf(member.PropertyType)}{(member.IsSetNullable && !member.PropertyType.IsValueType ? "?" : "")}"
            + member.AssociatedParameter switch
            {
                null or { IsMemberInitializer: true } when member.IsRequired => " required",
                null or { IsMemberInitializer: true } => $" init{Default(showsInitialValue ? InitialValueOf(member) : null)}",
                { HasDefaultValue: true } parameter => Default(TypedJson.DefaultOf(parameter)),
                _ => "",
            }
            + options;
    }
}
