using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Finds arithmetic whose result differs between .NET 10 and 11. It would change the results of stored blocks.</summary>
internal static class RuntimeRule
{
    /// <summary>The name to show in the diagnostic, or null.</summary>
    public static string? Check(IOperation operation) => operation switch
    {
        IConversionOperation cast when Differs(cast.Operand.Type, cast.Type) || (!cast.IsChecked && Wraps(cast.Operand.Type, cast.Type)) =>
            $"The conversion from {NameOf(cast.Operand.Type)} to {NameOf(cast.Type)}",
        _ when Rules.MemberOf(operation) is IMethodSymbol { Parameters.Length: > 0 } method && Differs(method) => Rules.NameOf(method),
        _ => null,
    };

    private static bool Differs(IMethodSymbol method)
    {
        if (method.ContainingType is not { } type || !Rules.NamespaceOf(type).StartsWith("System", StringComparison.Ordinal))
            return false;
        var from = method.Parameters[0].Type;
        return method.Name == "Round"
            ? IsBinary(from) && method.Parameters.Any(parameter => parameter.Name == "digits")
            : Differs(from, method.MethodKind == MethodKind.Constructor ? type : method.ReturnType);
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
