using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Finds calls that use the machine's time zone without saying so. <see cref="Rules"/> has those that name local time.</summary>
internal static class ZoneRule
{
    public static readonly DiagnosticDescriptor Zone = Rules.Rule(
        4,
        "Time zone",
        "depends on the machine's time zone: put a DateTimeOffset into the command, "
        + "or use DateTimeOffset.ParseExact with InvariantCulture and DateTimeStyles.AssumeUniversal");

    public static (DiagnosticDescriptor Rule, string Name)? Check(IOperation operation) => operation switch
    {
        IInterpolationOperation { Expression.Type: var type, FormatString: var format } when IsDateTime(type) && WritesZone(format) =>
            (Zone, "This format of a DateTime"),
        IConversionOperation { OperatorMethod: { } cast } when IsTime(cast.ReturnType) && IsOfDocuments(cast.ContainingType) =>
            (Zone, $"The conversion of a {cast.ContainingType.Name} to a time"),
        IFieldReferenceOperation { Field: { Name: "Local", ContainingType.Name: "DateTimeKind" }, Parent: IArgumentOperation } =>
            (Zone, "DateTimeKind.Local"),
        IInvocationOperation call when UsesZone(call) => (Zone, Rules.NameOf(call.TargetMethod)),
        _ => null,
    };

    private static bool UsesZone(IInvocationOperation call) => call.TargetMethod switch
    {
        { ContainingType: var type } method when IsTime(type) => method.Name switch
        {
            "Parse" or "TryParse" or "ParseExact" or "TryParseExact" => ParsesInZone(call),
            "FromFileTime" => true,
            "ToFileTime" or "FromBinary" or "IsDaylightSavingTime" or "GetDateTimeFormats" => IsDateTime(type),
            "ToString" or "TryFormat" => IsDateTime(type) && WritesZone(ArgumentOf(call, "format")),
            _ => false,
        },
        { ContainingType.Name: "Convert" or "IConvertible", Name: "ToDateTime" } => true,
        { ContainingType.Name: "TimeZone" } method => Rules.NamespaceOf(method.ContainingType) == "System",
        // Deserializing a record is allowed, because a state machine reads its own entries that way, and those have offsets.
        var method when IsOfDocuments(method.ContainingType) =>
            method.Name.IndexOf("DateTime", StringComparison.Ordinal) >= 0
            || (method.Name is "Deserialize" or "GetValue" or "TryGetValue" or "GetValues" && method.TypeArguments.Any(IsTime)),
        _ => false,
    };

    // A DateTimeOffset takes the zone if the text has no offset. A DateTime is converted to the zone if the text has one.
    private static bool ParsesInZone(IInvocationOperation call)
    {
        var styles = call.Arguments.FirstOrDefault(argument => argument.Parameter?.Type.Name == "DateTimeStyles") switch
        {
            { Value.ConstantValue.Value: int constant } => (DateTimeStyles)constant,
            null => DateTimeStyles.None,
            _ => DateTimeStyles.AssumeLocal,
        };
        var format = TextOf(ArgumentOf(call, "format"));
        if (!IsDateTime(call.TargetMethod.ContainingType))
            return !styles.HasFlag(DateTimeStyles.AssumeUniversal) && !(format is { Length: > 1 } && format.Contains('z'));
        if (styles.HasFlag(DateTimeStyles.AssumeLocal))
            return true;
        var hasNoOffset = format is { Length: > 1 } && format.IndexOfAny(['z', 'Z', 'K', 'G']) < 0;
        return !styles.HasFlag(DateTimeStyles.AdjustToUniversal) && (styles.HasFlag(DateTimeStyles.AssumeUniversal) || !hasNoOffset);
    }

    private static bool WritesZone(IOperation? format) => TextOf(format) is { } text && (text == "U" || text.Contains('z'));

    private static IOperation? ArgumentOf(IInvocationOperation call, string name) =>
        call.Arguments.FirstOrDefault(argument => argument.Parameter?.Name == name)?.Value;

    private static string? TextOf(IOperation? value) =>
        (value is IConversionOperation toSpan ? toSpan.Operand : value)?.ConstantValue.Value as string;

    private static bool IsOfDocuments(ITypeSymbol type) => Rules.NamespaceOf(type) is var space
        && (space.StartsWith("System.Text.Json", StringComparison.Ordinal) || space.StartsWith("System.Xml", StringComparison.Ordinal));

    private static bool IsDateTime(ITypeSymbol? type) => WithoutNullable(type)?.SpecialType == SpecialType.System_DateTime;

    private static bool IsTime(ITypeSymbol type) =>
        WithoutNullable(type) is { Name: "DateTime" or "DateTimeOffset" } time && Rules.NamespaceOf(time) == "System";

    private static ITypeSymbol? WithoutNullable(ITypeSymbol? type) =>
        type is INamedTypeSymbol { Name: "Nullable", Arity: 1 } nullable ? nullable.TypeArguments[0] : type;
}
