using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>The fields of a service's record or collection that belong to no member of its JSON.</summary>
/// <remarks>
/// A private field may be a cache, which a query has filled on one replica only. So a field that differs is a loss only if a member that
/// is not private differs too.
/// </remarks>
internal sealed class UnstoredState(FieldInfo[] fields, MemberInfo[] visible)
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
    private const int MaxDepth = 5;

    /// <summary>Null if a type has no such fields, or has a converter.</summary>
    public static UnstoredState? Of(JsonTypeInfo json)
    {
        if (json.Kind == JsonTypeInfoKind.None || json.Type.IsAbstract)
            return null;
        var stored = json.Properties.Where(one => one.Get is not null).Select(one => (MemberInfo)one.AttributeProvider!).ToList();
        var others = MembersOf(json.Type).Where(member => !stored.Exists(member.HasSameMetadataDefinitionAs)).ToList();
        FieldInfo[] unstored = [.. others.OfType<FieldInfo>().Where(one => !stored.Exists(member => Backs(one, member)))];
        return unstored is [] ? null : new UnstoredState(unstored, [.. others.Where(IsVisible)]);
    }

    public string? Difference(object value, object copy)
    {
        return Array.Exists(fields, Differs) && Array.Find(visible, Differs) is { } lost
            ? $".{lost.Name} would be lost, because it is not stored: make it a parameter or an init property of a record"
            : null;

        bool Differs(MemberInfo member) => ContentOf(member, [value]) != ContentOf(member, [copy]);
    }

    private static IEnumerable<MemberInfo> MembersOf(Type? type) => type is not null && CollectionTraits.IsOwn(type)
        ? type.GetMembers(Declared).OrderBy(member => member.Name, StringComparer.Ordinal).Concat(MembersOf(type.BaseType))
        : [];

    private static bool Backs(FieldInfo field, MemberInfo member) => field.DeclaringType == member.DeclaringType
        && (field.Name == $"<{member.Name}>k__BackingField"
            || (!IsData(member) && field.Name.TrimStart('_').Equals(member.Name, StringComparison.OrdinalIgnoreCase)));

    private static bool IsVisible(MemberInfo member) => member is FieldInfo { IsPrivate: false, IsFamily: false }
        || (member is PropertyInfo { GetMethod: { IsPrivate: false, IsFamily: false } get } && get.GetParameters() is []);

    private static bool IsData(MemberInfo member) =>
        member is not PropertyInfo { GetMethod: { } get } || get.IsDefined(typeof(CompilerGeneratedAttribute));

    /// <summary>Reads a member of the last of the owners.</summary>
    private static string ContentOf(MemberInfo member, object[] owners)
    {
        try
        {
            var value = member is PropertyInfo property
                ? property.GetValue(owners[^1], BindingFlags.DoNotWrapExceptions, null, null, CultureInfo.InvariantCulture)
                : ((FieldInfo)member).GetValue(owners[^1]);
            return TextOf(value, owners);
        }
        catch (Exception exception) when (!RuleFailures.IsOfMachine(exception))
        {
            return exception.GetType().Name;
        }
    }

    /// <summary>Describes a value of any type, even one without JSON. Identities, hash codes and caches have no influence.</summary>
    private static string TextOf(object? value, object[] owners)
    {
        if (value is null or Delegate)
            return "null";
        if (value is DateTimeOffset or DateTime or TimeOnly)
            return string.Create(CultureInfo.InvariantCulture, $"{value:O}");
        if (value is IConvertible or IFormattable or StringBuilder && (value is Enum || !CollectionTraits.IsOwn(value.GetType())))
            return string.Create(CultureInfo.InvariantCulture, $"'{value}'");
        if (owners.Length > MaxDepth || (!value.GetType().IsValueType && owners.Contains(value, ReferenceEqualityComparer.Instance)))
            return "";
        object[] path = [.. owners, value];
        var parts = value switch
        {
            IList list => list.Cast<object?>().Select(element => TextOf(element, path)),
            IEnumerable others when CollectionTraits.IsHeld(value) =>
                others.Cast<object?>().Select(element => TextOf(element, path)).Order(StringComparer.Ordinal),
            IEnumerator => [],
            ITuple tuple => Enumerable.Range(0, tuple.Length).Select(index => TextOf(tuple[index], path)),
            _ => DataOf(value.GetType()).Select(member => ContentOf(member, path)),
        };
        return $"({string.Join(',', parts)})";
    }

    private static IEnumerable<MemberInfo> DataOf(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == typeof(KeyValuePair<,>)
            ? [type.GetProperty("Key")!, type.GetProperty("Value")!]
            : MembersOf(type).Where(member => IsVisible(member) && IsData(member));
}
