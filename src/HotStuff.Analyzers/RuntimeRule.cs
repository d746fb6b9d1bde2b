using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Finds arithmetic whose result differs between .NET 10 and 11. It would change the results of stored blocks.</summary>
internal static class RuntimeRule
{
    /// <summary>The name to show in the diagnostic, or null.</summary>
    public static string? Check(IOperation operation) => operation switch
    {
        IConversionOperation cast => CheckCast(cast.Operand.Type, cast.Type, cast.IsChecked),
        IForEachLoopOperation { LoopControlVariable: IVariableDeclaratorOperation item, Collection: var items } =>
            CheckCast(ElementOf((items as IConversionOperation)?.Operand.Type ?? items.Type), item.Symbol.Type, isChecked: false),
        IInvocationOperation { TargetMethod.Name: "Round" } call when call.Arguments.Any(IsZeroDigits) => null,
        _ when Rules.MemberOf(operation) is IMethodSymbol { Parameters.Length: > 0 } method && Differs(method) => Rules.NameOf(method),
        _ => null,
    };

    private static string? CheckCast(ITypeSymbol? from, ITypeSymbol? to, bool isChecked)
    {
        if (from is INamedTypeSymbol { IsTupleType: true } source && to is INamedTypeSymbol { IsTupleType: true } target)
        {
            return source.TupleElements.Zip(target.TupleElements, (one, other) => CheckCast(one.Type, other.Type, isChecked))
                .FirstOrDefault(name => name is not null);
        }

        return Differs(from, to) || (!isChecked && Wraps(from, to)) ? $"The conversion from {NameOf(from)} to {NameOf(to)}" : null;
    }

    private static ITypeSymbol? ElementOf(ITypeSymbol? items) => items is INamedTypeSymbol named
        ? named.AllInterfaces.Prepend(named).FirstOrDefault(type => type is { Name: "IEnumerable" or "Span" or "ReadOnlySpan", Arity: 1 })
            ?.TypeArguments[0]
        : (items as IArrayTypeSymbol)?.ElementType;

    private static bool IsZeroDigits(IArgumentOperation argument) =>
        argument is { Parameter.Name: "digits", Value.ConstantValue: { HasValue: true, Value: 0 } };

    private static bool Differs(IMethodSymbol method)
    {
        if (method.ContainingType is not { } type || !Rules.NamespaceOf(type).StartsWith("System", StringComparison.Ordinal))
            return false;
        var (from, to) = (method.Parameters[0].Type, method.MethodKind == MethodKind.Constructor ? type : method.ReturnType);
        return method.Name switch
        {
            "Round" => IsBinary(from) && method.Parameters.Any(parameter => parameter.Name == "digits"),
            "ConvertToInteger" => Wraps(from, to),
            // A boxed number may have any type.
            "ToDecimal" or "ToDouble" or "ToSingle" or "ChangeType" when type.Name == "IConvertible" || from.Name == "Object" => true,
            _ => Differs(from, to),
        };
    }

    // .NET 11 gives the nearest value.
    private static bool Differs(ITypeSymbol? from, ITypeSymbol? to) => (IsBinary(from) && NameOf(to) == "Decimal")
        || (IsBinary(to) && NameOf(from) is "Decimal" or "BigInteger" or "Int128" or "UInt128");

    // Out of range, .NET 10 wraps around and .NET 11 saturates.
    private static bool Wraps(ITypeSymbol? from, ITypeSymbol? to) =>
        IsBinary(from) && NameOf(to) is "Byte" or "SByte" or "Int16" or "UInt16" or "Char";

    private static bool IsBinary(ITypeSymbol? type) => NameOf(type) is "Double" or "Single" or "Half";

    private static string? NameOf(ITypeSymbol? type) => type switch
    {
        INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T } nullable => NameOf(nullable.TypeArguments[0]),
        INamedTypeSymbol { EnumUnderlyingType: { } number } => number.Name,
        _ => type?.Name,
    };
}
