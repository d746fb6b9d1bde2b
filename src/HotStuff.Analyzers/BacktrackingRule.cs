using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Finds regular expressions whose time can grow faster than the length of their input.</summary>
internal static class BacktrackingRule
{
    public static readonly DiagnosticDescriptor Backtracking = Rules.Rule(
        19,
        "Backtracking",
        "backtracks, so a crafted text can hang every replica: pass RegexOptions.NonBacktracking",
        DiagnosticSeverity.Warning);

    // .NET Standard lacks this value.
    private const RegexOptions NonBacktracking = (RegexOptions)1024;

    public static (DiagnosticDescriptor Rule, string Name)? Check(IOperation operation) =>
        ExpressionOf(operation) is (var pattern, int options) && !IsLinear(pattern as string, (RegexOptions)options)
            ? (Backtracking, "This regular expression")
            : null;

    /// <summary>A value is null unless it is a constant.</summary>
    private static (object? Pattern, object? Options) ExpressionOf(IOperation operation)
    {
        if (operation is IArgumentOperation { Parameter: { Name: "pattern", ContainingType.Name: "Regex" }, Parent: { } call } pattern)
        {
            var options = call.ChildOperations.OfType<IArgumentOperation>().FirstOrDefault(one => one.Parameter?.Name == "options");
            return (pattern.Value.ConstantValue.Value, options is null ? 0 : options.Value.ConstantValue.Value);
        }

        var attributes = operation.Type?.Name == "Regex" ? Rules.MemberOf(operation)?.GetAttributes() : null;
        return attributes?.FirstOrDefault(one => one.AttributeClass?.Name == "GeneratedRegexAttribute") is { } generated
            ? (generated.ConstructorArguments.FirstOrDefault().Value, generated.ConstructorArguments.ElementAtOrDefault(1).Value ?? 0)
            : default;
    }

    /// <summary>Recognizes plain patterns, such as <c>^[A-Z]{3}-\d+$</c>: no group, and one repetition that starts in one place.</summary>
    private static bool IsLinear(string? pattern, RegexOptions options)
    {
        if (options.HasFlag(NonBacktracking))
            return true;
        if (pattern is null || pattern.Contains('('))
            return false;
        var isAnchored = pattern.StartsWith("^", StringComparison.Ordinal) && !pattern.Contains('|')
            && (options & (RegexOptions.Multiline | RegexOptions.RightToLeft)) == RegexOptions.None;
        var repetitions = pattern.Count(letter => letter is '*' or '+' || (letter == ',' && pattern.Contains('{')));
        return repetitions <= (isAnchored ? 1 : 0);
    }
}
