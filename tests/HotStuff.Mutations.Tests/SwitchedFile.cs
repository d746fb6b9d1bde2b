using System.Text;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;

namespace HotStuff.Mutations.Tests;

/// <summary>A source file in which members have several bodies.</summary>
internal sealed partial class SwitchedFile
{
    private const string Switch = $"HotStuff.Mutations.Tests.{nameof(ActiveMutant)}.{nameof(ActiveMutant.Number)}";

    private readonly string _path;
    private readonly string _text;
    private readonly IReadOnlyList<Body> _bodies;

    // For each body's position in the file: the alternative bodies by their text, with the mutants that use each.
    private readonly SortedDictionary<int, Dictionary<string, List<int>>> _others = [];

    /// <param name="path">The file, from the repository's root.</param>
    public SwitchedFile(string path)
    {
        _path = path;
        _text = Checkout.Read(path);
        _bodies = BodiesOf(_text);
    }

    public static CSharpParseOptions Options { get; } = new(LanguageVersion.Latest, DocumentationMode.None);

    /// <summary>Adds the bodies that a mutant changes, or returns the reason why its changes do not match the file.</summary>
    public string? TryAdd(int mutant, IEnumerable<Change> changes)
    {
        var text = _text;
        foreach (var (_, original, replaced) in changes)
        {
            var places = PatternOf(original).Matches(text);
            if (places is not [var place])
                return $"occurs {(places.Count == 0 ? "nowhere" : "more than once")} in {_path}: {original}";
            text = text[..place.Index] + replaced + text[(place.Index + place.Length)..];
        }

        var bodies = BodiesOf(text);
        if (Between(_text, _bodies) != Between(text, bodies))
            return $"changes more than the bodies of members in {_path}";
        for (var i = 0; i < bodies.Count; i++)
        {
            if (bodies[i].Statements == _bodies[i].Statements)
                continue;
            if (!_others.TryGetValue(i, out var others))
                _others.Add(i, others = new(StringComparer.Ordinal));
            if (!others.TryGetValue(bodies[i].Statements, out var mutants))
                others.Add(bodies[i].Statements, mutants = []);
            mutants.Add(mutant);
        }

        return null;
    }

    /// <summary>The text to compile.</summary>
    public override string ToString()
    {
        var text = new StringBuilder();
        var end = 0;
        foreach (var (place, others) in _others)
        {
            var body = _bodies[place];
            text.Append(_text, end, body.Span.Start - end).Append(body.IsProperty ? "{ get {\n" : "{\n");
            foreach (var (statements, mutants) in others)
                text.Append($"if ({Switch} is {string.Join(" or ", mutants)})\n{{\n{statements}\n}}\nelse ");
            text.Append($"{{\n{body.Statements}\n}}\n").Append(body.IsProperty ? "} }" : "}");
            end = body.Span.End;
        }

        return text.Append(_text, end, _text.Length - end).ToString();
    }

    /// <summary>Matches a quotation however its lines are wrapped and commented.</summary>
    private static Regex PatternOf(string quotation) => new(
        string.Join(@"(?>\s|//.*)*", Tokens().Matches(quotation).Select(token => Regex.Escape(token.Value))),
        RegexOptions.None,
        Eventually.Deadline);

    [GeneratedRegex(@"\w+|\S", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex Tokens();

    private static string Between(string text, IReadOnlyList<Body> bodies)
    {
        var between = new StringBuilder();
        var end = 0;
        foreach (var body in bodies)
        {
            between.Append(text, end, body.Span.Start - end).Append("{}");
            end = body.Span.End;
        }

        return between.Append(text, end, text.Length - end).ToString();
    }

    private static List<Body> BodiesOf(string text) =>
    [
        .. CSharpSyntaxTree.ParseText(text, Options).GetRoot()
            .DescendantNodes(node => node is not (BlockSyntax or ArrowExpressionClauseSyntax))
            .Where(node => node is BlockSyntax or ArrowExpressionClauseSyntax)
            .Select(node => Body.Of(node, text)),
    ];

    /// <param name="Span">The body's position in the file.</param>
    /// <param name="Statements">The body's code.</param>
    /// <param name="IsProperty">Whether the body belongs directly to a property, without a get accessor.</param>
    private sealed record Body(TextSpan Span, string Statements, bool IsProperty)
    {
        public static Body Of(SyntaxNode node, string text)
        {
            if (node is BlockSyntax block)
                return new Body(block.Span, text[block.OpenBraceToken.Span.End..block.CloseBraceToken.SpanStart], false);
            var expression = ((ArrowExpressionClauseSyntax)node).Expression;
            var answers = node.Parent is not (
                MethodDeclarationSyntax { ReturnType: PredefinedTypeSyntax { Keyword.RawKind: (int)SyntaxKind.VoidKeyword } }
                or ConstructorDeclarationSyntax
                or AccessorDeclarationSyntax { RawKind: not (int)SyntaxKind.GetAccessorDeclaration });
            // Include the trailing semicolon.
            return new Body(
                TextSpan.FromBounds(node.SpanStart, node.Parent!.Span.End),
                $"{(answers ? "return " : "")}{text[expression.SpanStart..node.Parent.Span.End]}",
                node.Parent is BasePropertyDeclarationSyntax);
        }
    }
}
