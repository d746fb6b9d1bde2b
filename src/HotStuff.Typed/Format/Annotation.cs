using System.Reflection;

namespace HotStuff.Typed;

/// <summary>Where the source of a property's type has a question mark: at the type itself, and at its type arguments or element.</summary>
/// <remarks>
/// NullabilityInfoContext cannot tell T from T?, and misreads a generic type whose argument is a struct. Its verdict could also change
/// with the runtime, and this one decides responses. So this reads the compiler's attributes itself.
/// </remarks>
/// <param name="State">The compiler's flag.</param>
/// <param name="Arguments">The annotations of the type arguments, or of an array's element.</param>
/// <param name="Parameter">The position of a type parameter that is not resolved yet.</param>
internal sealed record Annotation(NullabilityState State, Annotation[] Arguments, int? Parameter = null)
{
    public static Annotation Unknown { get; } = new(NullabilityState.Unknown, []);

    /// <summary>The annotation of a property or field, in terms of the type parameters of a record that declares or inherits it.</summary>
    public static Annotation Of(MemberInfo member, Type record)
    {
        var (type, inherited) = WithBases(record, Identity(record)).FirstOrDefault(one => one.Type == member.DeclaringType);
        if (type is null)
            return Unknown;
        var open = DefinitionOf(type).GetMemberWithSameMetadataDefinitionAs(member);
        return Read((open as PropertyInfo)?.PropertyType ?? ((FieldInfo)open).FieldType, open).In(inherited);
    }

    /// <summary>Replaces the type parameters with the arguments of the place where their type is used.</summary>
    public Annotation In(Annotation use)
    {
        if (Parameter is not { } position)
            return Arguments is [] ? this : this with { Arguments = Array.ConvertAll(Arguments, argument => argument.In(use)) };
        var given = position < use.Arguments.Length ? use.Arguments[position] : Unknown;
        return State == NullabilityState.NotNull ? given : given with { State = State };
    }

    /// <summary>The annotation of the elements of a collection, or of a dictionary's values, in terms of its type parameters.</summary>
    public static Annotation OfElements(Type collection, Type element)
    {
        var (type, annotation) = WithBases(collection, Identity(collection))
            .First(one => one.Type.IsArray || one.Type.Namespace?.Split('.')[0] == nameof(System) || one.Type.BaseType is null);
        return type.IsArray || type.GenericTypeArguments.LastOrDefault() == element
            ? annotation.Arguments.LastOrDefault() ?? Unknown
            : Unknown;
    }

    private static Type DefinitionOf(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : type;

    private static Type[] ArgumentsOf(Type type) => type.IsArray ? [type.GetElementType()!] : type.GetGenericArguments();

    private static Annotation Identity(Type type) => Unknown with
    {
        Arguments = [.. ArgumentsOf(type).Select((_, position) => new Annotation(NullabilityState.NotNull, [], position))],
    };

    // The attribute of a class describes its base class.
    private static IEnumerable<(Type Type, Annotation Annotation)> WithBases(Type type, Annotation annotation)
    {
        for (var next = type; next is not null; next = next.BaseType)
        {
            yield return (next, annotation);
            var open = DefinitionOf(next);
            annotation = open.BaseType is { IsGenericType: true } above ? Read(above, open).In(annotation) : Unknown;
        }
    }

    private static Annotation Read(Type declared, MemberInfo owner)
    {
        var (flags, next) = (FlagsOf(owner, "NullableAttribute"), 0);
        for (var context = owner; flags is null && context is not null; context = context.DeclaringType)
            flags = FlagsOf(context, "NullableContextAttribute");
        return ReadNext(declared);

        // Each type has a flag, in the order of the source, except for Nullable and structs that are not generic. One flag stands for all.
        Annotation ReadNext(Type type)
        {
            if (Nullable.GetUnderlyingType(type) is { } inner)
                return ReadNext(inner) with { State = NullabilityState.Nullable };
            if (type is { IsValueType: true, IsGenericType: false, IsGenericParameter: false })
                return Unknown;
            var state = (NullabilityState)(flags is [var all] ? all : flags?.ElementAtOrDefault(next++) ?? 0);
            return type.IsGenericParameter
                ? new Annotation(state, [], type.GenericParameterPosition)
                : new Annotation(state, Array.ConvertAll(ArgumentsOf(type), ReadNext));
        }
    }

    // By name, because a library for an older runtime has its own copy of the attributes.
    private static byte[]? FlagsOf(MemberInfo member, string attribute) => member.GetCustomAttributesData()
        .FirstOrDefault(one => one.AttributeType.FullName == $"System.Runtime.CompilerServices.{attribute}")
        ?.ConstructorArguments[0].Value switch
    {
        byte flag => [flag],
        IEnumerable<CustomAttributeTypedArgument> flags => [.. flags.Select(flag => (byte)flag.Value!)],
        _ => null,
    };
}
