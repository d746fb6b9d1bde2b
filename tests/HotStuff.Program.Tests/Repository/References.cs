using System.Text.RegularExpressions;

namespace HotStuff.Repository.Tests;

/// <summary>A file or folder of the checkout that a text refers to, with the anchor of a section or an empty string.</summary>
internal sealed record Reference(string Target, string Anchor);

/// <summary>Finds and resolves Markdown links, and the pages and sections that comments and messages name.</summary>
internal static partial class References
{
    private const RegexOptions Options = RegexOptions.Multiline | RegexOptions.ExplicitCapture;
    private const int TimeoutMs = 10_000;

    // In a string literal, the quotes around a section's name are escaped.
    private const string Section = """\\?"(?<section>[A-Z][^"\\]*)\\?"(?!\w)""";

    /// <summary>The references in the text of a file, whose path starts at the root and has forward slashes.</summary>
    public static IEnumerable<Reference> In(string file, string text) =>
        file.EndsWith(".md", StringComparison.Ordinal) ? Links(file, text).Concat(NamedPages(text)) : NamedPages(text);

    public static bool Resolves(Reference reference) =>
        Path.Exists(Path.Combine(Checkout.Root, reference.Target))
        && (reference.Anchor.Length == 0 || Anchors(Checkout.Read(reference.Target)).Contains(reference.Anchor, StringComparer.Ordinal));

    public static IEnumerable<string> Anchors(string page) =>
        Heading().Matches(CodeBlock().Replace(page, "")).Select(heading => AnchorOf(heading.Groups["title"].Value));

    public static string FromRoot(string path) => Path.GetRelativePath(Checkout.Root, path).Replace('\\', '/');

    private static IEnumerable<Reference> Links(string file, string text) =>
        from link in Link().Matches(CodeBlock().Replace(text, ""))
        let path = link.Groups["path"].Value
        select new Reference(path.Length == 0 ? file : FromRoot(Path.Combine(Checkout.Root, file, "..", path)), link.Groups["anchor"].Value);

    private static IEnumerable<Reference> NamedPages(string text) => !text.Contains("docs/", StringComparison.Ordinal) ? [] :
        from page in NamedPage().Matches(LineBreak().Replace(text, " "))
        from anchor in page.Groups["section"].Captures.Select(section => AnchorOf(section.Value)).DefaultIfEmpty(page.Groups["anchor"].Value)
        select new Reference(page.Groups["path"].Value, anchor);

    // GitHub's rule: lower case, a hyphen for each space, and no other punctuation.
    private static string AnchorOf(string title) => string.Concat(
        title.Trim().ToLowerInvariant().Replace(' ', '-').Where(character => char.IsLetterOrDigit(character) || character is '-' or '_'));

    [GeneratedRegex(@"\]\((?<path>[^):#]*)(#(?<anchor>[^)]+))?\)", Options, TimeoutMs)]
    private static partial Regex Link();

    [GeneratedRegex($@"({Section} in )?(?<![\w/])(?<path>docs/[\w/-]+\.md)(#(?<anchor>[\w-]+)|, {Section}( and {Section})*)?", Options, TimeoutMs)]
    private static partial Regex NamedPage();

    // A reference can continue in the next line of a comment, or in the next part of a concatenated string.
    [GeneratedRegex("""[ ]?"\r?\n *\+ \$?"[ ]?|\r?\n *((//+|#) *)?""", Options, TimeoutMs)]
    private static partial Regex LineBreak();

    [GeneratedRegex("^#+ (?<title>.*)", Options, TimeoutMs)]
    private static partial Regex Heading();

    [GeneratedRegex(@"^ *```[\s\S]*?^ *```", Options, TimeoutMs)]
    private static partial Regex CodeBlock();
}
