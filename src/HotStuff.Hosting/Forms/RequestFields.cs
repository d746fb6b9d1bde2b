using System.Collections;
using System.ComponentModel;
using System.Globalization;
using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json.Serialization.Metadata;
using HotStuff.Typed;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.Extensions.Primitives;

namespace HotStuff.Hosting;

/// <summary>
/// Checks the fields of a form or a query string as strictly as <see cref="StrictRequests"/> checks JSON. ASP.NET Core would ignore a
/// misspelled field, take the first of two values, fill in a zero, or read a time in its own zone.
/// </summary>
internal sealed class RequestFields
{
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

    private readonly Dictionary<string, StringValues> _unread = new(StringComparer.OrdinalIgnoreCase);

    public RequestFields(IEnumerable<KeyValuePair<string, StringValues>> fields)
    {
        foreach (var (name, values) in fields)
        {
            // A page's form may repeat a value of its route.
            var earlier = _unread.GetValueOrDefault(name);
            _unread[name] = earlier == values ? values : StringValues.Concat(earlier, values);
        }
    }

    /// <summary>Whether the type is a request or a part of one, and has a field for each of its properties.</summary>
    public static bool IsRecord(Type type) => RequestTypes.IsRequestOrPart(type) && !IsValue(type) && ElementOf(type) is null;

    /// <summary>The fields that a parameter may take, if it is not the request.</summary>
    public static IEnumerable<string> NamesOf(ParameterInfo parameter) =>
        NamesOf(NameOf(parameter, parameter.Name!), parameter.ParameterType);

    public static IEnumerable<string> NamesOf(string name, Type type) =>
        IsValue(type) ? [name] : [name, .. type.GetProperties().Select(property => NameOf(property, property.Name))];

    /// <summary>Describes the first problem; null if there is none.</summary>
    /// <param name="record">The request, or a part of one.</param>
    /// <param name="path">What precedes the names of its fields; empty for nothing.</param>
    /// <param name="others">The fields of the route's other parameters.</param>
    /// <param name="isFlat">Whether it is bound as <c>[AsParameters]</c>, which finds missing values itself.</param>
    public string? Problem(Type record, string path, IEnumerable<string> others, bool isFlat = false)
    {
        var problem = MembersOf(record).Where(member => !isFlat || IsValue(ElementOf(member.PropertyType) ?? member.PropertyType))
            .Select(member => ProblemOf(member, path, needsValue: !isFlat, depth: 0))
            .FirstText();
        // The fields of frameworks begin with an underscore, such as the antiforgery token.
        var unknown = _unread.Keys.FirstOrDefault(name => path.Length > 0
            ? IsWithin(name, path)
            : !name.StartsWith('_') && !others.Any(other => name.Equals(other, AnyCase) || IsWithin(name, other)));
        return problem ?? (unknown is null ? null : $"The field '{unknown}' is not a property of {record.Name}.");
    }

    private static bool IsWithin(string name, string path) =>
        name.StartsWith(path, AnyCase) && name.AsSpan(path.Length) is ['.' or '[', ..];

    private static bool IsValue(Type type) => (Nullable.GetUnderlyingType(type) ?? type) is var plain
        && (plain == typeof(byte[]) || TypeDescriptor.GetConverter(plain).CanConvertFrom(typeof(string))
            || plain.GetMember("TryParse", BindingFlags.Public | BindingFlags.Static).Length > 0
            || plain.GetInterface(typeof(IParsable<>).Name) is not null);

    private static JsonTypeInfo ContractOf(Type type) => RecordTypes.ContractOf(type, TypedJson.In(TypedJson.Latest));

    private static Type? ElementOf(Type type) => IsValue(type) ? null : RecordTypes.ElementTypeOf(ContractOf(type));

    private static IEnumerable<JsonPropertyInfo> MembersOf(Type type) => RecordTypes.MembersOf(ContractOf(type).Type, TypedJson.Latest);

    private static object[] AttributesOf(ICustomAttributeProvider? place) => place?.GetCustomAttributes(inherit: true) ?? [];

    private static string NameOf(ICustomAttributeProvider? place, string name) => AttributesOf(place)
        .Select(attribute => (attribute as IModelNameProvider)?.Name ?? (attribute as DataMemberAttribute)?.Name)
        .FirstText() ?? name;

