using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>
/// Operations that look like pure functions, but depend on the processor, the operating system or the process
/// (docs/reference/analyzer.md).
/// </summary>
internal static class PlatformRules
{
    public static readonly DiagnosticDescriptor Vectors = Rules.Rule(
        6, "Vector instructions", "depends on the processor's vector instructions: use a loop, or Sum(x => x), which adds in order");

    public static readonly DiagnosticDescriptor Unicode = Rules.Rule(
        7,
        "Unicode rules",
        "depends on the Unicode tables of the operating system or runtime: use StringComparer.Ordinal, or System.Text.Ascii for casing");

    public static readonly DiagnosticDescriptor Timeout = Rules.Rule(
        8, "Regex timeout", "can time out on one replica and match on another: use RegexOptions.NonBacktracking without a timeout");

    public static readonly DiagnosticDescriptor HashOrder = Rules.Rule(
        9, "Hash order", "depends on hash codes, which differ between processes: sort by the element or key, or use a sorted collection");

    public static readonly DiagnosticDescriptor LineEnds = Rules.Rule(
        10, "Line ends", "has other line ends on Windows: write \"\\n\", set it as the writer's NewLine, or use ToJsonString or GetValue");

    public static readonly DiagnosticDescriptor Host = Rules.Rule(
        11, "Operating system", "depends on the operating system: use plain string operations, or let the client compute the value");

    public static readonly DiagnosticDescriptor Processor = Rules.Rule(
        12, "Processor arithmetic", "may differ between processors, such as x64 and arm64: use decimal or integers");

    public static readonly DiagnosticDescriptor[] All = [Vectors, Unicode, Timeout, HashOrder, LineEnds, Host, Processor];

    private static readonly string[] SortedTypes =
        ["SortedSet", "SortedDictionary", "SortedList", "ImmutableSortedSet", "ImmutableSortedDictionary"];

    /// <summary>The rule that an operation violates, and the name to show in the diagnostic.</summary>
    public static (DiagnosticDescriptor Rule, string Name)? Check(IOperation operation) => operation switch
    {
        _ when UseOfVectors(operation) is { } name => (Vectors, name),
        _ when (DefaultOrderOfStrings(operation) ?? UseOfUnicode(operation)) is { } name => (Unicode, name),
        _ when RegexWithTimeout(operation) is { } name => (Timeout, name),
        IInvocationOperation call when UseOfHashOrder(call) is { } name => (HashOrder, name),
        _ when LineEndRule.Check(operation) is { } name => (LineEnds, name),
        _ when OperatingSystemRule.Check(operation) is { } name => (Host, name),
        _ when ProcessorRule.Check(operation) is { } name => (Processor, name),
        _ => null,
    };

    private static string? UseOfVectors(IOperation operation)
    {
        if (Rules.MemberOf(operation)?.ContainingType is { Name: "Vector" } type && Rules.NamespaceOf(type) == "System.Numerics")
            return type.Name;
        // Sum checks each vector lane for overflow, and the number of lanes decides which elements share one.
        return operation is IInvocationOperation { Arguments.Length: 1 } sum
            && LinqMethodOf(sum) == "Sum"
            && sum.Type?.SpecialType is SpecialType.System_Int32 or SpecialType.System_Int64
            && MayBeArrayOrList(SourceOf(sum))
            ? "The overflow check of Sum"
            : null;
    }

    private static bool MayBeArrayOrList(IOperation source) =>
        source.Type is { TypeKind: TypeKind.Array or TypeKind.Interface or TypeKind.TypeParameter } or { Name: "List" }
        && LinqMethodOf(source) is not ("Select" or "SelectMany" or "Where")
        && Rules.UnorderedType(source) is null
        && Rules.MemberOf(source)?.ContainingType?.Name != "Table";

    private static string? DefaultOrderOfStrings(IOperation operation) => operation switch
    {
        ICollectionExpressionOperation when IsSortedByText(operation.Type) => $"{operation.Type!.Name} of strings",
        IFieldReferenceOperation { Field.Name: "Empty" } when IsSortedByText(operation.Type) && !GetsComparer(operation) =>
            $"{operation.Type!.Name} of strings",
        IInvocationOperation { TargetMethod.ContainingType: { IsStatic: true, Name: "ImmutableSortedDictionary" } } call
            when IsSortedByText(call.Type) && !Rules.HasRules(call.Arguments) && !GetsComparer(call) =>
            "ImmutableSortedDictionary of strings",
        IInvocationOperation call when LinqMethodOf(call) is "MaxBy" or "MinBy"
            && Rules.HasText(call.TargetMethod.TypeArguments.Last()) && !Rules.HasRules(call.Arguments) =>
            $"{call.TargetMethod.Name} of strings",
        IPropertyReferenceOperation { Property: { Name: "Default", ContainingType: { Name: "Comparer" } comparer } }
            when Rules.HasText(comparer.TypeArguments.FirstOrDefault()) => "The default comparer of strings",
        _ => null,
    };

    private static bool IsSortedByText(ITypeSymbol? type) =>
        (type?.Name == "Builder" ? type.ContainingType : type) is INamedTypeSymbol named
        && SortedTypes.Contains(named.Name)
        && Rules.HasText(named.TypeArguments.FirstOrDefault());

    private static bool GetsComparer(IOperation collection) =>
        collection.Parent is IInvocationOperation { TargetMethod.Name: "WithComparer" or "WithComparers" };

