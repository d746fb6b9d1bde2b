using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Metadata;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>Recognizes records that only hold their members. No code or attribute of theirs can reject or change what is read.</summary>
internal static class PlainRecords
{
    public static bool IsPlain(JsonTypeInfo json)
    {
        if (json.Type.IsGenericType && json.Type.GetGenericTypeDefinition() == typeof(KeyValuePair<,>))
            return true;
        if (json.PolymorphismOptions is { } subtypes && (subtypes.DerivedTypes.Any(one => one.TypeDiscriminator is null)
            || subtypes.UnknownDerivedTypeHandling != JsonUnknownDerivedTypeHandling.FailSerialization))
        {
            return false;
        }

        return json.Type.IsAbstract || (
            json.Properties.All(IsPlain) && HasPlainAttributes(json.Type) && UnboundParameterOf(json) is null
            && json.Type.GetInterfaces().All(contract => contract.Namespace != typeof(IJsonOnDeserialized).Namespace)
            && (json.CreateObject is not null || (json.ConstructorAttributeProvider is ConstructorInfo used && OnlyAssigns(used))));
    }

    public static string? UnboundParameterOf(JsonTypeInfo json) => (json.ConstructorAttributeProvider as ConstructorInfo)?.GetParameters()
        .FirstOrDefault(parameter => json.Properties.All(member => member.AssociatedParameter?.Position != parameter.Position))?.Name;

    // In a polymorphic record, the reader takes a name that starts with $ for metadata.
    private static bool IsPlain(JsonPropertyInfo member) => !member.Name.StartsWith('$')
        && member.AttributeProvider is MemberInfo declared && HasPlainAttributes(declared)
        && (member.IsSetNullable || !member.IsGetNullable)
        && (declared is not PropertyInfo property
            || property.GetAccessors(nonPublic: true).All(accessor => accessor.IsDefined(typeof(CompilerGeneratedAttribute))));

    private static bool HasPlainAttributes(MemberInfo member) => member.GetCustomAttributes<JsonAttribute>().All(attribute =>
        attribute is JsonPropertyNameAttribute or JsonPropertyOrderAttribute or JsonRequiredAttribute or JsonIncludeAttribute
            or JsonDerivedTypeAttribute or JsonPolymorphicAttribute);

    /// <summary>
    /// Whether a constructor only passes each parameter to the member or base parameter of the same name, and constants to other members.
    /// Reflection does not show this, so it reads the instructions. Any unknown instruction gives false.
    /// </summary>
    private static bool OnlyAssigns(MethodBase constructor)
    {
        var (owner, code) = (constructor.DeclaringType!, constructor.GetMethodBody()?.GetILAsByteArray() ?? []);
        if (owner == typeof(object))
            return true;
        var names = Array.ConvertAll(constructor.GetParameters(), parameter => parameter.Name);
        var unused = names.ToHashSet(StringComparer.OrdinalIgnoreCase);
        List<string?> loaded = [];
        for (var at = 0; at < code.Length;)
        {
            switch ((ILOpCode)code[at++])
            {
                case ILOpCode.Nop or ILOpCode.Ldarg_0 or (>= ILOpCode.Ldnull and <= ILOpCode.Ldc_i4_8):
                    break;
                case ILOpCode.Ldc_i4_s:
                    at++;
                    break;
                case ILOpCode.Ldc_i4 or ILOpCode.Ldstr or ILOpCode.Ldsfld:
                    at += sizeof(int);
                    break;
                case >= ILOpCode.Ldarg_1 and <= ILOpCode.Ldarg_3 and var load:
                    loaded.Add(names[load - ILOpCode.Ldarg_1]);
                    break;
                case ILOpCode.Ldarg_s when code[at] > 0:
                    loaded.Add(names[code[at++] - 1]);
                    break;
                case ILOpCode.Stfld or ILOpCode.Call:
                    var token = BinaryPrimitives.ReadInt32LittleEndian(code.AsSpan(at));
                    var targets = TargetsOf(constructor.Module.ResolveMember(token, owner.GenericTypeArguments, null));
                    if (targets?.Intersect(names, unused.Comparer).SequenceEqual(loaded, unused.Comparer) != true
                        || (loaded.Count > 0 && loaded.Count != targets.Length))
                    {
                        return false;
                    }

                    unused.ExceptWith(loaded);
                    loaded.Clear();
                    at += sizeof(int);
                    break;
                case var other:
                    return other == ILOpCode.Ret && unused.Count == 0;
            }
        }

        return false;
    }

    // The compiler names the field of a property <Name>k__BackingField.
    private static string?[]? TargetsOf(MemberInfo? member) => member switch
    {
        FieldInfo field => [field.Name.TrimStart('<').Split('>')[0]],
        ConstructorInfo above when OnlyAssigns(above) => Array.ConvertAll(above.GetParameters(), parameter => parameter.Name),
        _ => null,
    };
}