    private static bool HasOtherSource(object attribute) =>
        attribute is IFromRouteMetadata or IFromHeaderMetadata or IFromBodyMetadata or IFromServiceMetadata;

    private string? ProblemOf(JsonPropertyInfo member, string record, bool needsValue, int depth)
    {
        var (declared, parameter) = ((MemberInfo)member.AttributeProvider!, member.AssociatedParameter);
        if (AttributesOf(declared).Concat(AttributesOf(parameter?.AttributeProvider)).Any(HasOtherSource))
            return null;
        var name = NameOf(parameter?.AttributeProvider, NameOf(declared, declared.Name));
        var path = record.Length == 0 ? name : $"{record}.{name}";
        var isRequired = needsValue && !member.IsSetNullable && member.ShouldSerialize is null
            && parameter is not { HasDefaultValue: true, IsMemberInitializer: false };
        // ASP.NET Core binds only properties, so the items of a tuple would stay zero.
        return declared is PropertyInfo ? ProblemOf(member.PropertyType, path, isRequired, depth)
            : isRequired ? $"'{path}' can only be sent as JSON."
            : null;
    }

    private string? ProblemOf(Type type, string path, bool isRequired, int depth)
    {
        if (IsValue(type))
            return ProblemOfValue(type, path, isRequired);
        if (depth > TypedJson.MaxRowDepth)
            return $"The field '{path}' is nested too deeply.";
        // A form has no way to send an empty list.
        if (ElementOf(type) is { } element)
            return ProblemOfElements(type, element, path, depth);
        return isRequired || _unread.Keys.Any(name => IsWithin(name, path))
            ? MembersOf(type).Select(member => ProblemOf(member, path, needsValue: true, depth + 1)).FirstText()
            : null;
    }

    private string? ProblemOfValue(Type type, string path, bool isRequired)
    {
        _unread.Remove(path, out var values);
        // A checkbox comes with a hidden field, which says false.
        if (values.Count > 1 && !((Nullable.GetUnderlyingType(type) ?? type) == typeof(bool) && values is ["true", "false"]))
            return $"The field '{path}' is repeated.";
        if (values.Count == 0 || (string.IsNullOrWhiteSpace(values[0]) && type != typeof(string)))
            return isRequired ? $"The field '{path}' is missing." : null;
        return ProblemOfText(type, path, values[0]);
    }

    private static string? ProblemOfText(Type type, string path, string? text) => (Nullable.GetUnderlyingType(type) ?? type) switch
    {
        var time when time == typeof(DateTimeOffset) && !OffsetConverter.HasOffset(text) =>
            $"The time in '{path}' needs its offset, as in 2027-01-31T12:00:00Z.",
        // Parsing would skip a comma, so that 12,50 became 1250, and would combine the numbers of two names.
        var plain when Type.GetTypeCode(plain) is >= TypeCode.SByte and <= TypeCode.Decimal && text?.Contains(',', AnyCase) == true
            && !plain.IsDefined(typeof(FlagsAttribute), inherit: false) =>
            $"The field '{path}' has a comma. A decimal number needs a point.",
        _ => null,
    };

    private string? ProblemOfElements(Type type, Type element, string path, int depth)
    {
        if (IsValue(element) && _unread.Remove(path, out var values))
            return values.Select(text => ProblemOfText(element, path, text)).FirstText();
        // Binding stops at a gap in the numbers, so the later elements stay unread here too.
        var isKeyed = _unread.Remove($"{path}.index", out var listed) || type.IsAssignableTo(typeof(IDictionary));
        var given = _unread.Keys.Where(name => name.StartsWith($"{path}[", AnyCase))
            .Select(name => name[(path.Length + 1)..].Split(']')[0])
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var keys = !isKeyed ? Enumerable.Range(0, given.Count).Select(index => index.ToString(CultureInfo.InvariantCulture))
            : listed.Count > 0 ? listed.OfType<string>()
            : given;
        return keys.Select(key => ProblemOf(element, $"{path}[{key}]", isRequired: true, depth + 1)).FirstText();
    }
}