    private static string? UseOfUnicode(IOperation operation)
    {
        if (Rules.MemberOf(operation) is not { ContainingType: { } type } member
            || !Rules.NamespaceOf(type).StartsWith("System", StringComparison.Ordinal))
        {
            return null;
        }

        var usesUnicode = (type.Name, member.Name) switch
        {
            ("StringComparison" or "StringComparer", "InvariantCulture" or "InvariantCultureIgnoreCase") => true,
            ("StringComparison" or "StringComparer", "OrdinalIgnoreCase") => !ComparesWithAscii(operation),
            ("StringComparer", "Create") or ("CompareInfo" or "IdnMapping", _) or ("TextInfo", "ToTitleCase") => true,
            ("String" or "StringNormalizationExtensions", "Normalize" or "IsNormalized") => true,
            ("String" or "Char" or "Rune" or "MemoryExtensions" or "TextInfo", _) =>
                member.Name is "ToUpper" or "ToLower" or "ToUpperInvariant" or "ToLowerInvariant" || TakesCulture(member),
            _ => false,
        };
        return usesUnicode ? $"{type.Name}.{member.Name}" : null;
    }

    // Formatting and parsing take an IFormatProvider instead, and are safe with the invariant culture.
    private static bool TakesCulture(ISymbol member) =>
        member is IMethodSymbol method && method.Parameters.Any(parameter => parameter.Type.Name == "CultureInfo");

    // Ordinal casing never maps another character to ASCII.
    private static bool ComparesWithAscii(IOperation comparison) =>
        comparison.Parent is IArgumentOperation { Parent: IInvocationOperation call }
        && call.Arguments.Any(argument => argument.Parameter?.Name is "value" or "a" or "b"
            && argument.Value.ConstantValue.Value is string text
            && text.All(character => character < 128));

    private static string? RegexWithTimeout(IOperation operation) => operation switch
    {
        IArgumentOperation { Parameter: { Name: "matchTimeout", ContainingType.Name: "Regex" } } timeout
            when Rules.MemberOf(timeout.Value)?.Name is not ("InfiniteMatchTimeout" or "InfiniteTimeSpan") => "A Regex with a timeout",
        IInvocationOperation { Instance.Type.Name: "RegularExpressionAttribute" } => "RegularExpressionAttribute",
        IInvocationOperation { TargetMethod.ContainingType.Name: "Validator", Arguments.Length: > 0 } validation
            when SourceOf(validation).Type?.GetMembers().SelectMany(member => member.GetAttributes()).Any(HasTimeout) == true =>
            "[RegularExpression]",
        IInvocationOperation or IPropertyReferenceOperation
            when Rules.MemberOf(operation)!.GetAttributes().Any(IsGeneratedWithTimeout) => "A Regex with a timeout",
        _ => null,
    };

    // The attribute's default is two seconds.
    private static bool HasTimeout(AttributeData attribute) => attribute.AttributeClass?.Name == "RegularExpressionAttribute"
        && !attribute.NamedArguments.Any(argument => argument is { Key: "MatchTimeoutInMilliseconds", Value.Value: -1 });

    private static bool IsGeneratedWithTimeout(AttributeData attribute) => attribute.AttributeClass?.Name == "GeneratedRegexAttribute"
        && attribute.ConstructorArguments.Any(argument => argument is { Kind: TypedConstantKind.Primitive, Value: int and not -1 });

    /// <summary>Sorting keeps the order of ties. The order of a sum decides its rounding, and whether it overflows.</summary>
    private static string? UseOfHashOrder(IInvocationOperation call) => LinqMethodOf(call) switch
    {
        "Sum" when HashedTypeOf(SourceOf(call)) is { } name => $"The rounding or overflow of a Sum over {name}",
        "OrderBy" or "OrderByDescending" when HashedTypeOf(SourceOf(call)) is { } name && !BreaksTies(call) =>
            $"The order of ties in {name}",
        _ => null,
    };

    private static string? HashedTypeOf(IOperation source)
    {
        while (source is IInvocationOperation call && LinqMethodOf(call) is "Where" or "Select")
            source = SourceOf(call);
        return Rules.UnorderedType(source) is { } name && Rules.ByHash.Contains(name) ? name : null;
    }

    /// <summary>Whether this sort, or a ThenBy after it, uses the element itself or its dictionary key.</summary>
    private static bool BreaksTies(IInvocationOperation sort)
    {
        var key = sort.Arguments[1].Descendants().OfType<IReturnOperation>().FirstOrDefault()?.ReturnedValue;
        if (key is IParameterReferenceOperation
            or IPropertyReferenceOperation { Property: { Name: "Key", ContainingType.Name: "KeyValuePair" } })
        {
            return true;
        }

        return sort.Parent is IArgumentOperation { Parent: IInvocationOperation next }
            && LinqMethodOf(next) is "ThenBy" or "ThenByDescending"
            && BreaksTies(next);
    }

    private static string? LinqMethodOf(IOperation operation) =>
        operation is IInvocationOperation { TargetMethod: { ContainingType.Name: "Enumerable" } method } ? method.Name : null;

    /// <summary>The first argument, with its own type instead of the parameter's.</summary>
    private static IOperation SourceOf(IInvocationOperation call)
    {
        var source = call.Arguments[0].Value;
        while (source is IConversionOperation { IsImplicit: true } conversion)
            source = conversion.Operand;
        return source;
    }
}
