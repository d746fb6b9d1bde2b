using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Finds ranges that do not select what they seem to.</summary>
internal static class RangeRule
{
    public static readonly DiagnosticDescriptor WrongRange = Rules.Rule(16, "Wrong range");

    public static (DiagnosticDescriptor Rule, string Name)? Check(IOperation operation) =>
        operation is IInvocationOperation { Instance.Type: INamedTypeSymbol source } call
        && (IsRange(source) || Rules.IsTable(source))
        && ProblemOf(call, source.TypeArguments[0]) is { } problem
            ? (WrongRange, problem)
            : null;

    private static bool IsRange(ITypeSymbol? type) => type?.Name == "TableRange" && Rules.NamespaceOf(type) == "HotStuff.Typed";

    private static string? ProblemOf(IInvocationOperation call, ITypeSymbol key) => call.TargetMethod.Name switch
    {
        var name when call.Parent is IExpressionStatementOperation && IsRange(call.Type) =>
            $"{name} returns a new range, and does not change this one: use its result",
        "Within" when Follows(call.Instance, "Within", []) =>
            "A second Within does not continue the first: pass all parts to one call, as in Within(a, b)",
        "Descending" when Follows(call.Instance, "Descending", []) => "A second Descending does not restore the ascending order: remove it",
        "Within" when key is INamedTypeSymbol { TypeKind: not TypeKind.Error } named && !Fits(call, named) =>
            $"Within needs leading parts of {key.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat)}, with their exact types",
        _ => null,
    };

    /// <summary>Whether the range may be the result of a method, directly or through local variables.</summary>
    private static bool Follows(IOperation? range, string method, HashSet<IOperation> seen) =>
        range is not null && seen.Add(range) && range switch
        {
            IInvocationOperation call when IsRange(call.Instance?.Type) =>
                call.TargetMethod.Name == method || Follows(call.Instance, method, seen),
            IConditionalOperation choice => Follows(choice.WhenTrue, method, seen) || Follows(choice.WhenFalse, method, seen),
            ISwitchExpressionOperation choice => choice.Arms.Any(arm => Follows(arm.Value, method, seen)),
            ILocalReferenceOperation variable => ValuesOf(variable).Any(value => Follows(value, method, seen)),
            _ => false,
        };

    /// <summary>What the preceding statements assign to a variable, back to the last unconditional assignment.</summary>
    private static IEnumerable<IOperation> ValuesOf(ILocalReferenceOperation variable)
    {
        for (IOperation inner = variable; inner.Parent is { } outer; inner = outer)
        {
            var statements = (outer as IBlockOperation)?.Operations ?? (outer as ISwitchCaseOperation)?.Body ?? [];
            foreach (var statement in statements.TakeWhile(one => one != inner).Reverse())
            {
                foreach (var value in statement.Descendants().Select(one => ValueSetBy(one, variable.Local)).OfType<IOperation>())
                {
                    yield return value;
                    if (statement is IExpressionStatementOperation)
                        yield break;
                }
            }
        }
    }

    private static IOperation? ValueSetBy(IOperation operation, ILocalSymbol local) => operation switch
    {
        IVariableDeclaratorOperation declared when SymbolEqualityComparer.Default.Equals(declared.Symbol, local) =>
            declared.Initializer?.Value,
        ISimpleAssignmentOperation { Target: ILocalReferenceOperation target } assignment
            when SymbolEqualityComparer.Default.Equals(target.Local, local) => assignment.Value,
        _ => null,
    };

    private static bool Fits(IInvocationOperation within, INamedTypeSymbol key)
    {
        var parts = KeyRule.PartsOf(key);
        var given = within.Arguments.OrderBy(argument => argument.Parameter!.Ordinal)
            .SelectMany(argument => argument.Parameter!.IsParams
                ? (argument.Value as IArrayCreationOperation)?.Initializer?.ElementValues ?? []
                : [argument.Value])
            .Select(value => value is IConversionOperation { Type.SpecialType: SpecialType.System_Object } boxing ? boxing.Operand : value)
            .ToList();
        return given.Count <= parts.Count && given.Zip(parts, (value, part) => MayBe(value.Type, part.Type)).All(fits => fits);
    }

    // Only sealed types are known exactly. Tuples may name their elements differently.
    private static bool MayBe(ITypeSymbol? given, ITypeSymbol part) =>
        given is not INamedTypeSymbol { IsSealed: true, Name: not "Nullable" } value || part is not INamedTypeSymbol { IsSealed: true } type
        || (SymbolEqualityComparer.Default.Equals(value.OriginalDefinition, type.OriginalDefinition)
            && value.TypeArguments.Zip(type.TypeArguments, MayBe).All(fits => fits));
}
