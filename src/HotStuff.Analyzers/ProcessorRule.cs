using Microsoft.CodeAnalysis;

namespace HotStuff.Analyzers;

/// <summary>Finds arithmetic that differs between x64 and arm64. Basic operations, square roots and casts are the same on both.</summary>
internal static class ProcessorRule
{
    // These are computed from the inexact functions, or fuse a multiplication and an addition if the processor can.
    private static readonly string[] Derived =
    [
        "Exp2", "Exp10", "ExpM1", "Exp2M1", "Exp10M1", "LogP1", "Log2P1", "Log10P1", "RootN", "AsinPi", "AcosPi", "AtanPi", "Atan2Pi",
        "Phase", "FromPolarCoordinates", "Lerp", "MultiplyAddEstimate",
    ];

    /// <summary>The name to show in the diagnostic, or null.</summary>
    public static string? Check(IOperation operation) => Rules.MemberOf(operation) switch
    {
        { ContainingType: { } type } member when Depends(type, member) => Rules.NameOf(member),
        IMethodSymbol method when ShowsSign(method) => $"The sign of a NaN in {Rules.NameOf(method)}",
        _ => null,
    };

    private static bool Depends(ITypeSymbol type, ISymbol member) => (Rules.NamespaceOf(type), type.Name) switch
    {
        ("System", "Double" or "Single" or "Half") or ("System.Numerics", "Complex") =>
            Rules.InexactFunctions.Contains(member.Name) || Derived.Contains(member.Name)
            || member.Name.EndsWith("Native", StringComparison.Ordinal),
        ("System.Numerics", "BigInteger") => member.Name is "Log" or "Log10",
        ("System.Numerics", "Vector2" or "Vector3" or "Vector4" or "Matrix3x2" or "Matrix4x4" or "Quaternion" or "Plane") =>
            member is IMethodSymbol { MethodKind: not MethodKind.Constructor, ReturnType.SpecialType: not SpecialType.System_Boolean },
        var (space, _) => space == "System.Numerics.Tensors" || space.StartsWith("System.Runtime.Intrinsics", StringComparison.Ordinal),
    };

    // 0.0 / 0.0 has its sign bit set on x64, and clear on arm64.
    private static bool ShowsSign(IMethodSymbol method) =>
        (method.ContainingType?.Name is "BitConverter" or "BinaryPrimitives" or "BinaryWriter"
            || method.Name is "CopySign" or "IsNegative" or "IsPositive")
        && method.Parameters.Any(parameter => parameter is { RefKind: RefKind.None, Type.Name: "Double" or "Single" or "Half" })
        && Rules.NamespaceOf(method.ContainingType!).StartsWith("System", StringComparison.Ordinal);
}
