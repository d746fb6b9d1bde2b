using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Finds text whose lines end with CR LF on Windows, and with LF elsewhere.</summary>
internal static class LineEndRule
{
    /// <summary>The name to show in the diagnostic, or null.</summary>
    public static string? Check(IOperation operation) => Find(operation) is { } name && !IsNormalized(operation) ? name : null;

    private static string? Find(IOperation operation) => operation switch
    {
        ILiteralOperation { ConstantValue.Value: string text } => OfLiteral(text, operation),
        IUtf8StringOperation literal => OfLiteral(literal.Value, operation),
        IInterpolationOperation hole => OfText(hole.Expression.Type),
        IConversionOperation part when MakesText(part.Parent) =>
            OfText(part.Operand.Type is IArrayTypeSymbol array ? array.ElementType : part.Operand.Type),
        IInvocationOperation { TargetMethod.TypeArguments.Length: 1 } join when MakesText(join) =>
            OfText(join.TargetMethod.TypeArguments[0]),
        IInvocationOperation { TargetMethod.Name: "ToString", Arguments.Length: 0 } call => OfText(call.Instance?.Type),
        _ when Rules.MemberOf(operation) is { ContainingType: { } type } member && WritesLines(operation, type, member) =>
            Rules.NameOf(member),
        _ => null,
    };

    /// <summary>Whether the operation calls ToString on its operands.</summary>
    private static bool MakesText(IOperation? operation) => operation switch
    {
        IBinaryOperation or ICompoundAssignmentOperation => operation.Type?.SpecialType == SpecialType.System_String,
        IInvocationOperation { TargetMethod: var method } => method.ContainingType.Name is "String" or "StringBuilder" or "TextWriter",
        // The compiler wraps the values of a params parameter.
        IArgumentOperation or { IsImplicit: true } => MakesText(operation.Parent),
        _ => false,
    };

    // A literal has the line ends of its source file, which Git converts on Windows.
    private static string? OfLiteral(string text, IOperation literal) =>
        text.Contains('\r') && literal.Syntax.ToString().Contains('\r') ? "A line break in a string literal" : null;

    // ToString indents these.
    private static string? OfText(ITypeSymbol? type) => type is not null && (Rules.NamespaceOf(type), type.Name)
        is ("System.Text.Json.Nodes", "JsonObject" or "JsonArray" or "JsonNode")
        or ("System.Xml.Linq", "XDocument" or "XElement" or "XContainer" or "XNode")
        or ("Newtonsoft.Json.Linq", "JObject" or "JArray" or "JToken")
        ? $"The text of a {type.Name}"
        : null;

    private static bool WritesLines(IOperation use, ITypeSymbol type, ISymbol member) =>
        (Rules.NamespaceOf(type), type.Name, member.Name) switch
        {
            ("System.Text", "StringBuilder", "AppendLine") or ("Newtonsoft.Json", "Formatting", "Indented") => true,
            ("System", "String", "ReplaceLineEndings") => !Takes(member, "String"),
            ("System.IO" or "System.CodeDom.Compiler", _, "WriteLine" or "WriteLineAsync" or "NewLine") =>
                !IsOfConsole(use) && !Sets(use, "NewLine"),
            ("System.Text.Json", _, "WriteIndented" or "Indented") =>
                IsAssigned(use) && use.Parent is not IAssignmentOperation { Value.ConstantValue.Value: false } && !Sets(use, "NewLine"),
            // Even without indentation, an XML writer replaces the line ends within text.
            ("System.Xml", "XmlWriterSettings", ".ctor") => !Sets(use, "NewLineChars"),
            ("System.Xml", "XmlWriter", "Create") => !Takes(member, "XmlWriterSettings"),
            ("System.Xml", "Formatting", "Indented") or ("System.Xml.Linq", "XNode", "ToString") => true,
            ("System.Xml" or "System.Xml.Linq", _, "Save") or ("System.Xml.Serialization", _, "Serialize") => !Takes(member, "XmlWriter"),
            _ => false,
        };

    private static bool Takes(ISymbol member, string type) =>
        member is IMethodSymbol method && method.Parameters.Any(parameter => parameter.Type.Name == type);

    private static bool IsOfConsole(IOperation use) =>
        use is IInvocationOperation { Instance: IPropertyReferenceOperation { Property.ContainingType.Name: "Console" } };

    private static bool IsAssigned(IOperation use) => use.Parent is IAssignmentOperation assignment && assignment.Target == use;

    /// <summary>Whether the method or initializer around the operation sets the property, on any object.</summary>
    private static bool Sets(IOperation operation, string property) => operation.Parent is { } parent
        ? Sets(parent, property)
        : operation.Descendants().OfType<IPropertyReferenceOperation>().Any(use => use.Property.Name == property && IsAssigned(use));

    private static bool IsNormalized(IOperation operation) => operation.Parent is { } parent
        && (parent is IInvocationOperation { TargetMethod.Name: "ReplaceLineEndings", Arguments.Length: 1 } || IsNormalized(parent));
}
